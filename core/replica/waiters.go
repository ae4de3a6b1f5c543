package replica

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
)

// Wait is a request that waits for an offset: a produce for an end offset, or a DeleteRecords for a
// start offset. It can be reused after it completes.
type Wait struct {
	offset record.Offset
	done   func(error)
	active bool
}

// NewWait returns a wait that calls done each time it completes.
func NewWait(done func(error)) *Wait { return &Wait{done: done} }

// Cancel prevents done from being called. It does nothing for a nil or completed wait. A canceled
// wait must not be reused, because it may still be queued.
func (w *Wait) Cancel() {
	if w != nil {
		w.active = false
	}
}

// waitQueue holds waits in ascending order of offset, so that an advance pops a prefix.
type waitQueue struct {
	waits []*Wait
	head  int // index of the first queued wait
}

// add inserts a wait. Offsets mostly arrive in order, but a duplicate batch may belong earlier.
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

// hasWaits reports whether the queue is nonempty.
func (q *waitQueue) hasWaits() bool { return q.head < len(q.waits) }

// completeUpTo completes the waits up to the offset, and reports whether there were any.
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

// failAll completes all waits with the error.
func (q *waitQueue) failAll(err error) {
	if err == nil && q.hasWaits() {
		assert.Failf("the wait for offset %d must not succeed before the offset is reached", q.waits[q.head].offset)
	}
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

// Watcher is a delayed fetch, registered with one or all of its partitions. It is level-triggered:
// when notified, the fetch reevaluates those partitions and registers again if necessary.
type Watcher struct {
	Notify   func()
	Of       *WatcherGroup // nil if it belongs to no group
	canceled bool
	notified bool // since it was last registered
}

// WatcherGroup cancels several watchers at once.
type WatcherGroup struct{ canceled bool }

// Cancel stops notifications for all watchers of the group.
func (w *WatcherGroup) Cancel() { w.canceled = true }

// Cancel stops notifications for the watcher. It does nothing for a nil watcher. Idle partitions
// keep the watcher on their lists, so it must let go of its request.
func (w *Watcher) Cancel() {
	if w != nil {
		w.canceled, w.Notify = true, nil
	}
}

func (w *Watcher) isCanceled() bool { return w.canceled || w.Of != nil && w.Of.canceled }

// isObsolete reports whether the watcher needs no notification. One that an append has notified is
// still on the partition's other list, where it would stay for as long as the high watermark stalls.
func (w *Watcher) isObsolete() bool { return w.notified || w.isCanceled() }

type watcherList struct {
	list    []*Watcher
	pruneAt int // length at which obsolete watchers are removed
}

// watchersMin is the length below which a list is not pruned.
const watchersMin = 16

// add registers a watcher. Obsolete watchers stay on the lists of idle partitions until the list
// has doubled, which bounds its length at amortized constant cost.
func (w *watcherList) add(x *Watcher) {
	if len(w.list) >= max(w.pruneAt, watchersMin) {
		w.list = slices.DeleteFunc(w.list, (*Watcher).isObsolete)
		w.pruneAt = 2 * len(w.list)
	}
	x.notified = false
	w.list = append(w.list, x)
}

// wakeWithProbe is wake, and also hits a coverage probe if the list is nonempty.
func (w *watcherList) wakeWithProbe(probe env.Probe, reason simhook.Probe) {
	if len(w.list) > 0 {
		probe.Hit(reason)
		w.wake()
	}
}

// wake notifies all watchers. A watcher that registers again during its notification joins a new
// list.
func (w *watcherList) wake() {
	if len(w.list) == 0 {
		return
	}
	list := w.list
	w.list = nil
	for _, x := range list {
		if !x.isCanceled() {
			x.notified = true
			x.Notify()
		}
	}
	if mutant.On(mutant.LostLongPollWakeup) {
		w.list = nil
	}
}

// Watch notifies the watcher once, when the range visible to consumers or the leader changes.
func (p *Partition) Watch(x *Watcher) { p.visibilityWatchers.add(x) }

// WatchAppends notifies the watcher when the range visible to consumers or the leader changes, and
// at the end of a step that appended to the log.
func (p *Partition) WatchAppends(x *Watcher) {
	p.appendWatchers.add(x)
	p.visibilityWatchers.add(x)
}

// WakeWatchers notifies the watchers although the log has not changed, because a read from the
// object store may now succeed.
func (p *Partition) WakeWatchers() { p.visibilityWatchers.wake() }
