package storage

import (
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/segment"
)

// A tiered log has two start offsets (rule R7). The records from the log start offset to the local
// start offset are only in the object store, of which this package knows nothing. The log keeps
// their leader epochs and their effect on the producers, but not their aborted transactions.
//
// Invariant: if the two differ, the local start offset is the base offset of the first segment, or
// the log end offset without one.

// AbortedTransaction is an entry of a log's transaction index.
type AbortedTransaction = segment.Aborted

// LocalStart returns the first offset that Read can serve. The offsets in [Start, LocalStart) are
// only in the object store.
func (l *Log) LocalStart() record.Offset { return l.offsets.LocalStart() }

// HasRemote reports whether some records of the log are only in the object store.
func (l *Log) HasRemote() bool { return l.Start() < l.LocalStart() }

// CleanEnd returns an offset from which compaction has changed no local batch.
func (l *Log) CleanEnd() record.Offset { return l.compaction.offsetMapEnd }

// ClosedEnd returns the base offset of the active segment, or the log end offset without one.
func (l *Log) ClosedEnd() record.Offset {
	if n := len(l.segments); n > 0 && !l.segments[n-1].mustRoll {
		return l.segments[n-1].base
	}
	return l.End()
}

// RollIfDue closes a non-empty active segment that is older than segment.ms or local.retention.ms,
// so that the records of an idle partition are uploaded and evicted too. The next append starts a
// new segment. Until then nothing is journaled, and a restart reopens the segment.
func (l *Log) RollIfDue(wall env.Timestamp) {
	if n := len(l.segments); n > 0 && l.isDueToRoll(l.segments[n-1], int64(wall)) {
		l.segments[n-1].mustRoll = true
	}
}

func (l *Log) isDueToRoll(s *logSegment, wall int64) bool {
	c, first := &l.config, ageBasis(s.firstTimestamp, s.writeTimes.first)
	return s.size > 0 && c.Tiered && (s.mustRoll || isOlderThan(wall, first, c.rollAge()) ||
		c.LocalRetentionAge >= 0 && isOlderThan(wall, first, c.LocalRetentionAge))
}

// ageBasis returns the time from which a record's local retention is measured. That is its
// timestamp, unless it has none or one from the future (KAFKA-20609).
func ageBasis(timestamp, written int64) int64 {
	if mutant.On(mutant.FutureHoldsSegment) && timestamp >= 0 {
		return timestamp
	}
	if timestamp < 0 {
		return written
	}
	return min(timestamp, written)
}

// BytesFrom returns the size of the local segments that end above the offset.
func (l *Log) BytesFrom(offset record.Offset) (bytes int64) {
	if offset <= l.LocalStart() {
		return l.bytes
	}
	for i := len(l.segments) - 1; i >= 0 && l.segments[i].end > offset; i-- {
		bytes += int64(l.segments[i].size)
	}
	return bytes
}

// EvictableEnd returns the end of the oldest segments that local.retention.* no longer keeps and
// that end at or below limit, or LocalStart if there are none. The active segment is among them
// only if RollIfDue would close it. EvictableEnd changes nothing.
func (l *Log) EvictableEnd(wall env.Timestamp, limit record.Offset) record.Offset {
	c, end, bytes := &l.config, l.LocalStart(), l.bytes
	if !c.Tiered {
		return end
	}
	for i, s := range l.segments {
		newest := ageBasis(s.maxTimestamp, s.writeTimes.last)
		byTime := c.LocalRetentionAge >= 0 && isOlderThan(int64(wall), newest, c.LocalRetentionAge)
		bySize := c.LocalRetentionBytes >= 0 && bytes-c.LocalRetentionBytes >= int64(s.size)
		isActive := i == len(l.segments)-1 && !l.isDueToRoll(s, int64(wall))
		if isActive || s.end > min(limit, l.DurableEnd()) || !byTime && !bySize {
			break
		}
		end, bytes = max(end, s.end), bytes-int64(s.size)
	}
	return end
}

// Evict deletes the durable segments that end at or below the offset, and advances the local start
// offset past them. The caller must have seen their records in the object store, and they must be
// committed. It returns false if it must be called again later, because no durable checkpoint has
// the required format yet.
func (l *Log) Evict(to record.Offset) bool {
	d := l.directory
	to = min(to, l.DurableEnd())
	if s := l.segments.containing(to); s != nil {
		to = s.base
	}
	if to <= l.LocalStart() {
		return true
	}
	if d.isDone() || !d.admitsTieredEntries() {
		return false
	}
	if mutant.On(mutant.EvictionMovesStart) {
		l.AdvanceStart(to)
	}
	l.guardRemoval(byUpload, l.LocalStart(), to)
	l.evict(to)
	l.appendEntry(journal.Entry{Kind: journal.Evicted, End: int64(to)})
	d.assignTrashSequence(l)
	d.env.Probe.Hit(simhook.ProbeSegmentEvicted)
	return true
}

func (l *Log) evict(to record.Offset) {
	l.corrupt = l.corrupt.Without(l.LocalStart(), to) // the object store has an intact copy
	l.advanceLocalStart(to)
}

// admitsTieredEntries reports whether a durable checkpoint has the journal format of tiered logs. If
// not, it requests one, and AwaitCapacity signals when to retry.
func (d *Directory) admitsTieredEntries() bool {
	if d.journal.Allows(journal.Evicted) {
		return true
	}
	d.journal.Allow(journal.Evicted)
	d.checkpointer.awaitsTieredFormat, d.checkpointer.dueForTiering = true, true
	d.checkpointer.wake.Raise()
	return false
}

// onTieredFormatDurable ends the wait that admitsTieredEntries began, once a checkpoint allows that.
func (d *Directory) onTieredFormatDurable() {
	if d.checkpointer.awaitsTieredFormat && d.journal.Allows(journal.Evicted) {
		d.checkpointer.awaitsTieredFormat = false
		d.wakeCapacityWaiters()
	}
}
