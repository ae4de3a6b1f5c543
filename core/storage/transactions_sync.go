package storage

import (
	"strings"
	"time"

	"barnabas/core/internal/ioclass"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
)

// A transaction spans several logs, often on several brokers, and under durability=replicated a
// power loss takes a different tail from each. Transactions therefore ignore that setting (rule
// S24): the durable end offset passes a transactional batch, a marker or a transaction coordinator
// record only after a sync.
//
// Recovery truncates a log at the first large append that the page cache lost, so such a batch is
// durable only if no unsynced large append precedes it. Before its first transactional batch, a log
// stops using the page cache for large appends and syncs those that it has made. So does a log with
// a flush policy (log_flush.go).

// txnSyncer applies rule S24 to a log. Its state is not persisted.
type txnSyncer struct {
	log *Log

	bypassesCache bool   // large appends go through the journal
	cacheFlushing bool   // a task is syncing the earlier large appends
	cacheFlushed  bool   // the earlier large appends are durable, and the journal records that
	sequence      uint64 // the durable end offset does not pass an unsynced commit until this one is durable
}

// flushRetryDelay is the pause before another attempt to sync a log's large appends.
const flushRetryDelay = 50 * time.Millisecond

// admitsBatch reports whether a batch with these attributes may be appended now. If not,
// AwaitCapacity signals when to retry.
func (tx *txnSyncer) admitsBatch(a record.Attributes) bool {
	l, d := tx.log, tx.log.directory
	allowed := d.admitsTransactions(a)
	if mutant.On(mutant.TransactionInPageCache) {
		return allowed
	}
	if !a.IsTransactional() && !l.hasFlushPolicy() || !d.acksFromPageCache() || tx.cacheFlushed {
		return allowed
	}
	tx.bypassesCache = true
	l.large.journalPending()
	if l.large.lastUnsynced() != nil {
		if !tx.cacheFlushing {
			tx.cacheFlushing = true
			d.startTask(ioclass.Commit, "sync large appends before a transaction", tx.flushCache)
		}
		return false
	}
	l.large.journalSynced() // a checkpoint may have synced the files without being durable itself yet
	tx.cacheFlushed = true
	return allowed
}

// flushCache syncs the log's large appends and wakes the appends that wait for it.
func (tx *txnSyncer) flushCache(t *task.Task) {
	l, d := tx.log, tx.log.directory
	defer d.tasks.done()
	if !d.stopping && !l.isDropped() {
		if err := l.large.sync(t); err != nil && !d.handleShortage(err) {
			d.journal.Fail(err)
		} else if l.large.lastUnsynced() != nil {
			t.Sleep(d.env.Loop.Now().Add(flushRetryDelay))
		}
	}
	tx.cacheFlushing = false
	d.wakeCapacityWaiters()
}

// needsSync reports whether a batch must be synced before the durable end passes it, regardless of
// the durability setting.
func (tx *txnSyncer) needsSync(h *record.Header) bool {
	l := tx.log
	if mutant.On(mutant.TransactionNotSynced) {
		return l.alwaysSync
	}
	return l.alwaysSync || h.Attributes.IsTransactional() || strings.HasPrefix(l.Name, transactionLogPrefix)
}

// transactionLogPrefix is the name prefix of the transaction coordinator's logs.
var transactionLogPrefix = protocol.TransactionState.String() + "-"
