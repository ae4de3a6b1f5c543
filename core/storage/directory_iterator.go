package storage

import (
	"slices"
	"time"

	"barnabas/core/simhook"
	"barnabas/core/task"
)

// buggifyYieldDelay is how long the simulator may pause an iteration between two logs.
const buggifyYieldDelay = 3 * time.Millisecond

// logIterator visits a directory's logs in the order of their numbers, and yields to the event loop
// at intervals (rule T2).
type logIterator struct {
	d *Directory
	t *task.Task // nil during recovery, which never yields

	only       []LogNumber // if isFiltered, the logs that are left to visit, ascending
	isFiltered bool

	last    LogNumber // the newest log when the iteration began; later ones are skipped
	current LogNumber // the log that was visited last
	logs    int       // visited since the last yield
	batches int

	visits int // in total
}

func (d *Directory) iterateLogs(t *task.Task) *logIterator {
	return &logIterator{d: d, t: t, last: d.lastLogNumber}
}

// next returns the next log, or nil at the end. It may yield first.
func (w *logIterator) next() *Log {
	if w.logs == w.d.knobs.logsPerStep || w.batches > w.d.knobs.batchesPerStep {
		w.yield()
	}
	if w.t != nil && w.d.env.Probe.Chance(simhook.BuggifyYieldInLogScan) {
		w.yield()
		w.t.Sleep(w.d.env.Loop.Now().Add(buggifyYieldDelay))
	}
	keys := w.d.logs.Keys()
	if w.isFiltered {
		for len(w.only) > 0 && (w.only[0] <= w.current || w.d.logs.At(w.only[0]) == nil) {
			w.only = w.only[1:]
		}
		keys = w.only[:min(len(w.only), 1)]
	}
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

// yield lets the event loop run other work.
func (w *logIterator) yield() {
	if w.d.onYield != nil {
		w.d.onYield(w)
	}
	w.logs, w.batches = 0, 0
	if w.t != nil {
		w.t.Yield()
	}
}

// forEachLog calls visit for every log. It may yield between two calls.
func (d *Directory) forEachLog(t *task.Task, visit func(l *Log)) {
	w := d.iterateLogs(t)
	for l := w.next(); l != nil; l = w.next() {
		visit(l)
	}
}
