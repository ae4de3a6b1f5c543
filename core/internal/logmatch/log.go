// Package logmatch decides whether a follower's log may be continued from its leader's, where leader
// epochs cannot tell: after compaction has purged tombstones or markers (rule S33), and after two
// histories of the metadata have given one epoch to two leaders (rule S34).
package logmatch

import (
	"barnabas/core/record"
	"barnabas/core/task"
)

// CleanEnd is an offset below which compaction has applied every tombstone: the log has no older record
// of its key. The zero value means none.
type CleanEnd struct {
	Offset record.Offset
	Epoch  record.LeaderEpoch // of the record before Offset, which identifies the history
}

// Log is what package replica needs from a partition log for those rules.
type Log interface {
	// Purged returns the offset below which the log may lack tombstones and markers, and how often
	// this process has removed some. The offset exceeds the log end while the log is being copied.
	Purged() (end record.Offset, count int64)
	// InheritPurged must precede an append of batches from a log that is purged below end.
	InheritPurged(end record.Offset)
	// CleanEnd returns the clean end that a leader offers with its records.
	CleanEnd() CleanEnd
	// HasReached reports whether the log has the offset before the clean end, in the same leader epoch.
	HasReached(CleanEnd) bool
	// CopiedCleanEnd returns what SetCopiedCleanEnd has stored, unless the log was emptied or has taken
	// part in a merge since. It exceeds the log end while the log is being copied.
	CopiedCleanEnd() CleanEnd
	// SetCopiedCleanEnd stores a clean end that holds for all records of the log. It takes effect in
	// journal order with the appends.
	SetCopiedCleanEnd(CleanEnd)
	// Verify reads all segments from the device, and marks corrupt ranges. Errors: I/O errors, or the
	// log or its directory has closed.
	Verify() *task.Pending[task.Done]
	// ClearForCopy empties the log at its start offset. Requires: the leader's log has all of its
	// offsets, and has passed Verify.
	ClearForCopy()

	// Checksum identifies the batch that ends at the offset, by its leader epoch and CRC. It reads no
	// file, and returns UnknownChecksum if it would have to.
	Checksum(end record.Offset) int64
	// ReaderOf returns a reader of the replica that send reaches, which must behave as a storage.Donor.
	ReaderOf(t *task.Task, send func(*task.Task, []byte) ([]byte, error)) Reader
	// SpansOf is ReaderOf for spans.
	SpansOf(t *task.Task, send func(*task.Task, []byte) ([]byte, error)) SpanReader
	// MarkOtherHistory makes the next truncation set its records aside as committed ones, which do not
	// expire. That the leader lacks them does not show that they were uncommitted.
	MarkOtherHistory()
}

// UnknownChecksum identifies no batch.
const UnknownChecksum = -1
