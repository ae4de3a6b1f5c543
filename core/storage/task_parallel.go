package storage

import (
	"errors"

	"barnabas/core/task"
)

// together has the same done to each of them, at most so many at a time, until it fails for one. Where several fail at once, a failed
// sync is what counts: the others may be tried again.
func together[T any](t *task.Task, name string, most int, all []T, do func(t *task.Task, x T) error) error {
	r := &round[T]{left: all, do: do, running: min(most, len(all)), done: *task.NewSignal(t.Loop())}
	help := r.help
	for range r.running {
		t.Loop().Go(name, help)
	}
	for r.running > 0 {
		r.done.Wait(t, task.Never)
	}
	return r.failed
}

// round is the doing of the same to each of some things, by several tasks.
type round[T any] struct {
	left    []T // not begun yet
	do      func(t *task.Task, x T) error
	running int
	failed  error
	done    task.Signal
}

func (r *round[T]) help(t *task.Task) {
	for len(r.left) > 0 && r.failed == nil {
		x := r.left[0]
		r.left = r.left[1:]
		if err := r.do(t, x); err != nil && (r.failed == nil || errors.Is(err, errSync)) {
			r.failed = err
		}
	}
	if r.running--; r.running == 0 {
		r.done.Raise()
	}
}
