package journal

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/internal/ioclass"
	"barnabas/core/mutant"
	"barnabas/core/task"
)

// Under durability=replicated a commit is acknowledged when its write returns, and the durable mark
// advances only through explicit syncs (rule J6). A sync is immediate for commits that require one,
// and otherwise periodic, by time and by bytes. Commits go through the page cache, whereas segments
// are created, renumbered and read with direct I/O. The disk keeps the two coherent.

// syncer schedules those syncs.
//
// Invariant: while dirty is not empty, a sync is running or the timer is set.
type syncer struct {
	dirty          []*segment // written and not yet synced
	running        bool
	timer          *task.Timer
	unsyncedBytes  int    // written since the last sync began
	thresholdBytes int    // simhook.KnobUnsyncedJournal
	target         uint64 // the last commit that must be synced without delay (rule S9)
	waiters        []durableWaiter
}

func (y *syncer) markDirty(s *segment) {
	if !slices.Contains(y.dirty, s) {
		y.dirty = append(y.dirty, s)
	}
}

func (j *Journal) scheduleSync() {
	switch {
	case j.syncer.target > j.marks.Durable || j.syncer.unsyncedBytes >= j.syncer.thresholdBytes:
		j.sync()
	case len(j.syncer.dirty) > 0 && j.syncer.timer == nil:
		j.syncer.timer = j.env.Loop.At(j.env.Loop.Now().Add(syncInterval), func() {
			j.syncer.timer = nil
			if mutant.On(mutant.SyncTimerLost) {
				return
			}
			j.sync()
		})
	}
}

// sync makes everything written so far durable. It does nothing while a sync is in progress, whose
// completion checks whether another is needed.
func (j *Journal) sync() {
	if j.syncer.running || len(j.syncer.dirty) == 0 || j.failure != nil {
		return
	}
	defer ioclass.Enter(j.env.Loop, ioclass.Commit).Leave() // the caller may be a background task
	j.syncer.running, j.syncer.unsyncedBytes = true, 0
	covers := j.marks.Written
	files := j.syncer.dirty
	j.syncer.dirty = nil
	left := len(files)
	for _, s := range files {
		s.file.Sync().Then(func(_ task.Done, err error) {
			if err != nil {
				// After a failed sync, data may be lost, and a second sync would prove nothing.
				j.fail(err)
				return
			}
			if left--; left == 0 {
				j.syncer.running = false
				if mutant.On(mutant.SyncCoversLaterWrites) {
					covers = j.marks.Written
				}
				j.advanceMarks(Marks{Written: covers, Durable: covers})
				j.scheduleSync()
			}
		})
	}
}

// durableWaiter waits for a commit to become durable.
type durableWaiter struct {
	sequence uint64
	done     *task.Pending[task.Done]
}

// AwaitDurable completes when all commits up to the sequence are durable, under either durability
// setting, or with the error that failed the journal.
func (j *Journal) AwaitDurable(sequence uint64) *task.Pending[task.Done] {
	done := task.NewPending[task.Done](j.env.Loop)
	if j.failure != nil || j.marks.Durable >= sequence {
		done.Complete(task.Done{}, j.failure)
		return done
	}
	j.syncer.waiters = append(j.syncer.waiters, durableWaiter{sequence, done})
	if !j.options.Synced {
		j.syncer.target = max(j.syncer.target, sequence)
		j.scheduleSync()
	}
	return done
}

func (j *Journal) wakeDurableWaiters() {
	left := j.syncer.waiters[:0]
	for _, w := range j.syncer.waiters {
		if j.failure != nil || j.marks.Durable >= w.sequence {
			w.done.Complete(task.Done{}, j.failure)
			continue
		}
		left = append(left, w)
	}
	clear(j.syncer.waiters[len(left):])
	j.syncer.waiters = left
}

// SyncDir syncs a directory. It returns ErrSync if the sync failed, or env.ErrTooManyFiles or
// env.ErrNotExist if it could not be started.
func SyncDir(t *task.Task, disk env.Disk, dir string) error {
	_, err := disk.SyncDir(dir).Take(t)
	if err == nil || errors.Is(err, env.ErrTooManyFiles) || errors.Is(err, env.ErrNotExist) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrSync, err)
}
