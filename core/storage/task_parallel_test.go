package storage

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// An error that the caller ignores or retries must not hide that of a failing disk, whichever comes
// first. A failed sync outranks both, whatever its cause, because data may be lost (rule S15).
func TestForEachParallelReturnsTheMostSevereError(t *testing.T) {
	ascending := [][]error{
		{nil},
		{errStale, env.ErrNoSpace, env.ErrTooManyFiles, env.ErrNotExist},
		{fmt.Errorf("an index: %w", env.ErrIO), env.ErrReadOnly},
		{fmt.Errorf("%w: %w", errSync, env.ErrIO), fmt.Errorf("%w: %w", errSync, env.ErrNoSpace)},
	}
	r := newHarness(45, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	check := func(want error, inOrder ...error) {
		r.runTask(func(t2 *task.Task) {
			got := forEachParallel(t2, "fail", 2, []int{0, 1}, func(t2 *task.Task, i int) error {
				t2.Sleep(d.env.Loop.Now().Add(time.Duration(i+1) * time.Millisecond))
				return inOrder[i]
			})
			if !errors.Is(got, want) {
				t.Errorf("errors %q: got %v, want %v", inOrder, got, want)
			}
		})
	}
	var milder []error
	for _, errs := range ascending {
		for _, severe := range errs {
			for _, mild := range milder {
				check(severe, mild, severe)
				check(severe, severe, mild)
			}
		}
		milder = append(milder, errs...)
	}
}
