package logmatch

import (
	"testing"

	"barnabas/core/record"
)

func TestHasTransactionsNeedsABatchOfEach(t *testing.T) {
	log := &testLog{}
	add := func(producer int64, attributes record.Attributes) {
		b := record.NewBuilder(nil, attributes, 1)
		b.SetProducer(producer, 0, 0)
		b.Append(0, nil, nil)
		log.batches = append(log.batches, b.Finish(log.end()))
	}
	add(1, record.TransactionalBatch)
	log.add(1, "", emptied)
	log.add(1, "", corrupt)
	add(2, record.TransactionalBatch)
	add(3, 0)
	add(4, record.TransactionalBatch)
	for _, c := range []struct {
		name  string
		open  []Transaction
		want  bool
		reads int
	}{
		{"first batches", []Transaction{{2, 3}, {1, 0}}, true, 2},
		{"a later batch", []Transaction{{2, 1}}, true, 3},
		{"only an earlier transaction", []Transaction{{2, 0}, {1, 1}}, false, 5},
		{"no transaction", []Transaction{{3, 3}}, false, 2},
		{"beyond the end", []Transaction{{4, 4}}, false, 1},
	} {
		log.reads = 0
		if got, err := HasTransactions(log.read, c.open, 5); err != nil || got != c.want || log.reads != c.reads {
			t.Errorf("%s: got %t, %v after %d reads, want %t after %d", c.name, got, err, log.reads, c.want, c.reads)
		}
	}
}
