package storage

import (
	"time"

	"barnabas/core/mutant"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// largeAppendSyncInterval is how long large appends stay unsynced, unless earlier syncs take
// longer (rule J6).
const largeAppendSyncInterval = time.Second

// scheduleSync queues the log for the next sync of large appends.
func (w *largeAppendWriter) scheduleSync(l *Log) {
	if l.large.syncQueued {
		return
	}
	if len(w.syncQueue) == 0 {
		w.syncDue = l.directory.env.Loop.Now().Add(largeAppendSyncInterval)
	}
	l.large.syncQueued = true
	w.syncQueue = append(w.syncQueue, l)
	w.wakeSyncer.Raise()
}

// runLargeAppendSyncer periodically syncs the large appends that were acknowledged from the page
// cache, until the directory fails or closes. A clean shutdown syncs the rest.
func (d *Directory) runLargeAppendSyncer(t *task.Task) {
	for !d.stopping && d.journal.Failure() == nil {
		if len(d.large.syncQueue) == 0 {
			d.large.wakeSyncer.Wait(t, task.Never)
			continue
		}
		next := d.large.syncDue
		for d.env.Loop.Now() < next && !d.stopping && d.cachePolicy.mode != drainCache {
			d.large.wakeSyncer.Wait(t, next)
		}
		if d.stopping {
			break
		}
		logs := d.large.syncQueue
		d.large.syncQueue = nil
		for _, l := range logs {
			l.large.syncQueued = false
		}
		err := d.measureSync(t, func(t *task.Task) error {
			return forEachParallel(t, "sync large appends", maxConcurrentSyncs, logs, func(t *task.Task, l *Log) error {
				return l.large.sync(t)
			})
		})
		switch {
		case err == nil:
		case d.handleShortage(err):
			d.cachePolicy.mode = useCache // so that the retry waits for the interval
			d.large.syncDue = d.env.Loop.Now().Add(largeAppendSyncInterval)
			for _, l := range logs {
				d.large.scheduleSync(l)
			}
		default:
			d.journal.Fail(err)
		}
	}
	d.tasks.done()
}

// sync syncs the log's files and journals a Synced entry.
func (la *largeAppender) sync(t *task.Task) error {
	l := la.log
	d, syncedEnd := l.directory, l.offsets.SyncedEnd()
	if mutant.On(mutant.SyncedBeforeSync) && !l.isDropped() {
		claimSynced(l)
	}
	if err := l.syncer.syncOrRecreate(t); err != nil || l.isDropped() || d.journal.Failure() != nil {
		return err
	}
	if l.offsets.SyncedEnd() > syncedEnd {
		la.journalSynced()
		d.env.Probe.Hit(simhook.ProbeLargeAppendsSynced)
	}
	return nil
}

// syncLargeAppendsAtClose makes the large appends that are only in the page cache durable, after
// the last checkpoint has failed. It seals no segment, because index files need free space. The
// next recovery verifies these batches.
func (d *Directory) syncLargeAppendsAtClose(t *task.Task) error {
	var logs []*Log
	d.forEachLog(t, func(l *Log) {
		if l.large.lastUnsynced() != nil {
			logs = append(logs, l)
		}
	})
	if len(logs) > 0 && d.files.failure != nil { // a failed sync may have dropped their pages
		return d.files.failure
	}
	return d.files.retryWithEviction(t, func(t *task.Task) error {
		return forEachParallel(t, "sync large appends", maxConcurrentSyncs, logs, func(t *task.Task, l *Log) error {
			for _, s := range l.segments {
				if !s.unsynced {
					continue
				}
				if err := l.syncer.syncSegment(t, s, false); err != nil {
					return err
				}
			}
			return l.dir.syncNewFileNames(t)
		})
	})
}
