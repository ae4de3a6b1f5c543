package client

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
)

// maxTxnCompletionTime is the longest time that completing a transaction may take in the absence of
// faults, excluding its writes.
const maxTxnCompletionTime = time.Second

// txnCompletionWrites is the number of sequential writes that complete a transaction: the prepare
// record, the markers, and the complete record.
const txnCompletionWrites = 3

// TxnCompletionLimit returns how long a transaction may take to complete in the absence of faults.
func (h *Hooks) TxnCompletionLimit() time.Duration {
	return maxTxnCompletionTime + txnCompletionWrites*h.MaxWriteLatency()
}

// checkConcurrentTransactions checks that the producer is not told for too long that its previous
// transaction is still completing. Such a coordinator would only be slow and would violate no other
// invariant.
func (p *txnInstance) checkConcurrentTransactions(request string, code protocol.Error) {
	now, hooks := p.now(), p.client.Hooks()
	limit := hooks.TxnCompletionLimit()
	// A violation needs one limit without a cause before the first error, and one after it.
	needed := 2 * limit
	if hooks.FaultsEnded() {
		needed = limit
	}
	hooks.Examined(excuse.TransactionBusy, "", now.Add(-needed))
	if code != protocol.ErrConcurrentTransactions && code != protocol.ErrUnstableOffsetCommit {
		p.concurrentSince = 0
		return
	}
	if p.concurrentSince == 0 {
		p.concurrentSince = now
	}
	if now.Sub(p.concurrentSince) > limit && !hooks.Excused(excuse.TransactionBusy, "", code, p.concurrentSince.Add(-limit)) {
		p.client.reportUnjustifiedError("%s of %s, producer %d in epoch %d: %v for %v without any fault",
			request, p.id, p.producerID, p.epoch, code, now.Sub(p.concurrentSince))
		p.concurrentSince = task.Never // report it only once
	}
}
