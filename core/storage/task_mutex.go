package storage

import "barnabas/core/task"

// turns has tasks do something one after the other, in the order in which they came.
type turns struct {
	taken   bool
	waiting []*task.Signal
}

// take waits until it is the caller's turn.
func (q *turns) take(t *task.Task) {
	for q.taken {
		mine := task.NewSignal(t.Loop())
		q.waiting = append(q.waiting, mine)
		mine.Wait(t, task.Never)
	}
	q.taken = true
}

// leave lets the next one take its turn.
func (q *turns) leave() {
	q.taken = false
	if len(q.waiting) > 0 { // who is woken and finds it taken again waits behind the others
		q.waiting[0].Raise()
		q.waiting = q.waiting[1:]
	}
}
