package kernel

import (
	"time"

	"barnabas/core/task"
)

// Work returns the env.Work of the node's current process. A job runs only when it completes, after
// a random delay, which exposes callers that release its input too early.
func (n *Node) Work() Work { return Work{n} }

// Work implements env.Work with a single worker.
type Work struct{ node *Node }

// Slots returns 1.
func (Work) Slots() int { return 1 }

// Enter returns the index of the only worker.
func (Work) Enter() int { return 0 }

// Leave does nothing.
func (Work) Leave(int) {}

// maxWorkDuration bounds the simulated duration of a job.
const maxWorkDuration = 5 * time.Millisecond

// Do calls f after a random delay.
func (w Work) Do(f func(place int)) *task.Pending[task.Done] {
	n := w.node
	took := time.Duration(n.Kernel.Random.Below(uint64(maxWorkDuration), streamWork, n.Key, uint64(n.Kernel.now)))
	done := task.NewPending[task.Done](n.loop)
	n.Deliver(n.Kernel.now.Add(took), KindWork, true, 0, workCompletion{f, done})
	return done
}

type workCompletion struct {
	f    func(place int)
	done *task.Pending[task.Done]
}

func (w workCompletion) Happen() {
	w.f(0)
	w.done.Complete(task.Done{}, nil)
}
