package storage

import (
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/task"
)

// proveInterval is how long large appends stay unsynced, but for how long the syncs before take (rule J6).
const proveInterval = time.Second

// proveSoon has the log's files synced soon.
func (d *Directory) proveSoon(l *Log) {
	if l.proves {
		return
	}
	l.proves = true
	d.toProve = append(d.toProve, l)
	d.proveDue.Raise()
}

// proveAppends makes large appends durable behind their acknowledgements, until the directory fails or closes: a clean stop syncs everything.
func (d *Directory) proveAppends(t *task.Task) {
	for !d.stopping && d.journal.Failure() == nil {
		if len(d.toProve) == 0 {
			d.proveDue.Wait(t, task.Never)
			continue
		}
		for next := d.env.Loop.Now().Add(proveInterval); d.env.Loop.Now() < next && !d.stopping; {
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
		err := together(t, "sync large appends", syncsMax, logs, func(t *task.Task, l *Log) error { return l.prove(t) })
		switch {
		case err == nil:
		case d.retry(err):
			for _, l := range logs {
				d.proveSoon(l)
			}
		default:
			d.journal.Fail(err)
		}
	}
	d.stopped()
}

// prove syncs the log's files, and has the journal say so. Errors: the disk's.
func (l *Log) prove(t *task.Task) error {
	d, saved := l.directory, l.saved
	if mutant.On(mutant.SyncedBeforeSync) && d.logs.At(l.Number) == l {
		l.save(l.filled, append([]byte(nil), l.block...))
		l.tellSynced()
	}
	if err := l.syncOrSurvive(t); err != nil || d.logs.At(l.Number) != l || d.journal.Failure() != nil {
		return err
	}
	if l.saved > saved {
		l.tellSynced()
		d.env.Probe.Sometimes(env.MarkAppendsProved)
	}
	return nil
}
