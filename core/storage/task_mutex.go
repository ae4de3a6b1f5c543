package storage

import "barnabas/core/task"

// taskMutex is a mutex for tasks on the event loop. Waiters are woken in FIFO order.
type taskMutex struct {
	locked  bool
	waiters []*task.Signal
}

// lock blocks the task until it holds the mutex.
func (q *taskMutex) lock(t *task.Task) {
	for q.locked {
		signal := task.NewSignal(t.Loop())
		q.waiters = append(q.waiters, signal)
		signal.Wait(t, task.Never)
	}
	q.locked = true
}

// unlock releases the mutex and wakes the first waiter.
func (q *taskMutex) unlock() {
	q.locked = false
	if len(q.waiters) > 0 { // a woken task that finds the mutex taken again goes to the back of the queue
		q.waiters[0].Raise()
		q.waiters = q.waiters[1:]
	}
}
