package ledger

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

// CommitTracker tracks the journal commits of one process until they are synced. Disk operations
// are identified by number.
type CommitTracker struct {
	unsynced    []unsyncedCommit
	maxSequence uint64
}

// unsyncedCommit is a commit that a power loss may still drop.
type unsyncedCommit struct {
	sequence      uint64
	path          string
	pendingWrite  uint64   // the write in flight, or 0 once it is complete
	coveringSyncs []uint64 // syncs that began after the write completed
}

// BeginWrite must be called for each write to any file. If the write is a commit that declares an
// unsynced commit durable, it returns a description of that.
func (c *CommitTracker) BeginWrite(number uint64, path string, p []byte) (early string) {
	be := binary.BigEndian
	if len(p) < commitHeaderBytes || string(p[:4]) != "JCMT" || !strings.HasSuffix(path, ".segment") {
		return ""
	}
	sequence, durable := be.Uint64(p[32:]), be.Uint64(p[80:])
	if sequence <= c.maxSequence { // an old commit is being rewritten, or a failed write is retried
		for i := range c.unsynced {
			if u := &c.unsynced[i]; u.sequence == sequence && u.path == path && u.pendingWrite != 0 {
				u.pendingWrite = number
			}
		}
		return ""
	}
	if len(c.unsynced) > 0 && c.unsynced[0].sequence <= durable {
		early = fmt.Sprintf("journal commit %d declares commits through %d durable, but commit %d is not synced", sequence, durable, c.unsynced[0].sequence)
	}
	c.maxSequence, c.unsynced = sequence, append(c.unsynced, unsyncedCommit{sequence: sequence, path: path, pendingWrite: number})
	return early
}

// EndWrite records that a write completed, and whether it was synchronous.
func (c *CommitTracker) EndWrite(number uint64, synced bool) {
	switch at := slices.IndexFunc(c.unsynced, func(u unsyncedCommit) bool { return u.pendingWrite == number }); {
	case at < 0:
	case synced:
		c.unsynced = slices.Delete(c.unsynced, at, at+1)
	default:
		c.unsynced[at].pendingWrite = 0
	}
}

// BeginSync records the start of a sync, which covers the completed writes to its file.
func (c *CommitTracker) BeginSync(number uint64, path string) {
	for i := range c.unsynced {
		if u := &c.unsynced[i]; u.pendingWrite == 0 && u.path == path {
			u.coveringSyncs = append(u.coveringSyncs, number)
		}
	}
}

// EndSync records that a sync succeeded.
func (c *CommitTracker) EndSync(number uint64) {
	c.unsynced = slices.DeleteFunc(c.unsynced, func(u unsyncedCommit) bool { return slices.Contains(u.coveringSyncs, number) })
}
