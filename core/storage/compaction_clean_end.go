package storage

import (
	"barnabas/core/internal/logmatch"
)

// A log that copies a compacted one stores how far its sources were compacted. It has no record that a
// tombstone below that offset applies to, so it can continue from a leader that has purged those
// tombstones (rule S33).

func (m logMatcher) CleanEnd() logmatch.CleanEnd {
	l, copied := m.log, m.log.progress.copiedCleanEnd
	own := logmatch.CleanEnd{Offset: l.compaction.cleanEnd, Epoch: l.epochs.At(l.compaction.cleanEnd - 1)}
	switch {
	case len(l.corrupt) > 0: // the repair may bring back older records
	case copied.Offset > own.Offset && m.HasReached(copied):
		return copied
	case m.HasReached(own):
		return own
	}
	return logmatch.CleanEnd{}
}

func (m logMatcher) HasReached(c logmatch.CleanEnd) bool {
	l := m.log
	return l.Start() < c.Offset && c.Offset <= l.End() && c.Epoch >= 0 && l.epochs.At(c.Offset-1) == c.Epoch
}

func (m logMatcher) CopiedCleanEnd() logmatch.CleanEnd { return m.log.progress.copiedCleanEnd }

func (m logMatcher) SetCopiedCleanEnd(c logmatch.CleanEnd) {
	if l := m.log; c != l.progress.copiedCleanEnd {
		l.progress.copiedCleanEnd = c
		l.markChanged()
		l.progress.appendEntry(false)
	}
}

// forgetCopiedCleanEnd precedes a repair that merges the replicas' logs. The merge can give older
// records to this log, or to the others after a loss, and an unfinished copy must then get them too.
func (m logMatcher) forgetCopiedCleanEnd() { m.SetCopiedCleanEnd(logmatch.CleanEnd{}) }
