package client

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

// maxTxnCompletionTime is how long it takes at most until a transaction has ended everywhere, where nothing hinders that, beside the writes for it.
const maxTxnCompletionTime = time.Second

// txnCompletionWrites are those that wait for each other: that the transaction ends, the markers, and that it has ended.
const txnCompletionWrites = 3

// checkConcurrentTransactions judges that the process is told, again and again, that the transaction before has not ended yet. A coordinator that says so for too long
// does all that is promised, only later.
func (p *txnInstance) checkConcurrentTransactions(request string, code protocol.Error) {
	if code != protocol.ErrConcurrentTransactions && code != protocol.ErrUnstableOffsetCommit {
		p.concurrentSince = 0
		return
	}
	now, hooks := p.now(), p.client.Hooks()
	if p.concurrentSince == 0 {
		p.concurrentSince = now
	}
	if limit := maxTxnCompletionTime + txnCompletionWrites*hooks.MaxWriteLatency(); now.Sub(p.concurrentSince) > limit && hooks.FaultFreeSince(p.concurrentSince.Add(-limit)) {
		p.client.reportUnjustifiedError("%s of %s, producer %d in epoch %d: %v for %v now, in which nothing has hindered any broker", request, p.id, p.producerID, p.epoch, code, now.Sub(p.concurrentSince))
		p.concurrentSince = task.Never // once is enough
	}
}
