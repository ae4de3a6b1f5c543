package core

import (
	"slices"
	"time"

	"barnabas/core/event"
	"barnabas/core/internal/history"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage"
	"barnabas/core/task"
)

const (
	// oldTransactionsTimeout bounds the wait, because a transaction may need brokers that are started
	// only once this one is ready.
	oldTransactionsTimeout = 10 * time.Second
	oldTransactionsPoll    = 20 * time.Millisecond
)

// oldTransaction is a transaction of an earlier history that is open in a log.
type oldTransaction struct {
	log         storage.LogNumber
	firstOffset record.Offset
}

// AwaitOldTransactions returns when the transactions from before a recovery have ended in this
// broker's logs, or after ten seconds (rule S56). Until then, a read_committed consumer takes the
// first of them for the end of its partition, so the host should not report readiness. Requires:
// Ready has completed, and the other brokers can connect.
func (b *Broker) AwaitOldTransactions(t *task.Task) {
	firstProducer := history.FirstProducerID.Of(&b.image)
	if firstProducer == 0 {
		return
	}
	if mutant.On(mutant.ReadyBeforeOldTransactions) {
		return
	}
	var open []oldTransaction
	for p := range b.replicas.All {
		for producer, first := range p.Log.OpenTransactions {
			if producer < firstProducer {
				open = append(open, oldTransaction{p.Log.Number, first})
			}
		}
	}
	limit := b.env.Loop.Now().Add(oldTransactionsTimeout)
	for len(open) > 0 && b.env.Loop.Now() < limit && !b.isStopped() {
		t.Sleep(b.env.Loop.Now().Add(oldTransactionsPoll))
		open = slices.DeleteFunc(open, b.hasEnded)
	}
	if len(open) > 0 && !b.isStopped() {
		event.TransactionOldStillOpen.Logf(b.env.Log,
			"transactions from before the recovery are still open: %d; they end once all brokers run", len(open))
	}
}

// hasEnded reports whether the transaction no longer holds back the last stable offset.
func (b *Broker) hasEnded(x oldTransaction) bool {
	p := b.replicas.ByNumber(x.log)
	return p == nil || p.Log.End() <= x.firstOffset || p.LastStableOffset() > x.firstOffset
}
