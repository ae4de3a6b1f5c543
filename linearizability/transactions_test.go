package linearizability

import (
	"fmt"
	"strings"
	"testing"
)

// transactionHistory returns a legal history of two producers. The first commits two records and
// aborts a third. The second transforms the two committed records.
func transactionHistory() *TransactionHistory {
	value := func(transaction, write uint32) TransactionalValue { return TransactionalValue{transaction, write} }
	in, out := "in-0", "out-0"
	return &TransactionHistory{
		Producers: []TransactionalProducer{{"a", 1}, {"b", 20}},
		Transactions: []Transaction{
			{Producer: 0, Commits: true, Ends: 5, Writes: []TransactionalWrite{{Partition: in, Offset: 0}, {Partition: in, Offset: 1}}},
			{Producer: 0, Ends: 8, Writes: []TransactionalWrite{{Partition: in, Offset: 3}}},
			{Producer: 1, Commits: true, Ends: 30, Outcome: Unknown, Writes: []TransactionalWrite{
				{Partition: out, Offset: -1, Input: value(0, 0), HasInput: true}, {Partition: out, Offset: -1, Input: value(0, 1), HasInput: true},
			}},
		},
		Readers:          []CommittedReader{{in, 0, false}, {out, 0, false}, {in, 0, false}, {in, 0, true}},
		Reads:            []CommittedRead{{0, 0, value(0, 0), 6}, {0, 1, value(0, 1), 6}},
		FinalCommitted:   []CommittedRead{{2, 0, value(0, 0), 40}, {2, 1, value(0, 1), 40}, {1, 0, value(2, 0), 40}, {1, 1, value(2, 1), 40}},
		FinalUncommitted: []CommittedRead{{3, 0, value(0, 0), 40}, {3, 1, value(0, 1), 40}, {3, 3, value(1, 0), 40}},
		IsComplete:       true,
	}
}

func TestTransactionsAreCheckedByWhatClientsSaw(t *testing.T) {
	for _, c := range []struct {
		want string // the expected anomalies
		flip func(h *TransactionHistory)
	}{
		{"", func(*TransactionHistory) {}},
		{"G1a", func(h *TransactionHistory) { h.Reads[0].Return = 4 }},
		{"G1a", func(h *TransactionHistory) {
			h.Reads = append(h.Reads, CommittedRead{0, 3, TransactionalValue{1, 0}, 9})
		}},
		{"inconsistent-offsets", func(h *TransactionHistory) { h.Transactions[0].Writes[0].Offset = 1 }},
		{"unwritten", func(h *TransactionHistory) {
			h.Reads = append(h.Reads, CommittedRead{0, 9, TransactionalValue{7, 0}, 9})
		}},
		{"nonmonotonic-poll", func(h *TransactionHistory) { h.Reads = append(h.Reads, h.Reads[0]) }},
		{"poll-skip", func(h *TransactionHistory) { h.Reads = h.Reads[1:] }},
		{"lost-write", func(h *TransactionHistory) { h.Transactions[2].Outcome, h.FinalCommitted = OK, h.FinalCommitted[:3] }},
		{"lost-write", func(h *TransactionHistory) { h.FinalUncommitted = h.FinalUncommitted[:2] }},
		{"torn-transaction", func(h *TransactionHistory) { h.FinalCommitted = h.FinalCommitted[:3] }},
		{"duplicate", func(h *TransactionHistory) {
			h.FinalCommitted = append(h.FinalCommitted, CommittedRead{1, 2, TransactionalValue{2, 1}, 40})
		}},
		{"nonmonotonic-send", func(h *TransactionHistory) {
			h.FinalCommitted[2].Value, h.FinalCommitted[3].Value = h.FinalCommitted[3].Value, h.FinalCommitted[2].Value
		}},
		{"zombie-commit", func(h *TransactionHistory) { h.Producers = append(h.Producers, TransactionalProducer{"b", 29}) }},
		{"input-twice", func(h *TransactionHistory) { h.Transactions[2].Writes[0].Input = TransactionalValue{0, 1} }},
		{"input-skipped", func(h *TransactionHistory) { h.Transactions[2].Writes[0].HasInput = false }},
	} {
		h := transactionHistory()
		c.flip(h)
		var found []string
		for _, f := range CheckTransactions(h) {
			found = append(found, f.Anomaly.String())
		}
		for _, want := range strings.Fields(c.want) {
			if !strings.Contains(fmt.Sprint(found), want) {
				t.Errorf("want %q, found %v", c.want, found)
			}
		}
		if c.want == "" && found != nil {
			t.Errorf("a good history: %v", found)
		}
	}
}
