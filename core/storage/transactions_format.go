package storage

import "barnabas/core/record"

// A version that does not know transactions would serve their open and aborted records as committed. So a checkpoint of a version that it
// does not read is durable before the first transactional batch is appended.

// txnFormatState tracks the switch to the checkpoint format that has transactions.
//
// Invariant: durable implies inUse, and transactional batches are admitted only if durable is set.
type txnFormatState struct {
	requested bool // the next checkpoint switches to the format
	inUse     bool // checkpoints are written in the format
	durable   bool // such a checkpoint is durable
}

// admitsTransactions says whether a batch may be appended. If its log may hold no transactions yet, the next checkpoint changes that, and AwaitRoom
// tells when.
func (d *Directory) admitsTransactions(a record.Attributes) bool {
	if !a.IsTransactional() || d.txnFormat.durable {
		return true
	}
	if !d.txnFormat.requested {
		d.txnFormat.requested, d.checkpointer.dueForTransactions = true, true
		d.checkpointer.wake.Raise()
	}
	return false
}

// useTransactionFormat has the state be one that older versions refuse.
func (d *Directory) useTransactionFormat() {
	d.txnFormat.inUse, d.compactor.formatInUse = true, true
}

// onTransactionFormatDurable notes that a durable checkpoint has such a state.
func (d *Directory) onTransactionFormatDurable() {
	if d.txnFormat.inUse && !d.txnFormat.durable {
		d.txnFormat.durable = true
		d.wakeCapacityWaiters()
	}
}

// CheckTransactionFormat says whether a transactional batch may be appended. Errors: ErrBusy, until a checkpoint allows it.
func (l *Log) CheckTransactionFormat() error {
	if !l.directory.admitsTransactions(record.TransactionalBatch) {
		return ErrBusy
	}
	return nil
}
