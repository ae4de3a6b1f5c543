package plan

import (
	"slices"
	"time"
)

// Transactor is a producer that writes in transactions, one after the other, over all partitions of a topic that nobody else writes to.
type Transactor struct {
	ID      uint64        // of its draws, within the client; its transactional id follows from it
	Newer   bool          // it leaves it to brokers to put partitions into transactions, as clients of transaction.version=2 do
	Timeout time.Duration // of its transactions
	// Chain: it reads the records of one partition that other transactors wrote, works on them, and commits how far it came with the results.
	Chain bool
	Reads int32 // that partition
	Deals []Ask // its transactions, each of which is one of Deals
}

// Deals returns how transactions may go. Package sim/client says what each is.
func Deals() []string { return []string{"commit", "abort", "forget", "oversleep", "replace"} }

func (w *writer) transactor(t *Transactor) {
	words := []any{" transactor", t.ID, flagWord("newer", t.Newer), "timeout", t.Timeout}
	if t.Chain {
		words = append(words, "reads", t.Reads)
	}
	w.line(words...)
	for _, d := range t.Deals {
		w.line("  deal", d.ID, d.At, d.What)
	}
}

func (l *lineScanner) transactor() (t Transactor) {
	t.ID, t.Newer = l.unsigned(1<<32), l.accept("newer")
	l.expect("timeout")
	t.Timeout = l.duration()
	if t.Chain = l.accept("reads"); t.Chain {
		t.Reads = int32(l.unsigned(maxPartitions))
	}
	return t
}

func (l *lineScanner) deal() Ask {
	return Ask{ID: l.unsigned(1 << 32), At: l.duration(), What: l.oneOf("deal", Deals())}
}

// cloneTransactors returns a copy that shares nothing with the list.
func cloneTransactors(all []Transactor) []Transactor {
	all = slices.Clone(all)
	for i := range all {
		all[i].Deals = slices.Clone(all[i].Deals)
	}
	return all
}
