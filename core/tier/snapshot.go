package tier

import (
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
)

// snapshotAt returns the leader epochs and producers of the replica's log at a batch boundary
// between its local start offset and its tiered end. It starts from the last trailer that belongs to
// the replica's history, or from nothing at the log start offset, and applies the remaining batches.
func (m *Manager) snapshotAt(t *task.Task, p *replica.Partition, c *catalog, offset record.Offset) (*storage.Snapshot, error) {
	panic("SKELETON")
}
