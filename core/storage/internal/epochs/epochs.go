// Package epochs tracks the offset at which each leader epoch of a log begins, like Kafka's
// LeaderEpochFileCache (KIP-101, KIP-279). Replicas use it to find where their logs diverge.
//
// The package does no I/O. Package storage persists the entries in its journal and checkpoints.
package epochs

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/record"
)

// Entry is the offset at which a leader epoch begins.
type Entry struct {
	Epoch record.LeaderEpoch
	Start record.Offset
}

// History is the read-only view of a log's leader epochs. Its entries ascend strictly in both epoch
// and start offset. An epoch in which nothing was written has an entry too (KAFKA-7415).
type History struct {
	entries []Entry
	// before is the leader epoch of the record before the log start offset, plus one, or 0 if it is
	// unknown.
	before record.LeaderEpoch
}

// Cache is a History that can be changed. Only the log holds one, because every change must also
// be recorded in the journal. The zero value is empty.
type Cache struct{ History }

// Latest returns the latest leader epoch, or -1.
func (e *History) Latest() record.LeaderEpoch {
	if len(e.entries) == 0 {
		return -1
	}
	return e.entries[len(e.entries)-1].Epoch
}

// Before returns the leader epoch of the record just before the log start offset, or -1.
func (e *History) Before() record.LeaderEpoch { return e.before - 1 }

// All returns the entries in ascending order. The caller must not modify the slice.
func (e *History) All() []Entry { return e.entries }

// Begin records that the leader epoch starts at the offset. It removes entries at or above the
// offset and entries of later epochs, which belong to a divergent history.
func (e *Cache) Begin(epoch record.LeaderEpoch, start record.Offset) {
	for n := len(e.entries); n > 0; n-- {
		last := e.entries[n-1]
		if last.Epoch < epoch && last.Start < start {
			break
		}
		if last.Epoch == epoch && last.Start <= start {
			return
		}
		e.entries = e.entries[:n-1]
	}
	e.entries = append(e.entries, Entry{epoch, start})
}

// TruncateEnd removes the leader epochs that start at or after end.
func (e *Cache) TruncateEnd(end record.Offset) {
	for n := len(e.entries); n > 0 && e.entries[n-1].Start >= end; n-- {
		e.entries = e.entries[:n-1]
	}
}

// TruncateStart removes the leader epochs that end at or before start, and moves the start offset
// of the epoch that contains start up to it.
func (e *Cache) TruncateStart(start record.Offset) {
	e.before = e.At(start-1) + 1
	first := 0
	for first+1 < len(e.entries) && e.entries[first+1].Start <= start {
		first++
	}
	e.entries = slices.Delete(e.entries, 0, first)
	if len(e.entries) > 0 && e.entries[0].Start < start {
		e.entries[0].Start = start
	}
}

// EndOf returns the largest known epoch ≤ epoch and its end offset, as in an OffsetForLeaderEpoch
// response. The end offset is the start of the next epoch, or the log end offset for the latest.
// For an epoch below the first known one, it returns that epoch and the first start offset. It
// returns (-1, -1) if the cache is empty or epoch is beyond the latest.
func (e *History) EndOf(epoch record.LeaderEpoch, logEnd record.Offset) (record.LeaderEpoch, record.Offset) {
	if len(e.entries) == 0 || epoch > e.Latest() || epoch < 0 {
		return -1, -1
	}
	next := len(e.entries)
	for i, s := range e.entries {
		if s.Epoch > epoch {
			next = i
			break
		}
	}
	if next == 0 {
		return epoch, e.entries[0].Start
	}
	if next == len(e.entries) {
		return e.entries[next-1].Epoch, logEnd
	}
	return e.entries[next-1].Epoch, e.entries[next].Start
}

// EndForFollower is EndOf for a follower that still has the record just before this log's start,
// and whose history must match up to there. It returns the epoch that wrote that record or, if the
// follower cannot have the record in that epoch, an end offset before it. The follower then finds
// that it ends below this log's start and restarts its log there.
//
// Kafka assumes that everything below the start is common history, and so keeps producer state from
// a divergent one. EndForFollower assumes the same only if that epoch is unknown because this log
// was itself restarted there. A follower outside the ISR then drops that state on its own.
func (e *History) EndForFollower(
	epoch record.LeaderEpoch, logStart, logEnd record.Offset,
) (record.LeaderEpoch, record.Offset) {
	before := e.before - 1
	switch {
	case before < 0 || epoch < 0 || len(e.entries) == 0 || epoch >= e.entries[0].Epoch:
		return e.EndOf(epoch, logEnd)
	case epoch >= before:
		return before, logStart
	}
	return epoch, logStart - 1
}

// At returns the leader epoch that wrote the offset, or -1.
func (e *History) At(offset record.Offset) record.LeaderEpoch {
	for _, s := range slices.Backward(e.entries) {
		if s.Start <= offset {
			return s.Epoch
		}
	}
	return -1
}

// Restore appends an entry that was read from a checkpoint or from Kafka's leader-epoch-checkpoint.
func (e *Cache) Restore(entry Entry) { e.entries = append(e.entries, entry) }

// RestoreBefore sets the leader epoch of the record before the log start offset.
func (e *Cache) RestoreBefore(epoch record.LeaderEpoch) { e.before = epoch + 1 }

// Clone returns a copy that later changes do not affect.
func (e *Cache) Clone() History { return History{slices.Clone(e.entries), e.before} }

// Fingerprint summarizes the cache for change detection. A summary suffices because entries are
// only appended at the end or removed from either end.
type Fingerprint struct {
	count       int
	first, last Entry
}

// Fingerprint returns a value that differs after any change to the entries.
func (e *Cache) Fingerprint() Fingerprint {
	if len(e.entries) == 0 {
		return Fingerprint{}
	}
	return Fingerprint{len(e.entries), e.entries[0], e.entries[len(e.entries)-1]}
}

// Audit checks that the entries ascend and that none begins beyond the end of the named log.
func (e *Cache) Audit(a *assert.Audit, log string, end record.Offset) {
	for i, s := range e.entries {
		if i > 0 && (s.Epoch <= e.entries[i-1].Epoch || s.Start <= e.entries[i-1].Start) || s.Start > end {
			a.Failf("%s ends at offset %d, but its leader epochs are %v", log, end, e.entries)
			return
		}
	}
}
