package storage

import (
	"errors"

	"barnabas/core/task"
)

// forEachParallel has the same done to each of them, at most so many at a time, until it fails for one. Where several fail at once, a failed
// sync is what counts: the others may be tried again.
func forEachParallel[T any](t *task.Task, name string, limit int, all []T, do func(t *task.Task, x T) error) error {
	r := &parallelRun[T]{remaining: all, do: do, running: min(limit, len(all)), done: *task.NewSignal(t.Loop())}
	help := r.work
	for range r.running {
		t.Loop().Go(name, help)
	}
	for r.running > 0 {
		r.done.Wait(t, task.Never)
	}
	return r.err
}

// parallelRun is the doing of the same to each of some things, by several tasks.
type parallelRun[T any] struct {
	remaining []T // not begun yet
	do        func(t *task.Task, x T) error
	running   int
	err       error
	done      task.Signal
}

func (r *parallelRun[T]) work(t *task.Task) {
	for len(r.remaining) > 0 && r.err == nil {
		x := r.remaining[0]
		r.remaining = r.remaining[1:]
		if err := r.do(t, x); err != nil && (r.err == nil || errors.Is(err, errSync)) {
			r.err = err
		}
	}
	if r.running--; r.running == 0 {
		r.done.Raise()
	}
}
