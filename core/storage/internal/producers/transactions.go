package producers

import (
	"slices"
	"sort"

	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/record"
	"barnabas/core/storage/segment"
)

// Transactions is what a log remembers of its producers' transactions, as of some offset. A transaction begins with a producer's first
// transactional batch, and ends with a marker. Consumers of committed records read up to the first offset whose transaction is open, and
// are told which of those before were aborted.
type Transactions struct {
	open          ordered.Map[int64, record.Offset] // by producer: where its open transaction begins
	firstOpen     record.Offset                     // the least of these, if there is one
	unreplicated  []completedTxn                    // ascending: those whose markers may be above the high watermark
	aborted       []segment.Aborted                 // ascending by their markers
	lastCommitEnd record.Offset                     // the end of the newest marker that committed something
}

// completedTxn is a transaction that has its marker.
type completedTxn struct{ first, marker record.Offset }

// AbortMarker is an attribute of rows alone: the marker aborts its transaction. Kafka uses the lower seven bits.
const AbortMarker record.Attributes = 1 << 14

// apply takes account of a batch that was appended.
func (t *Transactions) apply(b Batch) {
	if !b.Attributes.IsTransactional() {
		return
	}
	first, open := t.open.Get(b.ProducerID)
	switch {
	case !b.Attributes.IsControl():
		if !open {
			t.begin(b.ProducerID, b.Base)
		}
	case open:
		t.end(b.ProducerID)
		t.unreplicated = append(t.unreplicated, completedTxn{first, b.Base})
		if b.Attributes&AbortMarker == 0 {
			t.lastCommitEnd = b.End
			return
		}
		stable := b.End
		if t.open.Len() > 0 {
			stable = t.firstOpen
		}
		t.aborted = append(t.aborted, segment.Aborted{Producer: b.ProducerID, First: first, Marker: b.Base, Stable: stable})
	}
}

func (t *Transactions) begin(producer int64, first record.Offset) {
	if t.open.Len() == 0 || first < t.firstOpen {
		t.firstOpen = first
	}
	t.open.Set(producer, first)
}

func (t *Transactions) end(producer int64) {
	firstOffset := t.open.At(producer)
	t.open.Delete(producer)
	if firstOffset > t.firstOpen {
		return
	}
	t.firstOpen = -1
	for _, first := range t.open.All {
		if mutant.On(mutant.StableByProducer) && t.firstOpen >= 0 {
			continue
		}
		if t.firstOpen < 0 || first < t.firstOpen {
			t.firstOpen = first
		}
	}
}

// AdvanceHighWatermark forgets which transactions ended below the high watermark: their markers are committed.
func (t *Transactions) AdvanceHighWatermark(highWatermark record.Offset) {
	n := 0
	for n < len(t.unreplicated) && t.unreplicated[n].marker < highWatermark {
		n++
	}
	t.unreplicated = t.unreplicated[n:]
}

// LastStableOffset returns up to where every transaction has ended below the high watermark: the last stable offset.
func (t *Transactions) LastStableOffset(highWatermark record.Offset) record.Offset {
	end := highWatermark
	if mutant.On(mutant.OpenTransactionsShown) {
		return end
	}
	if t.open.Len() > 0 {
		end = min(end, t.firstOpen)
	}
	for i := len(t.unreplicated) - 1; i >= 0 && t.unreplicated[i].marker >= highWatermark; i-- {
		end = min(end, t.unreplicated[i].first)
	}
	return end
}

// AbortedIn returns the aborted transactions that have records from one offset on and below another.
func (t *Transactions) AbortedIn(from, end record.Offset) (all []segment.Aborted) {
	i := sort.Search(len(t.aborted), func(i int) bool { return t.aborted[i].Marker >= from })
	for ; i < len(t.aborted); i++ {
		if t.aborted[i].First < end {
			all = append(all, t.aborted[i])
		}
		if t.aborted[i].Stable >= end {
			break // every transaction that ended later began there or beyond
		}
	}
	return all
}

// truncate takes back what was noted from the offset on. Requires: no marker that committed something stands there, see Truncate.
func (t *Transactions) truncate(end record.Offset) {
	var gone []int64
	for id, first := range t.open.All {
		if first >= end {
			gone = append(gone, id)
		}
	}
	for _, id := range gone {
		t.end(id)
	}
	n := sort.Search(len(t.aborted), func(i int) bool { return t.aborted[i].Marker >= end })
	for _, a := range t.aborted[n:] {
		if a.First < end {
			t.begin(a.Producer, a.First)
		}
	}
	t.aborted = t.aborted[:n:n]
	for len(t.unreplicated) > 0 && t.unreplicated[len(t.unreplicated)-1].marker >= end {
		t.unreplicated = t.unreplicated[:len(t.unreplicated)-1]
	}
}

// AdvanceStart forgets the aborted transactions whose records are all below the log's start.
func (t *Transactions) AdvanceStart(start record.Offset) {
	n := sort.Search(len(t.aborted), func(i int) bool { return t.aborted[i].Marker >= start })
	t.aborted = t.aborted[n:]
}

// clone returns a copy that shares nothing that changes.
func (t *Transactions) clone() Transactions {
	c := Transactions{
		firstOpen: t.firstOpen, unreplicated: slices.Clone(t.unreplicated),
		aborted: slices.Clip(t.aborted), lastCommitEnd: t.lastCommitEnd,
	}
	for id, first := range t.open.All {
		c.open.Set(id, first)
	}
	return c
}

// InUse says whether the log has had transactions that still matter.
func (t *Transactions) InUse() bool {
	return t.open.Len() > 0 || len(t.aborted) > 0 || t.lastCommitEnd > 0
}

// FirstOffset returns where the producer's open transaction begins, or -1.
func (t *Transactions) FirstOffset(producer int64) record.Offset {
	if first, ok := t.open.Get(producer); ok {
		return first
	}
	return -1
}

// RemoveAborted takes aborted transactions off the list, by their markers, ascending. Others may have the present list.
func (t *Transactions) RemoveAborted(markers []record.Offset) {
	if len(markers) == 0 {
		return
	}
	t.aborted = slices.DeleteFunc(slices.Clone(t.aborted), func(a segment.Aborted) bool {
		_, removed := slices.BinarySearch(markers, a.Marker)
		return removed
	})
}

// Open yields the producers that have an open transaction, with its first offset.
func (t *Transactions) Open(yield func(producer int64, first record.Offset) bool) { t.open.All(yield) }

// Aborted returns all aborted transactions, ordered by marker offset. The caller must not change them.
func (t *Transactions) Aborted() []segment.Aborted { return t.aborted }

// RestoreAborted appends an aborted transaction that was read from one of Kafka's transaction indexes.
func (t *Transactions) RestoreAborted(a segment.Aborted) { t.aborted = append(t.aborted, a) }

// LastCommitEnd returns the offset after the newest commit marker, or 0.
func (t *Transactions) LastCommitEnd() record.Offset { return t.lastCommitEnd }
