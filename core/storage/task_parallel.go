package storage

import (
	"errors"

	"barnabas/core/task"
)

// forEachParallel calls a function for each item with bounded concurrency, and stops at the first
// failure. If several calls fail, a sync error takes precedence, because the other errors can be
// retried.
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

// parallelRun is the state shared by the tasks of one forEachParallel call.
type parallelRun[T any] struct {
	remaining []T // items not yet started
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
