package storage

import (
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
)

// corruptRange is a range of offsets that were, or may have been, acknowledged and whose bytes are
// corrupt (rules S11, S12). The range is offline, and the records around it are still served. It is
// part of the log's durable state, so a restart does not clear it.
type corruptRange struct {
	base, end record.Offset
	reason    string // where the corruption is, or "" if an earlier process found it
}

// corruptRanges holds the corrupt ranges of a log. They ascend, and neither overlap nor touch.
type corruptRanges []corruptRange

// CorruptRanges returns the corrupt ranges in ascending order, each as its first offset and its
// exclusive end.
func (l *Log) CorruptRanges() [][2]record.Offset {
	all := make([][2]record.Offset, 0, len(l.corrupt))
	for _, d := range l.corrupt {
		all = append(all, [2]record.Offset{d.base, d.end})
	}
	return all
}

// IsCorrupt reports whether the log has a corrupt range.
func (l *Log) IsCorrupt() bool { return len(l.corrupt) > 0 }

// NeedsBootstrap reports whether the log has lost the leader epochs and producers of its remote
// records, which Repair cannot restore.
func (l *Log) NeedsBootstrap() bool {
	return l.IsCorrupt() && l.HasRemote() && l.corrupt[0].base < l.start
}

// within returns the smallest range that covers the corrupt offsets of the segment.
func (c corruptRanges) within(s *logSegment) (base, end record.Offset) {
	base, end = s.end, s.base
	for _, d := range c {
		if d.base < s.end && s.base < d.end {
			base, end = min(base, max(d.base, s.base)), min(d.end, s.end)
		}
	}
	return base, end
}

// at returns the range that contains the offset, or nil.
func (c corruptRanges) at(offset record.Offset) *corruptRange {
	for i := range c {
		if d := &c[i]; d.base <= offset && offset < d.end {
			return d
		}
	}
	return nil
}

// firstIn returns the first corrupt offset in [from, end), or end if there is none.
func (c corruptRanges) firstIn(from, end record.Offset) record.Offset {
	for _, d := range c {
		if d.base < end && from < d.end {
			return max(d.base, from)
		}
	}
	return end
}

// overlaps reports whether any part of the segment is corrupt.
func (c corruptRanges) overlaps(s *logSegment) bool {
	for _, d := range c {
		if d.base < s.end && s.base < d.end {
			return true
		}
	}
	return false
}

// SkipCorruption returns the first offset at or above the given one that is not in a corrupt range.
func (l *Log) SkipCorruption(offset record.Offset) record.Offset {
	for d := l.corrupt.at(offset); d != nil; d = l.corrupt.at(offset) {
		offset = d.end
	}
	return offset
}

// corruptionError returns the error for a read in a corrupt range.
func (l *Log) corruptionError(d *corruptRange) error {
	l.directory.env.Probe.Sometimes(env.ProbeCorruptRangeRejected)
	reason := d.reason
	if reason == "" {
		reason = "found corrupt before the last restart"
	}
	return fmt.Errorf("%w: offsets %d to %d of %s are corrupt and offline: %s; records before and after them are still served",
		protocol.ErrKafkaStorageError, d.base, d.end-1, l.Name, reason)
}

// markCorrupt marks a range as corrupt, journals that, and logs it.
func (l *Log) markCorrupt(base, end record.Offset, reason string) {
	if base >= end || l.corrupt.covers(base, end) {
		return
	}
	l.addCorruptRange(corruptRange{base, end, reason})
	if lr := l.repair; lr != nil { // after a truncation, these offsets may hold other records
		lr.withoutCopy, lr.accepted = lr.withoutCopy.without(base, end), lr.accepted.without(base, end)
	}
	l.appendEntry(journal.Entry{Kind: journal.CorruptRange, Base: int64(base), End: int64(end)})
	l.directory.env.Loop.Later(func() {
		if l.onDurable != nil {
			l.onDurable()
		}
	})
	l.directory.env.Probe.Sometimes(env.ProbeCorruptRangeFound)
	event.StorageDamaged.Logf(l.directory.env.Talk,
		"DAMAGED: offsets %d to %d of %s are offline: %s. Nothing was truncated; they are repaired automatically if another replica has them",
		base, end-1, l.Name, reason)
}

func (c corruptRanges) covers(base, end record.Offset) bool {
	for at := base; at < end; {
		d := c.at(at)
		if d == nil {
			return false
		}
		at = d.end
	}
	return true
}

// addCorruptRange inserts a range and merges it with those that it overlaps or touches.
func (l *Log) addCorruptRange(d corruptRange) {
	kept := l.corrupt[:0:0]
	for _, o := range l.corrupt {
		if o.end < d.base || d.end < o.base {
			kept = append(kept, o)
			continue
		}
		d.base, d.end = min(d.base, o.base), max(d.end, o.end)
	}
	kept = append(kept, d)
	slices.SortFunc(kept, func(a, b corruptRange) int { return int(a.base - b.base) })
	l.corrupt = kept
	l.directory.readCache.invalidate(l.Number)
}

// dropBelow removes the ranges below a new log start offset.
func (c *corruptRanges) dropBelow(start record.Offset) {
	*c = slices.DeleteFunc(*c, func(d corruptRange) bool { return d.end <= start })
}

// truncate removes everything beyond a new log end offset.
func (c *corruptRanges) truncate(end record.Offset) {
	*c = slices.DeleteFunc(*c, func(d corruptRange) bool { return d.base >= end })
	for i := range *c {
		(*c)[i].end = min((*c)[i].end, end)
	}
}
