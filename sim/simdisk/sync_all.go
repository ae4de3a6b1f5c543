package simdisk

import (
	"errors"

	"barnabas/core/env"
	"barnabas/core/task"
)

// SyncAll makes all completed changes of the machine durable. Rules match it as an operation on
// the root directory.
func (d *Disk) SyncAll() *task.Pending[task.Done] { return d.start(d.newPathOp(OpSyncAll, "")) }

// syncAll syncs every file and directory as of submitClock. Like any sync, it skips what a failed
// one has marked clean.
func (m *Machine) syncAll(submitClock uint64) {
	m.syncDirChanges(nil, submitClock)
	m.forEachInode(func(f *inode) {
		if len(f.dirtyBlocks)+len(f.unsyncedSizes) > 0 {
			m.sync(f, submitClock)
		}
	})
}

// recordFailedSync remembers a sync that an injected fault failed after it may have lost writes.
func (o *operation) recordFailedSync() {
	if o.err == nil || errors.Is(o.err, env.ErrTooManyFiles) {
		return
	}
	switch o.kind {
	case OpSyncAll:
		o.disk.syncFailed, o.disk.syncAllFailed = true, true
	case OpSync, OpSyncDir:
		o.disk.syncFailed = true
	}
}

// failsAfterLostWrites reports whether the operation must report an earlier failure of its process.
// Linux reports a lost write to the sync of the file and also to that of the file system, so
// neither hides it from the other.
func (o *operation) failsAfterLostWrites() bool {
	switch o.kind {
	case OpSyncAll:
		return o.disk.syncFailed
	case OpSync, OpSyncDir:
		return o.disk.syncAllFailed
	}
	return false
}
