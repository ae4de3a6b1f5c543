package replica

import (
	"slices"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
)

// Wait is one request that waits for an offset to be reached: a produce for an end, a deletion for a start. It may wait
// again when it is over.
type Wait struct {
	offset record.Offset
	done   func(error)
	active bool
}

// NewWait returns a wait that calls done when it ends, each time.
func NewWait(done func(error)) *Wait { return &Wait{done: done} }

// Cancel forgets the wait: done is not called any more. Giving up a nil wait, or one that is over, does nothing. What was
// given up must not wait again: it may still be in a queue.
func (w *Wait) Cancel() {
	if w != nil {
		w.active = false
	}
}

// waitQueue are waits in ascending order of their offsets, so that an advance pops a prefix.
type waitQueue struct {
	waits []*Wait
	head  int // rows before are gone
}

// add adds a wait. Offsets mostly come in order; that of a duplicate may belong further ahead.
func (q *waitQueue) add(w *Wait, offset record.Offset) {
	w.offset, w.active = offset, true
	if q.head == len(q.waits) || q.head >= 64 && 2*q.head > len(q.waits) {
		n := copy(q.waits, q.waits[q.head:])
		clear(q.waits[n:])
		q.waits, q.head = q.waits[:n], 0
	}
	q.waits = append(q.waits, w)
	for i := len(q.waits) - 1; i > q.head && q.waits[i-1].offset > offset; i-- {
		q.waits[i-1], q.waits[i] = q.waits[i], q.waits[i-1]
	}
}

// hasWaits says whether anything waits.
func (q *waitQueue) hasWaits() bool { return q.head < len(q.waits) }

// completeUpTo ends the waits for what is up to the offset, and says whether there were any.
func (q *waitQueue) completeUpTo(offset record.Offset) (ended bool) {
	for q.head < len(q.waits) && q.waits[q.head].offset <= offset {
		w := q.waits[q.head]
		q.waits[q.head] = nil
		q.head++
		w.finish(nil)
		ended = true
	}
	return ended
}

// failAll ends all waits with the error.
func (q *waitQueue) failAll(err error) {
	rows := q.waits[q.head:]
	*q = waitQueue{}
	for _, w := range rows {
		w.finish(err)
	}
}

func (w *Wait) finish(err error) {
	if w.active {
		w.active = false
		w.done(err)
	}
}

// Watcher is a parked fetch, on the lists of all partitions it asked for. It is a level: once notified it looks again at
// everything, and parks anew if it must.
type Watcher struct {
	Notify   func()
	Of       *WatcherGroup // nil: it is alone
	canceled bool
}

// WatcherGroup are given up together.
type WatcherGroup struct{ canceled bool }

// Cancel has none of them notified again.
func (w *WatcherGroup) Cancel() { w.canceled = true }

// Cancel has the watcher never notified again. Giving up a nil watcher does nothing.
func (w *Watcher) Cancel() {
	if w != nil {
		w.canceled = true
	}
}

func (w *Watcher) isCanceled() bool { return w.canceled || w.Of != nil && w.Of.canceled }

type watcherList struct {
	list    []*Watcher
	pruneAt int // at this length, those that are over are thrown out
}

// watchersMin is the length below which nobody cares.
const watchersMin = 16

// add puts a watcher on the list. Fetches that ended otherwise stay on the lists of quiet partitions until there are as
// many of them as of live ones, so that a list is never much longer than it must be, at amortised constant cost.
func (w *watcherList) add(x *Watcher) {
	if len(w.list) >= max(w.pruneAt, watchersMin) {
		w.list = slices.DeleteFunc(w.list, (*Watcher).isCanceled)
		w.pruneAt = 2 * len(w.list)
	}
	w.list = append(w.list, x)
}

// wakeWithProbe notifies everybody on the list for a reason that a campaign wants to see.
func (w *watcherList) wakeWithProbe(probe env.Probe, reason env.CoverageProbe) {
	if len(w.list) > 0 {
		probe.Sometimes(reason)
		w.wake()
	}
}

// wake notifies everybody on the list. Who parks again while being notified is on the new list, not on the one walked.
func (w *watcherList) wake() {
	if len(w.list) == 0 {
		return
	}
	list := w.list
	w.list = nil
	for _, x := range list {
		if !x.isCanceled() {
			x.Notify()
		}
	}
	if mutant.On(mutant.LostLongPollWakeup) {
		w.list = nil
	}
}

// Watch has the watcher notified once when consumers may see more, or leadership changed.
func (p *Partition) Watch(x *Watcher) { p.visibilityWatchers.add(x) }

// WatchAppends has the watcher notified once when the log grew (at the end of that step), or when Watch would.
func (p *Partition) WatchAppends(x *Watcher) {
	p.appendWatchers.add(x)
	p.visibilityWatchers.add(x)
}
