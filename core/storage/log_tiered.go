package storage

import (
	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/segment"
)

// AbortedTransaction is an entry of a log's transaction index.
type AbortedTransaction = segment.Aborted

// LocalStart returns the first offset that Read can serve. The offsets in [Start, LocalStart) are
// only in the object store.
func (l *Log) LocalStart() record.Offset { return l.start }

// ClosedEnd returns the base offset of the active segment, or the log end offset without one.
func (l *Log) ClosedEnd() record.Offset { panic("SKELETON") }

// RollIfDue closes a non-empty active segment that is older than segment.ms or local.retention.ms,
// so that the records of an idle partition are uploaded and evicted too.
func (l *Log) RollIfDue(wall env.Timestamp) { panic("SKELETON") }

// BytesFrom returns the size of the local segments that end above the offset.
func (l *Log) BytesFrom(offset record.Offset) int64 { panic("SKELETON") }

// EvictableEnd returns the end of the oldest segments that local.retention.* no longer keeps and
// that end at or below limit, or LocalStart if there are none. It changes nothing.
func (l *Log) EvictableEnd(wall env.Timestamp, limit record.Offset) record.Offset { panic("SKELETON") }

// Evict advances the local start offset to a result of EvictableEnd, and deletes the segments below
// it. The caller must have seen their records in the object store. It returns false if it must be
// called again later, because no durable checkpoint has the required format yet.
func (l *Log) Evict(to record.Offset) bool { panic("SKELETON") }

// Bootstrap empties the log and restarts it with the given log start offset, and with the
// snapshot's leader epochs and producers at the snapshot's end, which becomes the local start
// offset. That is one journal entry. The result is as for Evict.
func (l *Log) Bootstrap(start record.Offset, s *Snapshot) bool { panic("SKELETON") }
