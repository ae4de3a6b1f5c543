package storage

import (
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
)

// corruptRange is a range of offsets whose bytes were acknowledged, or may have been, and are damaged (rules S11, S12). The range is
// offline; what lies around it is served. It is part of the log's state, so a restart does not clear it.
type corruptRange struct {
	base, end record.Offset
	reason    string // where the damage is; "" when it was found in an earlier life
}

// Doubts returns the ranges in doubt, ascending, as pairs of a first offset and the offset after the last.
func (l *Log) Doubts() [][2]record.Offset {
	all := make([][2]record.Offset, 0, len(l.doubts))
	for _, d := range l.doubts {
		all = append(all, [2]record.Offset{d.base, d.end})
	}
	return all
}

// doubtAt returns the doubt about the offset, or nil.
func (l *Log) doubtAt(offset record.Offset) *corruptRange {
	for i := range l.doubts {
		if d := &l.doubts[i]; d.base <= offset && offset < d.end {
			return d
		}
	}
	return nil
}

// PastDamage returns the offset, or where the damage ends that it lies in.
func (l *Log) PastDamage(offset record.Offset) record.Offset {
	for d := l.doubtAt(offset); d != nil; d = l.doubtAt(offset) {
		offset = d.end
	}
	return offset
}

// corruptionError is the error of a read within a doubt.
func (l *Log) corruptionError(d *corruptRange) error {
	l.directory.env.Probe.Sometimes(env.MarkDoubtRefused)
	why := d.reason
	if why == "" {
		why = "found damaged before the last start"
	}
	return fmt.Errorf("%w: offsets %d to %d of %s are damaged and offline: %s; records before and after them are served",
		protocol.ErrKafkaStorageError, d.base, d.end-1, l.Name, why)
}

// markCorrupt puts the range in doubt, durably, and says so.
func (l *Log) markCorrupt(base, end record.Offset, why string) {
	if base >= end || l.covered(base, end) {
		return
	}
	l.addCorruptRange(corruptRange{base, end, why})
	l.appendEntry(journal.Entry{Kind: journal.Doubt, Base: int64(base), End: int64(end)})
	l.directory.env.Loop.Later(func() {
		if l.onDurable != nil {
			l.onDurable()
		}
	})
	l.directory.env.Probe.Sometimes(env.MarkDoubtFound)
	l.directory.env.Talk.Say(fmt.Sprintf(
		"DAMAGED: offsets %d to %d of %s are offline: %s. Nothing was cut; restore the whole data folder from a backup, or let the partition be copied from another replica",
		base, end-1, l.Name, why))
}

func (l *Log) covered(base, end record.Offset) bool {
	for at := base; at < end; {
		d := l.doubtAt(at)
		if d == nil {
			return false
		}
		at = d.end
	}
	return true
}

// addCorruptRange keeps the ranges ascending and apart.
func (l *Log) addCorruptRange(d corruptRange) {
	kept := l.doubts[:0:0]
	for _, o := range l.doubts {
		if o.end < d.base || d.end < o.base {
			kept = append(kept, o)
			continue
		}
		d.base, d.end = min(d.base, o.base), max(d.end, o.end)
	}
	kept = append(kept, d)
	slices.SortFunc(kept, func(a, b corruptRange) int { return int(a.base - b.base) })
	l.doubts = kept
	l.directory.readCache.invalidate(l.Number)
}

// forgetDoubts forgets what lies below the log's start.
func (l *Log) forgetDoubts(start record.Offset) {
	l.doubts = slices.DeleteFunc(l.doubts, func(d corruptRange) bool { return d.end <= start })
}

// cutDoubts forgets what lies beyond the log's end.
func (l *Log) cutDoubts(end record.Offset) {
	l.doubts = slices.DeleteFunc(l.doubts, func(d corruptRange) bool { return d.base >= end })
	for i := range l.doubts {
		l.doubts[i].end = min(l.doubts[i].end, end)
	}
}
