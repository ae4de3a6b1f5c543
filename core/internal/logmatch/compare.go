package logmatch

import (
	"fmt"

	"barnabas/core/record"
)

// Reader returns consecutive batches of a log, from the one that contains the offset from. If the log
// cannot serve that batch, it returns none, and the next offset that is worth asking for.
type Reader func(from, end record.Offset) (batches []byte, next record.Offset, err error)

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
// small multiple of the suffix that differs. Errors: those of the readers, or an invalid batch.
//
// skip may lower the end of a window, to omit a corrupt range, which the reads may have just revealed.
// The windows then start small again, so that the cost does not grow with that range.
func Compare(own, other Reader, start, end record.Offset, skip func(record.Offset) record.Offset) (all Result, err error) {
	for to := end; to > start; {
		if lower := skip(to); lower < to {
			to, end = lower, lower
			continue
		}
		w := window{from: max(to-max(end-to, 1), start), to: to}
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
		to = w.from
	}
	return all, nil
}

// window is the comparison of a range of offsets.
type window struct {
	Result
	from, to record.Offset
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
			at = theirs.end
			continue
		}
		ours, err := own.batchAt(at)
		if err != nil {
			return err
		}
		if ours.Count == 0 {
			at = ours.end
			continue
		}
		switch {
		case identityOf(&ours.Header) != identityOf(&theirs.Header):
			w.Differs = true
		case ours.CRC == theirs.CRC:
			w.EqualEnd, w.IsCompactedAway = ours.end, false
		case ours.isRewritten() || theirs.isRewritten():
			w.IsCompactedAway = w.IsCompactedAway || theirs.isRewritten()
		default:
			w.Differs = true
		}
		w.from, at = min(w.from, max(ours.BaseOffset, theirs.BaseOffset)), ours.end
	}
	return nil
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
	buffered []record.Header
}

func (c *cursor) batchAt(offset record.Offset) (batch, error) {
	for len(c.buffered) > 0 && c.buffered[0].EndOffset() <= offset {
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
	h := c.buffered[0]
	if h.BaseOffset > offset { // Apache Kafka's compaction leaves gaps
		return batch{end: h.BaseOffset}, nil
	}
	return batch{Header: h, end: h.EndOffset()}, nil
}

// buffer validates the batches that were read at the offset, and keeps their headers.
func (c *cursor) buffer(p []byte, offset record.Offset) error {
	for len(p) > 0 {
		h, err := record.Check(p)
		if err != nil {
			return err
		}
		if h.EndOffset() <= offset {
			return fmt.Errorf("got offsets %d to %d, want %d", h.BaseOffset, h.LastOffset(), offset)
		}
		c.buffered, p = append(c.buffered, h), p[h.Length:]
	}
	return nil
}
