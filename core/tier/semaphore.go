package tier

import (
	"barnabas/core/ordered"
	"barnabas/core/task"
)

// semaphore is a weighted semaphore for tasks. Waiters are served in FIFO order.
type semaphore struct {
	free    int
	waiters ordered.Queue[semaphoreWaiter]
}

type semaphoreWaiter struct {
	weight   int
	acquired *task.Pending[task.Done]
}

// acquire waits until the weight is free. Requires: it does not exceed the capacity.
func (s *semaphore) acquire(t *task.Task, weight int) {
	if s.waiters.Len() == 0 && weight <= s.free {
		s.free -= weight
		return
	}
	acquired := task.NewPending[task.Done](t.Loop())
	s.waiters.Push(semaphoreWaiter{weight, acquired})
	_, _ = acquired.Wait(t)
}

func (s *semaphore) release(weight int) {
	for s.free += weight; s.waiters.Len() > 0 && s.waiters.First().weight <= s.free; {
		w := s.waiters.Pop()
		s.free -= w.weight
		w.acquired.Complete(task.Done{}, nil)
	}
}
