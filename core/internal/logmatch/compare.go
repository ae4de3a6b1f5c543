package logmatch

import (
	"fmt"

	"barnabas/core/record"
)

// Reader returns consecutive batches of a log, from the one that contains the offset from. If the log
// cannot serve that batch, it returns none, and the next offset that is worth asking for.
type Reader func(from, end record.Offset) (batches []byte, next record.Offset, err error)

// RecordComparer compares the records that two copies of a batch share, as recordstream.CompareShared
// does.
type RecordComparer func(a, b []byte) (sharesRecords, differs bool)

// Result is the outcome of a comparison.
type Result struct {
	Differs bool
	// IsCompactedAway means that the other log has compacted batches after EqualEnd, which therefore
	// could not be compared.
	IsCompactedAway bool
	// EqualEnd is the end of the last equal batch before any difference, or 0 if there is none.
	EqualEnd record.Offset
}

// Compare compares two logs in [start, end), backward in windows of doubling size. It stops at the
// first window that has an equal batch and no difference. Equal logs thus cost one batch, and others a
// small multiple of the suffix that differs. Batches that compaction has changed are equal if they share
// records and those are equal. Errors: those of the readers, or an invalid batch.
//
// skip may lower the end of a window, to omit a corrupt range, which the reads may have just revealed.
// The windows then start small again, so that the cost does not grow with that range.
func Compare(
	own, other Reader, start, end record.Offset, skip func(record.Offset) record.Offset, compareRecords RecordComparer,
) (all Result, err error) {
	for to, size := end, record.Offset(0); to > start; {
		if lower := skip(to); lower < to {
			to, size = lower, 0
			continue
		}
		w := window{from: max(to-max(size, 1), start), to: to, compareRecords: compareRecords}
		if err := w.compare(&cursor{read: own, end: to}, &cursor{read: other, end: to}); err != nil {
			return Result{}, err
		}
		if w.Differs {
			all = w.Result
		} else if all.EqualEnd == 0 {
			all.EqualEnd, all.IsCompactedAway = w.EqualEnd, all.IsCompactedAway || w.IsCompactedAway
		}
		if !w.Differs && w.EqualEnd > 0 {
			break
		}
		to, size = w.from, size+w.weight
	}
	return all, nil
}

// window is the comparison of a range of offsets.
type window struct {
	Result
	from, to record.Offset
	// weight is by how many offsets the next window grows. An empty batch counts as one, or else a long
	// range that compaction has emptied would make the next window read as many records before it.
	weight         record.Offset
	compareRecords RecordComparer
}

// compare stops at the first difference. It extends the window to the start of its first batches, so
// that the next window does not read those again.
func (w *window) compare(own, other *cursor) error {
	for at := w.from; at < w.to && !w.Differs; {
		theirs, err := other.batchAt(at)
		if err != nil {
			return err
		}
		if theirs.Count == 0 {
			w.IsCompactedAway = w.IsCompactedAway || !theirs.isUnreadable
			at = w.skipEmpty(at, &theirs)
			continue
		}
		ours, err := own.batchAt(at)
		if err != nil {
			return err
		}
		if ours.Count == 0 {
			at = w.skipEmpty(at, &ours)
			continue
		}
		switch isComparable, differs := w.compareBatches(&ours, &theirs); {
		case differs:
			w.Differs = true
		case isComparable:
			w.EqualEnd, w.IsCompactedAway = ours.end, false
		default:
			w.IsCompactedAway = w.IsCompactedAway || theirs.isRewritten()
		}
		base := max(ours.BaseOffset, theirs.BaseOffset)
		w.from, w.weight, at = min(w.from, base), w.weight+ours.end-base, ours.end
	}
	return nil
}

// skipEmpty passes a range in which one log has no records, and returns its end.
func (w *window) skipEmpty(at record.Offset, b *batch) record.Offset {
	if b.bytes == nil { // the start of the range is unknown
		w.weight += min(b.end, w.to) - at
	} else {
		w.from, w.weight = min(w.from, b.BaseOffset), w.weight+1
	}
	return b.end
}

func (w *window) compareBatches(ours, theirs *batch) (isComparable, differs bool) {
	switch {
	case identityOf(&ours.Header) != identityOf(&theirs.Header):
		return true, true
	case ours.CRC == theirs.CRC:
		return true, false
	case ours.isRewritten() || theirs.isRewritten():
		return w.compareRecords(ours.bytes, theirs.bytes)
	}
	return true, true
}

// identity has the fields of a batch that compaction preserves as long as the batch has records.
type identity struct {
	base, end     record.Offset
	epoch         record.LeaderEpoch
	producer      int64
	producerEpoch int16
	sequence      int32
}

func identityOf(h *record.Header) identity {
	return identity{h.BaseOffset, h.EndOffset(), h.LeaderEpoch, h.ProducerID, h.ProducerEpoch, h.BaseSequence}
}

// batch is a batch, or a range of offsets without records.
type batch struct {
	record.Header
	bytes        []byte // nil unless it is a batch
	end          record.Offset
	isUnreadable bool // the range is corrupt, deleted or evicted
}

// isRewritten reports whether compaction has changed the batch, and so its CRC.
func (b *batch) isRewritten() bool {
	return record.Offset(b.Count) < b.end-b.BaseOffset || b.Attributes.HasDeleteHorizon()
}

// cursor reads a log at ascending offsets below end.
type cursor struct {
	read     Reader
	end      record.Offset
	buffered []batch
}

func (c *cursor) batchAt(offset record.Offset) (batch, error) {
	for len(c.buffered) > 0 && c.buffered[0].end <= offset {
		c.buffered = c.buffered[1:]
	}
	if len(c.buffered) == 0 {
		p, next, err := c.read(offset, c.end)
		if err != nil || len(p) == 0 {
			return batch{end: max(next, offset+1), isUnreadable: true}, err
		}
		if err := c.buffer(p, offset); err != nil {
			return batch{}, err
		}
	}
	b := c.buffered[0]
	if b.BaseOffset > offset { // Apache Kafka's compaction leaves gaps
		return batch{end: b.BaseOffset}, nil
	}
	return b, nil
}

// buffer validates the batches that were read at the offset, and keeps them.
func (c *cursor) buffer(p []byte, offset record.Offset) error {
	for len(p) > 0 {
		h, err := record.Check(p)
		if err != nil {
			return err
		}
		if h.EndOffset() <= offset {
			return fmt.Errorf("got offsets %d to %d, want %d", h.BaseOffset, h.LastOffset(), offset)
		}
		c.buffered, p = append(c.buffered, batch{Header: h, bytes: p[:h.Length], end: h.EndOffset()}), p[h.Length:]
	}
	return nil
}
