package storage

import "barnabas/core/record"

// A version without transaction support would serve open and aborted records as committed. To
// prevent such a downgrade, a checkpoint in a format that it rejects is made durable before the
// first transactional batch is appended.

// txnFormatState tracks the switch to the checkpoint format that has transactions.
//
// Invariant: durable implies inUse, and transactional batches are admitted only if durable is set.
type txnFormatState struct {
	requested bool // the next checkpoint switches to the format
	inUse     bool // checkpoints are written in the format
	durable   bool // a checkpoint in the format is durable
}

// admitsTransactions reports whether the on-disk format allows the batch. If transactions are not
// yet allowed, the next checkpoint enables them, and AwaitCapacity signals when to retry.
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

// AwaitsTransactionFormat reports whether the directory's first transactional batch is waiting for
// a checkpoint.
func (d *Directory) AwaitsTransactionFormat() bool {
	return d.txnFormat.requested && !d.txnFormat.durable
}

// useTransactionFormat switches checkpoints to the format that older versions reject.
func (d *Directory) useTransactionFormat() {
	d.txnFormat.inUse, d.compactor.formatInUse = true, true
}

// onTransactionFormatDurable records that a checkpoint in that format is durable.
func (d *Directory) onTransactionFormatDurable() {
	if d.txnFormat.inUse && !d.txnFormat.durable {
		d.txnFormat.durable = true
		d.wakeCapacityWaiters()
	}
}

// CheckTransactionFormat returns ErrBusy until a checkpoint allows transactional batches.
func (l *Log) CheckTransactionFormat() error {
	if !l.directory.admitsTransactions(record.TransactionalBatch) {
		return ErrBusy
	}
	return nil
}
