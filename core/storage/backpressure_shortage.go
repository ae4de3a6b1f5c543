package storage

import (
	"errors"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/internal/ioclass"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
)

// shortageRetryDelay is the interval between the checkpoints that test whether a shortage is over.
// No event signals its end.
const shortageRetryDelay = time.Second

// handleShortage reports whether err is a shortage of disk space or file descriptors, after which
// the operation may be retried. It logs each shortage once. A failed sync is never retried,
// whatever its cause.
func (d *Directory) handleShortage(err error) bool {
	switch {
	case errors.Is(err, errSync):
		return false
	case errors.Is(err, env.ErrNoSpace):
		d.env.Probe.Hit(simhook.ProbeDiskFull)
		d.expireTails()
		d.beginShortage(env.ErrNoSpace, err)
		return true
	case errors.Is(err, env.ErrTooManyFiles):
		if !d.freeDescriptors() { // otherwise descriptors are available again
			d.beginShortage(env.ErrTooManyFiles, err)
		}
		return true
	}
	return false
}

// lacksSpace reports whether an operation may be retried once space is free. A failed sync may not
// (rule S15).
func lacksSpace(err error) bool { return errors.Is(err, env.ErrNoSpace) && !errors.Is(err, errSync) }

// freeDescriptors closes the idle files: immediately, or after a sync if they have unsynced writes.
// It reports whether there were any.
func (d *Directory) freeDescriptors() bool {
	closed, needsSync := d.files.closeIdle(false), d.files.oldestIdle() != nil
	if needsSync && !d.files.evicting && !d.isDone() {
		d.files.evicting = true
		d.startTask(ioclass.Commit, "sync and close files", func(t *task.Task) {
			_ = d.files.evict(t, 0) // an error takes the directory offline
			d.files.evicting = false
			d.tasks.done()
		})
	}
	return closed > 0 || needsSync
}

// IsFull reports whether the last attempt of writeback or of the journal found the disk full.
func (d *Directory) IsFull() bool {
	return errors.Is(d.backpressure.shortage, env.ErrNoSpace) || d.journal.IsFull() || d.compactor.reserve.isInUse
}

// OnFull registers f to be called when a write finds the disk full. It may be called repeatedly
// while the disk stays full.
func (d *Directory) OnFull(f func()) { d.backpressure.onFull = f }

func (d *Directory) notifyFull() {
	d.trash.wake.Raise() // file.delete.delay.ms no longer applies
	if d.backpressure.onFull != nil {
		d.backpressure.onFull()
	}
}

// beginShortage records why writeback failed, unless a shortage is already recorded.
func (d *Directory) beginShortage(want, err error) {
	if d.backpressure.shortage != nil {
		return
	}
	d.backpressure.shortage, d.backpressure.retryAt = want, d.env.Loop.Now().Add(shortageRetryDelay)
	d.checkpointer.wake.Raise() // so that the checkpointer sets its timer to retryAt
	d.wakeCapacityWaiters()
	if d.IsFull() {
		d.notifyFull()
	}
	event.StorageShortage.With(d.options.Dir).Logf(d.env.Log,
		"%s; records are accepted until the journal is full: %v", journal.Advice(want), err)
}

// endShortage records that writeback has succeeded. The shortage continues for as long as it
// prevents the deletion of files.
func (d *Directory) endShortage() {
	switch {
	case d.backpressure.shortage == nil || d.trash.renameHitShortage || d.trash.deletionHitShortage:
		return
	case errors.Is(d.backpressure.shortage, env.ErrTooManyFiles):
		event.StorageDescriptorsAvailable.With(d.options.Dir).Logf(d.env.Log, "file descriptors are available again")
	default:
		event.StorageSpaceAvailable.With(d.options.Dir).Logf(d.env.Log, "disk space is available again")
	}
	d.backpressure.shortage = nil
}
