package ledger

import "fmt"

// OffsetBounds is what was known of a partition at some moment: an answer to a later question must not know less.
type OffsetBounds struct {
	Start           int64 // the highest that was seen; a crash may take the log back below it
	Deleted         int64 // up to where a broker said that records are gone for good
	End             int64 // after the last record that was acknowledged for good, or read
	RetainedForever bool  // its records are never deleted unasked
}

// Bounds returns what is known of the partition now.
func (l *Ledger) Bounds(name Partition) OffsetBounds {
	p := l.stateOf(name)
	return OffsetBounds{p.start, p.confirmedStart, l.End(name), p.retention == Forever && p.requestedStart == 0}
}

// HasProducerID says whether a broker gave a producer this id.
func (l *Ledger) HasProducerID(id int64) bool { return l.producerIDs[id] }

// maxTimestampQuery asks for the record with the greatest timestamp.
const maxTimestampQuery = -3

// CheckTimestampQuery judges the answer to which is the first offset whose record is not older than the time, or which has the greatest
// timestamp; -1 says none. What was known before the question must be considered, as far as it was still there: start is a log start that
// was told later, or beyond all where that is not known.
func (l *Ledger) CheckTimestampQuery(name Partition, time, offset, gotTimestamp int64, before OffsetBounds, start int64) {
	p := l.stateOf(name)
	wrong := func(reason string, at int64) {
		l.Violate("OffsetOfTimestamp", fmt.Sprintf("%s: asked for %d, offset %d was told with %d; %s %d", name, time, offset, gotTimestamp, reason, at))
	}
	is, known := l.timestampAt(p, offset)
	switch {
	case known && (is != gotTimestamp || time >= 0 && is < time):
		wrong("its record has", is)
		return
	case offset >= 0 && offset < before.Deleted:
		wrong("gone for good is all below", before.Deleted)
		return
	}
	end := before.End
	if time >= 0 && offset >= 0 {
		end = min(end, offset)
	}
	for at := max(start, 0); at < end; at++ {
		is, ok := l.timestampAt(p, at)
		missed := is >= time
		if time == maxTimestampQuery {
			missed = is > gotTimestamp
		}
		if ok && missed && (p.slots[at].acked || p.slots[at].read) {
			wrong("so late is also the record at", at)
			return
		}
	}
}

// BatchAt returns where the batch begins that has the record at the offset, as far as it is known.
func (l *Ledger) BatchAt(name Partition, offset int64) int64 {
	p := l.stateOf(name)
	for at := min(offset, int64(len(p.slots))-1); at >= 0 && p.slots[at].known; at-- {
		if v := p.slots[at].value; l.producers[v.Producer].batchSizes[v.Number] > 0 {
			return at
		}
	}
	return offset
}

// TimestampAt returns the timestamp of the record at the offset, if it is known.
func (l *Ledger) TimestampAt(name Partition, offset int64) (stamp int64, ok bool) {
	return l.timestampAt(l.stateOf(name), offset)
}

// RequestDeleteAllRecords notes that the deletion of all that is committed was asked for, wherever that ends. What it returns is told the end once
// that is known, or -1 if nothing was deleted; until then everything may be.
func (l *Ledger) RequestDeleteAllRecords(name Partition) (ended func(before int64)) {
	l.stateOf(name).pendingDeleteAll++
	return func(before int64) {
		l.stateOf(name).pendingDeleteAll--
		l.RequestDeleteRecords(name, before)
	}
}

// deletableEnd returns up to where deletions were asked for.
func (p *partitionState) deletableEnd() int64 {
	if p.pendingDeleteAll > 0 {
		return maxOffset
	}
	return p.requestedStart
}
