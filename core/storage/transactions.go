package storage

import (
	"slices"
	"sort"

	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/record"
	"barnabas/core/storage/segment"
)

// transactions is what a log remembers of its producers' transactions, as of some offset. A transaction begins with a producer's first
// transactional batch, and ends with a marker. Consumers of committed records read up to the first offset whose transaction is open, and
// are told which of those before were aborted.
type transactions struct {
	open    ordered.Map[int64, record.Offset] // by producer: where its open transaction begins
	first   record.Offset                     // the least of these, if there is one
	ended   []ended                           // ascending: those whose markers may be above the high watermark
	aborted []segment.Aborted                 // ascending by their markers
	decided record.Offset                     // the end of the newest marker that committed something
}

// ended is a transaction that has its marker.
type ended struct{ first, marker record.Offset }

// markerAborts is an attribute of rows alone: the marker aborts its transaction. Kafka uses the lower seven bits.
const markerAborts record.Attributes = 1 << 14

// note takes account of a batch that was appended.
func (t *transactions) note(b *batch) {
	if !b.attributes.IsTransactional() {
		return
	}
	first, open := t.open.Get(b.producerID)
	switch {
	case !b.attributes.IsControl():
		if !open {
			t.begin(b.producerID, b.base)
		}
	case open:
		t.end(b.producerID)
		t.ended = append(t.ended, ended{first, b.base})
		if b.attributes&markerAborts == 0 {
			t.decided = b.end
			return
		}
		stable := b.end
		if t.open.Len() > 0 {
			stable = t.first
		}
		t.aborted = append(t.aborted, segment.Aborted{Producer: b.producerID, First: first, Marker: b.base, Stable: stable})
	}
}

func (t *transactions) begin(producer int64, first record.Offset) {
	if t.open.Len() == 0 || first < t.first {
		t.first = first
	}
	t.open.Set(producer, first)
}

func (t *transactions) end(producer int64) {
	was := t.open.At(producer)
	t.open.Delete(producer)
	if was > t.first {
		return
	}
	t.first = -1
	for _, first := range t.open.All {
		if mutant.On(mutant.StableByProducer) && t.first >= 0 {
			continue
		}
		if t.first < 0 || first < t.first {
			t.first = first
		}
	}
}

// settle forgets which transactions ended below the high watermark: their markers are committed.
func (t *transactions) settle(highWater record.Offset) {
	n := 0
	for n < len(t.ended) && t.ended[n].marker < highWater {
		n++
	}
	t.ended = t.ended[n:]
}

// stableEnd returns up to where every transaction has ended below the high watermark: the last stable offset.
func (t *transactions) stableEnd(highWater record.Offset) record.Offset {
	end := highWater
	if mutant.On(mutant.OpenTransactionsShown) {
		return end
	}
	if t.open.Len() > 0 {
		end = min(end, t.first)
	}
	for i := len(t.ended) - 1; i >= 0 && t.ended[i].marker >= highWater; i-- {
		end = min(end, t.ended[i].first)
	}
	return end
}

// abortedIn returns the aborted transactions that have records from one offset on and below another.
func (t *transactions) abortedIn(from, end record.Offset) (all []segment.Aborted) {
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

// cut takes back what was noted from the offset on. Requires: no marker that committed something stands there, see Truncate.
func (t *transactions) cut(end record.Offset) {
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
	for len(t.ended) > 0 && t.ended[len(t.ended)-1].marker >= end {
		t.ended = t.ended[:len(t.ended)-1]
	}
}

// moveStart forgets the aborted transactions whose records are all below the log's start.
func (t *transactions) moveStart(start record.Offset) {
	n := sort.Search(len(t.aborted), func(i int) bool { return t.aborted[i].Marker >= start })
	t.aborted = t.aborted[n:]
}

// clone returns a copy that shares nothing that changes.
func (t *transactions) clone() transactions {
	c := transactions{first: t.first, ended: slices.Clone(t.ended), aborted: slices.Clip(t.aborted), decided: t.decided}
	for id, first := range t.open.All {
		c.open.Set(id, first)
	}
	return c
}

// any says whether the log has had transactions that still matter.
func (t *transactions) any() bool { return t.open.Len() > 0 || len(t.aborted) > 0 || t.decided > 0 }

// CommittedEnd returns the last stable offset: consumers of committed records read up to there. highWater is the end of what other
// consumers may read.
func (l *Log) CommittedEnd(highWater record.Offset) record.Offset {
	return max(l.producers.transactions.stableEnd(highWater), min(l.start, highWater))
}

// AbortedIn returns the aborted transactions that have records in [from, end). Consumers of committed records leave these out.
func (l *Log) AbortedIn(from, end record.Offset) []segment.Aborted {
	return l.producers.transactions.abortedIn(from, end)
}

// IsWithin says whether the producer has a transaction open here in that epoch. One of an older epoch has been decided, and its marker is on its
// way: what the producer writes in a later epoch belongs to the next one.
func (l *Log) IsWithin(producer int64, epoch int16) bool {
	_, open := l.producers.transactions.open.Get(producer)
	known, ok := l.producers.byID.Get(producer)
	if mutant.On(mutant.NextTransactionInLast) {
		return open && ok
	}
	return open && ok && known.epoch == epoch
}

// OpenTransactions yields the producers that have a transaction open, and where it begins.
func (l *Log) OpenTransactions(yield func(producer int64, first record.Offset) bool) {
	l.producers.transactions.open.All(yield)
}

// OpenSince returns where the producer's open transaction begins, or -1.
func (l *Log) OpenSince(producer int64) record.Offset {
	if first, ok := l.producers.transactions.open.Get(producer); ok {
		return first
	}
	return -1
}
