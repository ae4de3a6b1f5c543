package storage

import (
	"errors"

	"barnabas/core/internal/ioclass"
	"barnabas/core/task"
)

// concurrentScans bounds the memory of passes that hold a large buffer or an index for each log.
const concurrentScans = 4

// forEachParallel calls a function for each item with bounded concurrency, and stops at the first
// failure. If several calls fail, it returns the most severe error. The calls have the I/O class
// of t.
func forEachParallel[T any](t *task.Task, name string, limit int, all []T, do func(t *task.Task, x T) error) error {
	r := &parallelRun[T]{remaining: all, do: do, running: min(limit, len(all)), done: *task.NewSignal(t.Loop())}
	help := r.work
	for range r.running {
		ioclass.Go(t.Loop(), ioclass.Of(t.Loop()), name, help)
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
		if err := r.do(t, x); severity(err) > severity(r.err) {
			r.err = err
		}
	}
	if r.running--; r.running == 0 {
		r.done.Raise()
	}
}

// severity orders errors, so that one that is ignored or retried cannot hide a failing disk.
func severity(err error) int {
	switch {
	case errors.Is(err, errSync):
		return 3
	case isDiskFailure(err):
		return 2
	case err != nil:
		return 1
	}
	return 0
}
