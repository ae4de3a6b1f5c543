package storage

import "barnabas/core/task"

// taskMutex has tasks do something one after the other, in the order in which they came.
type taskMutex struct {
	locked  bool
	waiters []*task.Signal
}

// lock waits until it is the caller's turn.
func (q *taskMutex) lock(t *task.Task) {
	for q.locked {
		signal := task.NewSignal(t.Loop())
		q.waiters = append(q.waiters, signal)
		signal.Wait(t, task.Never)
	}
	q.locked = true
}

// unlock lets the next one take its turn.
func (q *taskMutex) unlock() {
	q.locked = false
	if len(q.waiters) > 0 { // who is woken and finds it taken again waits behind the others
		q.waiters[0].Raise()
		q.waiters = q.waiters[1:]
	}
}
