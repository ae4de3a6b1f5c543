package ledger

import "barnabas/sim/internal/checks/violation"

// OffsetBounds is what was known about a partition's offsets at some time. A response to a later
// request must not be older.
type OffsetBounds struct {
	Start           int64 // the highest log start observed; a crash may lower it
	Deleted         int64 // records before it are confirmed deleted
	End             int64 // after the last record that was durably acknowledged or consumed
	RetainedForever bool  // no retention applies, and no deletion was requested
	Losses          int   // how often records may have been lost; the other fields hold until it changes
}

// Bounds returns the current OffsetBounds of the partition.
func (l *Ledger) Bounds(name Partition) OffsetBounds {
	p := l.stateOf(name)
	return OffsetBounds{p.start, p.confirmedStart, l.End(name), p.retention == Forever && p.requestedStart == 0, p.losses}
}

// HasProducerID reports whether a broker has issued the producer ID.
func (l *Ledger) HasProducerID(id int64) bool { return l.producerIDs[id] }

// maxTimestampQuery is the ListOffsets timestamp that selects the record with the largest
// timestamp.
const maxTimestampQuery = -3

// CheckTimestampQuery checks a ListOffsets response for the first record at or after time, or for
// maxTimestampQuery. An offset of -1 means none. The response must reflect the records known before
// the request, unless they were deleted. start is a log start observed after the response, or a
// value beyond the log end if that is unknown.
func (l *Ledger) CheckTimestampQuery(name Partition, time, offset, gotTimestamp int64, before OffsetBounds, start int64) {
	p := l.stateOf(name)
	if p.losses != before.Losses {
		return // the offsets in the response may hold other records by now
	}
	wrong := func(reason string, at int64) {
		l.reportf("OffsetOfTimestamp", "%s: lookup of timestamp %d returned offset %d with timestamp %d; %s %d",
			name, time, violation.Offset(offset), gotTimestamp, reason, at)
	}
	is, known := l.timestampAt(p, offset)
	switch {
	case known && (is != gotTimestamp || time >= 0 && is < time):
		wrong("that record's timestamp is", is)
		return
	case offset >= 0 && offset < before.Deleted:
		wrong("records are confirmed deleted below", before.Deleted)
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
			wrong("a better match is the record at", at)
			return
		}
	}
}

// BatchAt returns the base offset of the batch that contains the offset, or the offset itself if
// that is unknown.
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

// RequestDeleteAllRecords records a request to delete all records up to the high watermark. The
// caller passes the resulting log start to ended, or -1 if nothing was deleted. Until then, any
// record may be deleted.
func (l *Ledger) RequestDeleteAllRecords(name Partition) (ended func(before int64)) {
	l.stateOf(name).pendingDeleteAll++
	return func(before int64) {
		l.stateOf(name).pendingDeleteAll--
		l.RequestDeleteRecords(name, before)
	}
}

// deletableEnd returns the offset up to which deletion was requested.
func (p *partitionState) deletableEnd() int64 {
	if p.pendingDeleteAll > 0 {
		return maxOffset
	}
	return p.requestedStart
}
