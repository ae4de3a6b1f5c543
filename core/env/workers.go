package env

import "barnabas/core/task"

// Workers runs CPU-heavy work off the loop, such as decompressing and recompressing records. Like
// Inspect, the work must be pure: it touches only its own arguments.
//
// A fixed number of slots (places) bounds concurrency and memory. Each slot has one user at a time,
// so resources such as a decompressor are kept per slot. A decompressor needs up to 8 MiB, which is
// too much per connection, and core has no locks with which to pool them itself.
type Workers interface {
	// Slots returns the number of slots.
	Slots() int
	// Enter blocks for a free slot and returns its index. The caller owns it until Leave. It must
	// not be called on the loop.
	Enter() int
	Leave(place int)
	// Do runs f in a slot, off the loop, and completes when f has returned. Until then f owns the
	// data it uses.
	Do(f func(place int)) *task.Pending[task.Done]
}

// InlineWorkers is a single-threaded Workers with one slot. Do runs its function before it returns.
type InlineWorkers struct{ Loop *task.Loop }

// Slots returns 1.
func (InlineWorkers) Slots() int { return 1 }

// Enter returns the only slot.
func (InlineWorkers) Enter() int { return 0 }

// Leave does nothing.
func (InlineWorkers) Leave(int) {}

// Do calls f.
func (w InlineWorkers) Do(f func(place int)) *task.Pending[task.Done] {
	f(0)
	return task.Completed(w.Loop, task.Done{}, nil)
}
