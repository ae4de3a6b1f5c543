package logmatch

import (
	"slices"

	"barnabas/core/record"
)

// Transaction is a transaction that is open at the end of a log.
type Transaction struct {
	Producer int64
	First    record.Offset
}

// HasTransactions reports whether the other log has a batch of each transaction below end. Compaction
// keeps a marker for as long as such a batch, so that log has then purged none of their markers. It
// reads at most from the first transaction's start. Errors: those of the reader, or an invalid batch.
func HasTransactions(other Reader, open []Transaction, end record.Offset) (bool, error) {
	missing, c := slices.Clone(open), &cursor{read: other, end: end}
	for at := record.Offset(0); len(missing) > 0; {
		first := end
		for _, txn := range missing {
			first = min(first, txn.First)
		}
		if at = max(at, first); at >= end {
			return false, nil
		}
		b, err := c.batchAt(at)
		if err != nil {
			return false, err
		}
		if b.Attributes.IsTransactional() && !b.Attributes.IsControl() {
			missing = slices.DeleteFunc(missing, func(txn Transaction) bool {
				return txn.Producer == b.ProducerID && txn.First <= b.BaseOffset
			})
		}
		at = b.end
	}
	return true, nil
}
