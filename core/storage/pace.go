package storage

import (
	"time"

	"barnabas/core/storage/internal/iosched"
	"barnabas/core/task"
)

// Writeback, a checkpoint's syncs and deletions come in bursts. Each is spread over time, at a pace that
// follows the load, and hurries only when it is behind (rule A13).

const (
	// minWriteRate is the pace of writeback and syncs under a light load, in bytes per second.
	minWriteRate = 16 << 20
	// minDeleteRate is the same for deletions, which move no data.
	minDeleteRate = 128 << 20
	// syncPaceBytes is what the sync of a log counts for.
	syncPaceBytes = 128 << 10
	// deletionPatience is how long after its due time a deletion is behind.
	deletionPatience = 30 * time.Second
)

// pacers has one pacer for each kind of work, so that none waits for another.
type pacers struct {
	writes, syncs, deletions iosched.Pacer
}

// isWritebackBehind reports whether something waits for writeback or for a checkpoint, or whether the
// checkpoint is half an interval late.
func (d *Directory) isWritebackBehind() bool {
	c := &d.checkpointer
	isAwaited := c.isAwaited || c.forced || c.isRequested() || d.backpressure.shortage != nil
	isLate := 2*d.bytesSinceCheckpoint() >= 3*d.options.CheckpointBytes
	return isAwaited || isLate || d.isWritebackAwaited() || d.recovery.active || d.isDone()
}

// paceWriteback waits until that many bytes may be written back.
func (d *Directory) paceWriteback(t *task.Task, bytes int) {
	d.pacers.writes.Wait(t, d.scheduler, iosched.Step{Bytes: bytes, MinRate: minWriteRate, IsBehind: d.isWritebackBehind})
}

// paceSync waits until a checkpoint may sync a log.
func (d *Directory) paceSync(t *task.Task) {
	d.pacers.syncs.Wait(t, d.scheduler, iosched.Step{Bytes: syncPaceBytes, MinRate: minWriteRate, IsBehind: d.isWritebackBehind})
}

// paceDeletion waits until that many bytes of the trash may be freed, and reports whether deletions are
// being paced.
func (d *Directory) paceDeletion(t *task.Task, bytes int64) bool {
	isBehind := func() bool {
		lacksSpace := d.backpressure.shortage != nil || d.journal.Starved()
		return lacksSpace || d.isDone() || d.env.Loop.Now().Sub(d.trash.deletingDue) >= deletionPatience
	}
	return d.pacers.deletions.Wait(t, d.scheduler, iosched.Step{Bytes: int(bytes), MinRate: minDeleteRate, IsBehind: isBehind})
}
