package ledger

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
)

// CommitTracker follows the commits that one process writes to its journal, until they are synced. Operations of the disk are known by their numbers.
type CommitTracker struct {
	unsynced    []unsyncedCommit
	maxSequence uint64 // the greatest sequence so far
}

// unsyncedCommit is a commit that a power loss may still take.
type unsyncedCommit struct {
	sequence      uint64
	path          string
	pendingWrite  uint64   // that is on its way; 0: it is done
	coveringSyncs []uint64 // that began after the write was done
}

// BeginWrite is told of a write to any file. It says what is wrong if that is a commit which calls an unsynced one durable.
func (c *CommitTracker) BeginWrite(number uint64, path string, p []byte) (early string) {
	be := binary.BigEndian
	if len(p) < commitHeaderBytes || be.Uint32(p) != commitMagic || !strings.HasSuffix(path, ".segment") {
		return ""
	}
	sequence, durable := be.Uint64(p[32:]), be.Uint64(p[80:])
	if sequence <= c.maxSequence { // an old commit is written anew
		return ""
	}
	if len(c.unsynced) > 0 && c.unsynced[0].sequence <= durable {
		early = fmt.Sprintf("commit %d of the journal says that all up to %d are durable, and commit %d is not synced", sequence, durable, c.unsynced[0].sequence)
	}
	c.maxSequence, c.unsynced = sequence, append(c.unsynced, unsyncedCommit{sequence: sequence, path: path, pendingWrite: number})
	return early
}

// EndWrite is told that a write is done, and whether it went to the device.
func (c *CommitTracker) EndWrite(number uint64, synced bool) {
	switch at := slices.IndexFunc(c.unsynced, func(u unsyncedCommit) bool { return u.pendingWrite == number }); {
	case at < 0:
	case synced:
		c.unsynced = slices.Delete(c.unsynced, at, at+1)
	default:
		c.unsynced[at].pendingWrite = 0
	}
}

// BeginSync is told of a sync. It covers the writes to its file that are done by now.
func (c *CommitTracker) BeginSync(number uint64, path string) {
	for i := range c.unsynced {
		if u := &c.unsynced[i]; u.pendingWrite == 0 && u.path == path {
			u.coveringSyncs = append(u.coveringSyncs, number)
		}
	}
}

// EndSync is told that a sync has succeeded.
func (c *CommitTracker) EndSync(number uint64) {
	c.unsynced = slices.DeleteFunc(c.unsynced, func(u unsyncedCommit) bool { return slices.Contains(u.coveringSyncs, number) })
}
