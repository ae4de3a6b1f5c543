package env

import "barnabas/core/task"

// Workers is computing that takes long, apart from the loop: opening compressed records, compressing them anew. It is pure,
// as Inspect is: it reads and writes what it was given, and nothing else.
//
// A few places bound how much of it goes on at once, and so the memory it takes. What is needed for it (a decompressor) is
// kept by place: a place belongs to one user at a time. A decompressor takes up to 8 MiB, too much for each connection to have one, and
// core has no locks for a pool of its own.
type Workers interface {
	// Places returns how many places there are.
	Places() int
	// Enter waits for a place and returns its number, counted from 0, which is the caller's until Leave. It is for what
	// runs before the loop; the loop itself never calls it.
	Enter() int
	Leave(place int)
	// Do has f called at a place, apart from the loop, and completes when it has returned. Until then f owns what it was
	// given.
	Do(f func(place int)) *task.Pending[task.Done]
}

// InlineWorkers is Work of one place in a world of one thread: it is done before Do returns.
type InlineWorkers struct{ Loop *task.Loop }

// Places returns 1.
func (InlineWorkers) Places() int { return 1 }

// Enter returns the one place.
func (InlineWorkers) Enter() int { return 0 }

// Leave does nothing.
func (InlineWorkers) Leave(int) {}

// Do calls f.
func (w InlineWorkers) Do(f func(place int)) *task.Pending[task.Done] {
	f(0)
	return task.Completed(w.Loop, task.Done{}, nil)
}
