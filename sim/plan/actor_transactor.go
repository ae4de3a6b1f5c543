package plan

import (
	"slices"
	"time"
)

// Transactor is a transactional producer. It runs transactions in sequence, across all partitions
// of a topic that only transactors write to.
type Transactor struct {
	ID      uint64        // keys its random choices within the client, and determines its transactional ID
	UsesV2  bool          // brokers add partitions to its transactions, as with transaction.version=2
	Timeout time.Duration // the transaction timeout
	// Linger keeps a transaction open before its commit or abort, as a stream processor's commit interval
	// does. It applies until the time of the last transaction.
	Linger time.Duration
	// Chain makes it a consume-transform-produce loop: it reads one partition that other
	// transactors write, and commits its offsets along with the results.
	Chain        bool
	Reads        int32    // the partition that a chain reads
	Transactions []Action // the transactions to run; Kind is one of TransactionEndings()
}

// TransactionEndings returns the ways in which a transaction can end. Package
// sim/internal/clients/client defines each.
func TransactionEndings() []string {
	return []string{"commit", "abort", "forget", "oversleep", "replace"}
}

func (w *writer) transactor(t *Transactor) {
	words := []any{" transactor", t.ID, flagWord("newer", t.UsesV2), "timeout", t.Timeout}
	if t.Linger > 0 {
		words = append(words, "linger", t.Linger)
	}
	if t.Chain {
		words = append(words, "reads", t.Reads)
	}
	w.line(words...)
	for _, d := range t.Transactions {
		w.line("  deal", d.ID, d.At, d.Kind)
	}
}

func (l *lineScanner) transactor() (t Transactor) {
	t.ID, t.UsesV2 = l.unsigned(1<<32), l.accept("newer")
	l.expect("timeout")
	t.Timeout = l.duration()
	if l.accept("linger") {
		t.Linger = l.duration()
	}
	if t.Chain = l.accept("reads"); t.Chain {
		t.Reads = int32(l.unsigned(maxPartitions))
	}
	return t
}

func (l *lineScanner) deal() Action {
	return Action{ID: l.unsigned(1 << 32), At: l.duration(), Kind: l.oneOf("deal", TransactionEndings())}
}

// cloneTransactors returns a deep copy.
func cloneTransactors(all []Transactor) []Transactor {
	all = slices.Clone(all)
	for i := range all {
		all[i].Transactions = slices.Clone(all[i].Transactions)
	}
	return all
}
