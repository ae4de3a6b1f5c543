package producers

import (
	"fmt"
	"slices"
	"testing"

	"barnabas/core/record"
	_ "barnabas/fuzz/seeded"

	"pgregory.net/rapid"
)

// txnSpan is a transaction derived from a list of batches.
type txnSpan struct {
	producer      int64
	first, marker record.Offset // marker is -1 while the transaction is open
	aborted       bool
}

func txnSpans(rows []Batch) (all []txnSpan) {
	for _, b := range rows {
		i := slices.IndexFunc(all, func(s txnSpan) bool { return s.producer == b.ProducerID && s.marker < 0 })
		switch {
		case !b.Attributes.IsTransactional():
		case !b.Attributes.IsControl() && i < 0:
			all = append(all, txnSpan{b.ProducerID, b.Base, -1, false})
		case b.Attributes.IsControl() && i >= 0:
			all[i].marker, all[i].aborted = b.Base, b.Attributes&AbortMarker != 0
		}
	}
	return all
}

// After any appends and truncations, the transaction state matches what the batches imply.
func TestTransactionsAreThoseOfTheBatches(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var rows []Batch
		all, end := Transactions{}, record.Offset(0)
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			b := Batch{Base: end, End: end + 1, ProducerID: int64(rapid.IntRange(1, 4).Draw(t, "producer")), Attributes: record.TransactionalBatch}
			switch rapid.IntRange(0, 9).Draw(t, "what") {
			case 0:
				b.Attributes = 0
			case 1, 2:
				b.Attributes |= record.ControlBatch
			case 3, 4:
				b.Attributes |= record.ControlBatch | AbortMarker
			case 5:
				if end = record.Offset(rapid.IntRange(int(all.lastCommitEnd), int(end)).Draw(t, "cut")); true {
					all.truncate(end)
					rows = rows[:end]
				}
				continue
			}
			all.apply(b)
			rows, end = append(rows, b), b.End
		}
		highWater := record.Offset(rapid.IntRange(0, int(end)).Draw(t, "high watermark"))
		from := record.Offset(rapid.IntRange(0, int(end)).Draw(t, "from"))
		stable, aborted := highWater, ""
		for _, s := range txnSpans(rows) {
			if s.marker < 0 || s.marker >= highWater {
				stable = min(stable, s.first)
			}
		}
		marks := txnSpans(rows)
		slices.SortFunc(marks, func(a, b txnSpan) int { return int(a.marker - b.marker) })
		for _, s := range marks {
			if s.aborted && s.marker >= from && s.first < stable {
				aborted += fmt.Sprint(s.producer, s.first, s.marker, " ")
			}
		}
		if got := all.LastStableOffset(highWater); got != stable {
			t.Fatalf("with the high watermark at %d, %d is stable, want %d", highWater, got, stable)
		}
		got := ""
		for _, a := range all.AbortedIn(from, stable) {
			got += fmt.Sprint(a.Producer, a.First, a.Marker, " ")
		}
		if got != aborted {
			t.Fatalf("aborted in [%d, %d): %q, want %q", from, stable, got, aborted)
		}
	})
}
