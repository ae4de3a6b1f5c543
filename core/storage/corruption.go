package storage

import (
	"fmt"

	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/storage/internal/journal"
)

// CorruptRanges returns the corrupt ranges in ascending order, each as its first offset and its
// exclusive end.
func (l *Log) CorruptRanges() [][2]record.Offset {
	all := make([][2]record.Offset, 0, len(l.corrupt))
	for _, d := range l.corrupt {
		all = append(all, [2]record.Offset{d.Base, d.End})
	}
	return all
}

// IsCorrupt reports whether the log has a corrupt range.
func (l *Log) IsCorrupt() bool { return len(l.corrupt) > 0 }

// NeedsBootstrap reports whether the log has lost the leader epochs and producers of its remote
// records, which Repair cannot restore.
func (l *Log) NeedsBootstrap() bool {
	return l.IsCorrupt() && l.HasRemote() && l.corrupt[0].Base < l.LocalStart()
}

// SkipCorruption returns the first offset at or above the given one that is not in a corrupt range.
func (l *Log) SkipCorruption(offset record.Offset) record.Offset {
	for d := l.corrupt.At(offset); d != nil; d = l.corrupt.At(offset) {
		offset = d.End
	}
	return offset
}

// corruptionError returns the error for a read in a corrupt range.
func (l *Log) corruptionError(d *corrupt.Range) error {
	l.directory.env.Probe.Hit(simhook.ProbeCorruptRangeRejected)
	reason := d.Reason
	if reason == "" {
		reason = "found corrupt before the last restart"
	}
	return fmt.Errorf("%w: offsets %d to %d of %s are corrupt and offline: %s; records before and after them are still served",
		protocol.ErrKafkaStorageError, d.Base, d.End-1, l.Name, reason)
}

// markCorrupt marks a range as corrupt, journals that, and logs it.
func (l *Log) markCorrupt(base, end record.Offset, reason string) {
	if base >= end || l.corrupt.Covers(base, end) {
		return
	}
	l.addCorruptRange(corrupt.Range{Base: base, End: end, Reason: reason})
	if lr := l.repair; lr != nil { // after a truncation, these offsets may hold other records
		lr.withoutCopy, lr.accepted = lr.withoutCopy.Without(base, end), lr.accepted.Without(base, end)
	}
	l.appendEntry(journal.Entry{Kind: journal.CorruptRange, Base: int64(base), End: int64(end)})
	l.directory.env.Loop.Later(func() {
		if l.onDurable != nil {
			l.onDurable()
		}
	})
	l.directory.env.Probe.Hit(simhook.ProbeCorruptRangeFound)
	event.StorageDamaged.Logf(l.directory.env.Log,
		"DAMAGED: offsets %d to %d of %s are offline: %s. Nothing was truncated; they are repaired automatically if another replica has them",
		base, end-1, l.Name, reason)
}

// addCorruptRange inserts a range and merges it with those that it overlaps or touches.
func (l *Log) addCorruptRange(d corrupt.Range) {
	l.corrupt = l.corrupt.With(d)
	l.indexer().dropCorruptSamples()
	l.directory.readCache.invalidate(l.Number)
}
