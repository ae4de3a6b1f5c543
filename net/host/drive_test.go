package host_test

import (
	"errors"
	"slices"
	"sync"
	"testing"

	"barnabas/net/host"
)

// Whichever goroutines run the steps, they never overlap and no input is left behind.
func TestDriversShareTheLoop(t *testing.T) {
	const drivers, inputs = 8, 2000
	h := host.New(host.Options{})
	runHost(t, h)
	done, total, inStep := make(chan struct{}), 0, false
	var next [drivers]int
	var group sync.WaitGroup
	for d := range drivers {
		group.Go(func() {
			for i := range inputs {
				h.Queue(host.Call(func() {
					if inStep || next[d] != i {
						t.Errorf("driver %d: got input %d, want %d; another step is running: %v", d, i, next[d], inStep)
					}
					inStep = true
					next[d]++
					h.Defer(func() {
						h.Queue(host.Call(func() {
							if total++; total == drivers*inputs {
								close(done)
							}
						}), true)
					})
					inStep = false
				}), false)
				h.Drive(nil)
			}
		})
	}
	group.Wait()
	await(t, "all inputs", done)
}

// A deferred function does not hold the loop, and Drive runs the step on its caller.
func TestStepsRunBesideDeferredFunctions(t *testing.T) {
	h := host.New(host.Options{})
	runHost(t, h)
	deferring, release := make(chan struct{}), make(chan struct{})
	defer close(release)
	h.Post(host.Call(func() {
		h.Defer(func() {
			close(deferring)
			<-release
		})
	}), false)
	await(t, "the deferred function", deferring) // which now occupies Run's goroutine
	var got []string
	h.Queue(host.Call(func() {
		got = append(got, "step")
		h.Defer(func() { got = append(got, "deferred") })
	}), false)
	h.Drive(func() { got = append(got, "after step") })
	if want := []string{"step", "after step", "deferred"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Work that outlasts one call of Drive continues on Run's goroutine.
func TestDriveHandsOverLongWork(t *testing.T) {
	h := host.New(host.Options{})
	runHost(t, h)
	started, done := make(chan struct{}), make(chan struct{})
	h.Post(host.Call(func() { close(started) }), false)
	await(t, "the first step", started)
	for range 200 { // Run's goroutine is asleep in most rounds
		left := 10
		var again host.Call
		again = func() {
			if left--; left > 0 {
				h.Queue(again, false)
			} else {
				go func() { done <- struct{}{} }()
			}
		}
		h.Queue(again, false)
		h.Drive(nil)
		await(t, "the last step", done)
	}
}

// A loop that ends during a pause runs no further step, as a process that is killed while stopped.
func TestNoStepFollowsAFailureDuringAPause(t *testing.T) {
	h := host.New(host.Options{})
	h.BeforeStep(func() { h.Fail(errors.New("killed")) })
	h.Post(host.Call(func() { t.Error("a step ran") }), false)
	if err := h.Run(nil); err == nil {
		t.Error("Run returned no error")
	}
}
