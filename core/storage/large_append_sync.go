package storage

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/task"
)

// largeAppendSyncInterval is how long large appends stay unsynced, but for how long the syncs before take (rule J6).
const largeAppendSyncInterval = time.Second

// scheduleSync has the log's files synced soon.
func (d *Directory) scheduleSync(l *Log) {
	if l.proves {
		return
	}
	l.proves = true
	d.toProve = append(d.toProve, l)
	d.proveDue.Raise()
}

// runLargeAppendSyncer makes large appends durable behind their acknowledgements, until the directory fails or closes: a clean stop syncs everything.
func (d *Directory) runLargeAppendSyncer(t *task.Task) {
	for !d.stopping && d.journal.Failure() == nil {
		if len(d.toProve) == 0 {
			d.proveDue.Wait(t, task.Never)
			continue
		}
		for next := d.env.Loop.Now().Add(largeAppendSyncInterval); d.env.Loop.Now() < next && !d.stopping; {
			d.proveDue.Wait(t, next)
		}
		if d.stopping {
			break
		}
		logs := d.toProve
		d.toProve = nil
		for _, l := range logs {
			l.proves = false
		}
		err := forEachParallel(t, "sync large appends", maxConcurrentSyncs, logs, func(t *task.Task, l *Log) error { return l.syncLargeAppends(t) })
		switch {
		case err == nil:
		case d.handleShortage(err):
			for _, l := range logs {
				d.scheduleSync(l)
			}
		default:
			d.journal.Fail(err)
		}
	}
	d.stopped()
}

// syncLargeAppends syncs the log's files, and has the journal say so. Errors: the disk's.
func (l *Log) syncLargeAppends(t *task.Task) error {
	d, saved := l.directory, l.saved
	if mutant.On(mutant.SyncedBeforeSync) && d.logs.At(l.Number) == l {
		l.advanceSyncedEnd(l.filled, append([]byte(nil), l.block...))
		l.journalSynced()
	}
	if err := l.syncOrRecreate(t); err != nil || d.logs.At(l.Number) != l || d.journal.Failure() != nil {
		return err
	}
	if l.saved > saved {
		l.journalSynced()
		d.env.Probe.Sometimes(env.MarkAppendsProved)
	}
	return nil
}
