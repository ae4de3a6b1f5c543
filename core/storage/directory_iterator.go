package storage

import (
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

// buggifyYieldDelay is how long the simulator lets other things happen between two logs.
const buggifyYieldDelay = 3 * time.Millisecond

// logIterator is one going through a directory's logs.
type logIterator struct {
	d       *Directory
	t       *task.Task // nil: all at once, nobody waits for anything yet
	last    LogNumber  // the newest log there was at the beginning: later ones are left out
	current LogNumber  // the one that was visited last
	logs    int        // in this share
	batches int

	visits int // in all
}

func (d *Directory) iterateLogs(t *task.Task) *logIterator {
	return &logIterator{d: d, t: t, last: d.lastLogNumber}
}

// next returns the next log, or nil at the end. It may wait before.
func (w *logIterator) next() *Log {
	if w.logs == w.d.knobs.logsPerStep || w.batches > w.d.knobs.batchesPerStep {
		w.yield()
	}
	if w.t != nil && w.d.env.Probe.Chance(env.BuggifyYieldInLogScan) {
		w.yield()
		w.t.Sleep(w.d.env.Loop.Now().Add(buggifyYieldDelay))
	}
	keys := w.d.logs.Keys()
	i, _ := slices.BinarySearch(keys, w.current+1)
	if i == len(keys) || keys[i] > w.last {
		w.current = w.last
		return nil
	}
	w.current = keys[i]
	w.logs++
	w.visits++
	return w.d.logs.At(w.current)
}

// yield ends the share.
func (w *logIterator) yield() {
	if w.d.onYield != nil {
		w.d.onYield(w)
	}
	w.logs, w.batches = 0, 0
	if w.t != nil {
		w.t.Yield()
	}
}

// forEachLog visits every log.
func (d *Directory) forEachLog(t *task.Task, visit func(l *Log)) {
	w := d.iterateLogs(t)
	for l := w.next(); l != nil; l = w.next() {
		visit(l)
	}
}
