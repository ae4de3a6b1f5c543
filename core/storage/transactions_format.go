package storage

import "barnabas/core/record"

// A version that does not know transactions would serve their open and aborted records as committed. So a checkpoint of a version that it
// does not read is durable before the first transactional batch is appended.

// txnFormatState is what a directory knows of that.
type txnFormatState struct {
	transacts      bool // the state has room for transactions
	mayTransact    bool // and a durable checkpoint says so
	toTransact     bool // the next checkpoint does
	transactsWaits bool // and is due for that
}

// admitsTransactions says whether a batch may be appended. If its log may hold no transactions yet, the next checkpoint changes that, and AwaitRoom
// tells when.
func (d *Directory) admitsTransactions(a record.Attributes) bool {
	if !a.IsTransactional() || d.mayTransact {
		return true
	}
	if !d.toTransact {
		d.toTransact, d.transactsWaits = true, true
		d.work.Raise()
	}
	return false
}

// useTransactionFormat has the state be one that older versions refuse.
func (d *Directory) useTransactionFormat() { d.transacts, d.compacts = true, true }

// onTransactionFormatDurable notes that a durable checkpoint has such a state.
func (d *Directory) onTransactionFormatDurable() {
	if d.transacts && !d.mayTransact {
		d.mayTransact = true
		d.wakeCapacityWaiters()
	}
}

// MayTransact says whether a transactional batch may be appended. Errors: ErrBusy, until a checkpoint allows it.
func (l *Log) MayTransact() error {
	if !l.directory.admitsTransactions(record.TransactionalBatch) {
		return ErrBusy
	}
	return nil
}
