package storage

import (
	"errors"
	"time"

	"barnabas/core/env"
	"barnabas/core/storage/journal"
	"barnabas/core/task"
)

// shortageRetryDelay is how long after a checkpoint the next one tries whether a want is over: nothing else says so.
const shortageRetryDelay = time.Second

// handleShortage says whether an error tells of a want that may go away, of space or of descriptors, and tells the operator once. A failed
// sync is never tried again, whatever the reason.
func (d *Directory) handleShortage(err error) bool {
	switch {
	case errors.Is(err, errSync):
		return false
	case errors.Is(err, env.ErrNoSpace):
		d.env.Probe.Sometimes(env.ProbeDiskFull)
		d.beginShortage(env.ErrNoSpace, err)
		return true
	case errors.Is(err, env.ErrTooManyFiles):
		if !d.freeDescriptors() { // else there are some now
			d.beginShortage(env.ErrTooManyFiles, err)
		}
		return true
	}
	return false
}

// freeDescriptors closes the files that are not in use: at once, or after a sync if they have
// unsynced writes. It says whether there were any.
func (d *Directory) freeDescriptors() bool {
	closed, needsSync := d.files.closeIdle(false), d.files.oldestIdle() != nil
	if needsSync && !d.files.evicting && !d.isDone() {
		d.files.evicting = true
		d.startTask("sync and close files", func(t *task.Task) {
			_ = d.files.evict(t, 0) // an error takes the directory offline
			d.files.evicting = false
			d.tasks.done()
		})
	}
	return closed > 0 || needsSync
}

// IsFull says whether the disk had no room for what logs or the journal need when that was last tried.
func (d *Directory) IsFull() bool {
	return errors.Is(d.backpressure.shortage, env.ErrNoSpace) || d.journal.IsFull()
}

// OnFull has f called whenever something finds no room on the disk. It may be called again while the disk stays full.
func (d *Directory) OnFull(f func()) { d.backpressure.onFull = f }

func (b *backpressureState) notifyFull() {
	if b.onFull != nil {
		b.onFull()
	}
}

// beginShortage notes what logs can't be filled for, unless there is a want already.
func (d *Directory) beginShortage(want, err error) {
	if d.backpressure.shortage != nil {
		return
	}
	d.backpressure.shortage, d.backpressure.retryAt = want, d.env.Loop.Now().Add(shortageRetryDelay)
	d.checkpointer.wake.Raise() // it waits until then
	d.wakeCapacityWaiters()
	if d.IsFull() {
		d.backpressure.notifyFull()
	}
	d.env.Talk.Say(journal.Advice(want) + "; records are taken as long as the journal has room: " + err.Error())
}

// endShortage notes that everything could be filled. The want lasts as long as files can't be removed for it.
func (d *Directory) endShortage() {
	switch {
	case d.backpressure.shortage == nil || d.trash.hitShortage:
		return
	case errors.Is(d.backpressure.shortage, env.ErrTooManyFiles):
		d.env.Talk.Say("files can be opened again")
	default:
		d.env.Talk.Say("there is room on the disk again")
	}
	d.backpressure.shortage = nil
}
