package storage

import (
	"barnabas/core/mutant"
	"barnabas/core/record"
)

// To purge is to remove a tombstone or a transaction marker. Unlike a superseded record, it leaves
// nothing in the log that would correct a replica which has only the records before it. A log
// therefore stores the offset below which it may be purged (rule S33).

// unknownPurgedEnd is the stored value until this release compacts the log or copies a purged one.
const unknownPurgedEnd record.Offset = -1

// purgedEnd returns the offset below which tombstones and markers may be missing. An earlier release
// or Apache Kafka may have purged all that it has compacted.
func (lc *logCompaction) purgedEnd() record.Offset {
	if end := lc.log.progress.purgedEnd; end != unknownPurgedEnd {
		return end
	}
	return lc.offsetMapEnd
}

// storePurgedEnd raises the purged end. Call it before the journal entry of the change, so that a
// crash cannot keep only the change.
func (lc *logCompaction) storePurgedEnd(end record.Offset) {
	l, end := lc.log, max(end, lc.purgedEnd())
	if end != l.progress.purgedEnd {
		l.progress.purgedEnd = end
		l.markChanged()
		l.progress.appendEntry(false)
	}
}

// recordPurge precedes a swap of segments that purges below end.
func (lc *logCompaction) recordPurge(end record.Offset) {
	if mutant.On(mutant.PurgeUnrecorded) {
		return
	}
	lc.purges++
	lc.storePurgedEnd(end)
}
