package host

import (
	"runtime"

	"barnabas/core/task"
)

// workerPool implements env.Workers with goroutines, one slot per processor.
type workerPool struct {
	host  *Host
	slots chan int
}

func newWorkerPool(h *Host) *workerPool {
	n := min(runtime.GOMAXPROCS(0), runtime.NumCPU())
	w := &workerPool{h, make(chan int, n)}
	for i := range n {
		w.slots <- i
	}
	return w
}

func (w *workerPool) Slots() int      { return cap(w.slots) }
func (w *workerPool) Enter() int      { return <-w.slots }
func (w *workerPool) Leave(place int) { w.slots <- place }

// Do runs f on a new goroutine. Shutdown waits for f if it has started, and drops its completion.
func (w *workerPool) Do(f func(place int)) *task.Pending[task.Done] {
	done := task.NewPending[task.Done](w.host.loop)
	go func() {
		place := w.Enter()
		w.host.jobs.RLock()
		if !w.host.jobsEnded {
			f(place)
		}
		w.host.jobs.RUnlock()
		w.Leave(place)
		w.host.Post(Call(func() { done.Complete(task.Done{}, nil) }), true)
	}()
	return done
}
