package journal

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/task"
)

// Under durability=replicated a commit is stable when its write returned, and "known durable" advances only by explicit
// syncs (rule J6): at once for commits that must be durable before they count, otherwise once in a while, by time and
// by bytes. Commits go through the system's cache; segments are made, numbered and read past it, and the disk keeps both
// ways alike.

// syncer schedules those syncs.
//
// Invariant: while dirty is not empty, a sync is running or the timer is set.
type syncer struct {
	dirty          []*segment // written and not yet synced
	running        bool
	timer          *task.Timer
	unsyncedBytes  int    // written since the last sync began
	thresholdBytes int    // env.LimitUnsyncedJournal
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
			j.sync()
		})
	}
}

// sync makes everything written so far durable. While one is under way it does nothing: its end looks again.
func (j *Journal) sync() {
	if j.syncer.running || len(j.syncer.dirty) == 0 || j.failure != nil {
		return
	}
	j.syncer.running, j.syncer.unsyncedBytes = true, 0
	covers := j.marks.Written
	files := j.syncer.dirty
	j.syncer.dirty = nil
	left := len(files)
	for _, s := range files {
		s.file.Sync().Then(func(_ task.Done, err error) {
			if err != nil {
				// A failed sync proves that bytes may be lost; another one would prove nothing.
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

// durableWaiter is somebody who waits until a commit is durable.
type durableWaiter struct {
	sequence uint64
	done     *task.Pending[task.Done]
}

// AwaitDurable completes when all commits up to the sequence are durable, under either setting, or with why they never
// will be.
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

// SyncDir makes the names in a folder durable. Errors: ErrSync; env.ErrTooManyFiles and env.ErrNotExist, for then none was begun.
func SyncDir(t *task.Task, disk env.Disk, dir string) error {
	_, err := disk.SyncDir(dir).Take(t)
	if err == nil || errors.Is(err, env.ErrTooManyFiles) || errors.Is(err, env.ErrNotExist) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrSync, err)
}
