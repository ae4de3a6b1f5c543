package producers

import (
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
)

// Transactions is the state of a log's transactions at some offset. A transaction begins with a
// producer's first transactional batch and ends with a marker. read_committed consumers read up to
// the first offset of the earliest open transaction, and receive the list of aborted transactions
// before it.
type Transactions struct {
	open      ordered.Map[int64, record.Offset] // first offset of each producer's open transaction
	firstOpen record.Offset                     // the minimum of open, if it is not empty
	// completed transactions whose markers may be above the high watermark, in order
	unreplicated  []completedTxn
	aborted       []segment.Aborted // in order of marker offset
	lastCommitEnd record.Offset     // end offset of the latest marker that committed records
	// changedFrom is the lowest marker offset at which aborted has changed since the last
	// checkpoint, other than by AdvanceStart.
	changedFrom record.Offset
}

// completedTxn is a transaction whose marker is in the log.
type completedTxn struct{ first, marker record.Offset }

// AbortMarker is an attribute bit that marks an abort marker. It appears only in Batch, never in a
// record batch. Kafka uses the lower seven bits.
const AbortMarker record.Attributes = 1 << 14

// apply updates the state for an appended batch.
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
		t.AddAborted(segment.Aborted{Producer: b.ProducerID, First: first, Marker: b.Base, Stable: stable})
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

// AdvanceHighWatermark drops the completed transactions whose markers are below the high watermark,
// and so are replicated.
func (t *Transactions) AdvanceHighWatermark(highWatermark record.Offset) {
	n := 0
	for n < len(t.unreplicated) && t.unreplicated[n].marker < highWatermark {
		n++
	}
	t.unreplicated = t.unreplicated[n:]
}

// LastStableOffset returns the last stable offset: every transaction that starts before it has its
// marker below the high watermark.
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

// AbortedIn returns the aborted transactions that have records in the given half-open offset range.
func (t *Transactions) AbortedIn(from, end record.Offset) (all []segment.Aborted) {
	i := t.searchAborted(from)
	for ; i < len(t.aborted); i++ {
		if t.aborted[i].First < end {
			all = append(all, t.aborted[i])
		}
		if t.aborted[i].Stable >= end {
			break // every transaction that ended later started at or after the end of the range
		}
	}
	return all
}

// truncate undoes the changes at and after the offset. No commit marker with records may be in that
// range; see TruncateAnchor.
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
	n := t.searchAborted(end)
	for _, a := range t.aborted[n:] {
		if a.First < end {
			t.begin(a.Producer, a.First)
		}
	}
	t.aborted, t.changedFrom = t.aborted[:n:n], min(t.changedFrom, end)
	for len(t.unreplicated) > 0 && t.unreplicated[len(t.unreplicated)-1].marker >= end {
		t.unreplicated = t.unreplicated[:len(t.unreplicated)-1]
	}
}

// AdvanceStart drops the aborted transactions that are entirely below the log start offset.
func (t *Transactions) AdvanceStart(start record.Offset) {
	t.aborted = t.aborted[t.searchAborted(start):]
}

// clone returns a copy that shares no mutable state.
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

// HasTransactionState reports whether any state would be lost by encoding it without transactions.
// A committed transaction leaves only its coordinator epoch in a producer snapshot.
func (p *State) HasTransactionState() bool {
	for _, known := range p.All {
		if known.CoordinatorEpoch >= 0 || known.MarkerTimestamp >= 0 {
			return true
		}
	}
	return p.Txns.open.Len() > 0 || len(p.Txns.aborted) > 0 || p.Txns.lastCommitEnd > 0
}

// FirstOffset returns the first offset of the producer's open transaction, or -1.
func (t *Transactions) FirstOffset(producer int64) record.Offset {
	if first, ok := t.open.Get(producer); ok {
		return first
	}
	return -1
}

// RemoveAborted removes the aborted transactions with the given marker offsets, which must be
// ascending. It builds a new list, because the current one may be shared.
func (t *Transactions) RemoveAborted(markers []record.Offset) {
	if len(markers) == 0 {
		return
	}
	t.changedFrom = min(t.changedFrom, markers[0])
	t.aborted = slices.DeleteFunc(slices.Clone(t.aborted), func(a segment.Aborted) bool {
		_, removed := slices.BinarySearch(markers, a.Marker)
		return removed
	})
}

// Open yields the producers that have an open transaction, with its first offset.
func (t *Transactions) Open(yield func(producer int64, first record.Offset) bool) { t.open.All(yield) }

// Aborted returns all aborted transactions, ordered by marker offset. The caller must not change
// them.
func (t *Transactions) Aborted() []segment.Aborted { return t.aborted }

// AddAborted appends an aborted transaction, whose marker must follow those of all others.
func (t *Transactions) AddAborted(a segment.Aborted) {
	t.aborted, t.changedFrom = append(t.aborted, a), min(t.changedFrom, a.Marker)
}

// AssumeCommitBefore records that a commit marker that was never applied may end at an offset.
func (t *Transactions) AssumeCommitBefore(end record.Offset) {
	t.lastCommitEnd = max(t.lastCommitEnd, end)
}

// LastCommitEnd returns the offset after the newest commit marker, or 0.
func (t *Transactions) LastCommitEnd() record.Offset { return t.lastCommitEnd }
