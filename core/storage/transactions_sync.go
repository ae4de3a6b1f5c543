package storage

import (
	"strings"
	"time"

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
// stops using the page cache for large appends and syncs those that it has made.

// txnSyncState is the state that a log keeps for rule S24. It is not persisted.
type txnSyncState struct {
	bypassesCache bool   // large appends go through the journal
	cacheFlushing bool   // a task is syncing the earlier large appends
	cacheFlushed  bool   // the earlier large appends are durable, and the journal records that
	sequence      uint64 // the durable end offset does not pass an unsynced commit until this one is durable
}

// flushRetryDelay is the pause before another attempt to sync a log's large appends.
const flushRetryDelay = 50 * time.Millisecond

// admitsBatch reports whether a batch with these attributes may be appended now. If not,
// AwaitCapacity signals when to retry.
func (l *Log) admitsBatch(a record.Attributes) bool {
	d := l.directory
	allowed := d.admitsTransactions(a)
	if mutant.On(mutant.TransactionInPageCache) {
		return allowed
	}
	if !a.IsTransactional() || !d.acksFromPageCache() || l.txnSync.cacheFlushed {
		return allowed
	}
	l.txnSync.bypassesCache = true
	l.journalPending()
	if l.lastUnsyncedLargeAppend() != nil {
		if !l.txnSync.cacheFlushing {
			l.txnSync.cacheFlushing = true
			d.startTask("sync large appends before a transaction", l.flushCache)
		}
		return false
	}
	l.journalSynced() // a checkpoint may have synced the files without being durable itself yet
	l.txnSync.cacheFlushed = true
	return allowed
}

// flushCache syncs the log's large appends and wakes the appends that wait for it.
func (l *Log) flushCache(t *task.Task) {
	d := l.directory
	defer d.tasks.done()
	if !d.stopping && !l.isDropped() {
		if err := l.syncLargeAppends(t); err != nil && !d.handleShortage(err) {
			d.journal.Fail(err)
		} else if l.lastUnsyncedLargeAppend() != nil {
			t.Sleep(d.env.Loop.Now().Add(flushRetryDelay))
		}
	}
	l.txnSync.cacheFlushing = false
	d.wakeCapacityWaiters()
}

// needsSync reports whether a batch must be synced before the durable end passes it, regardless of
// the durability setting.
func (l *Log) needsSync(h *record.Header) bool {
	if mutant.On(mutant.TransactionNotSynced) {
		return l.alwaysSync
	}
	return l.alwaysSync || h.Attributes.IsTransactional() || strings.HasPrefix(l.Name, transactionLogPrefix)
}

// transactionLogPrefix is the name prefix of the transaction coordinator's logs.
var transactionLogPrefix = protocol.TransactionState.String() + "-"
