package host_test

import (
	"errors"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/task"
	"barnabas/net/host"
)

// testTimeout bounds waits for expected events. Only failing tests reach it.
const testTimeout = 20 * time.Second

// runHost runs the host until the test ends. end stops it and returns the result of Run.
func runHost(t *testing.T, h *host.Host) (end func() error) {
	t.Helper()
	stop, ended := make(chan struct{}), make(chan error, 1)
	go func() { ended <- h.Run(stop) }()
	end = sync.OnceValue(func() error {
		close(stop)
		select {
		case err := <-ended:
			return err
		case <-time.After(testTimeout):
			t.Error("the host did not stop")
			return nil
		}
	})
	t.Cleanup(func() { _ = end() })
	return end
}

func await(t *testing.T, what string, c <-chan struct{}) {
	t.Helper()
	select {
	case <-c:
	case <-time.After(testTimeout):
		t.Fatalf("timed out waiting for %s", what)
	}
}

func TestInputsOfEveryGoroutineArriveInItsOrder(t *testing.T) {
	h := host.New(host.Options{})
	runHost(t, h)
	const posters, posts = 4, 5000
	next := make([]int, posters)
	left := posters * posts
	done := make(chan struct{})
	var group sync.WaitGroup
	for poster := range posters {
		group.Go(func() {
			for i := range posts {
				h.Post(host.Call(func() {
					if next[poster] != i {
						t.Errorf("input %d of poster %d came as number %d", i, poster, next[poster])
					}
					next[poster]++
					if left--; left == 0 {
						close(done)
					}
				}), false)
			}
		})
	}
	group.Wait()
	await(t, "all inputs", done)
}

func TestStepTakesTheWholeInboxCompletionsFirst(t *testing.T) {
	h := host.New(host.Options{})
	var happened []string
	note := func(word string) host.Call { return func() { happened = append(happened, word) } }
	h.AfterStep(func() { happened = append(happened, "flush") })
	done := make(chan struct{})
	h.Post(note("arrival 1"), false)
	h.Post(note("completion 1"), true)
	h.Post(host.Call(func() {
		h.Loop().Later(func() { happened = append(happened, "continuation") })
		h.Post(host.Call(func() { close(done) }), false)
	}), false)
	h.Post(note("completion 2"), true)
	h.Post(note("arrival 2"), false)
	end := runHost(t, h)
	await(t, "the next step", done)
	_ = end()
	want := []string{"completion 1", "completion 2", "arrival 1", "continuation", "arrival 2", "flush"}
	if len(happened) < len(want) || !slices.Equal(happened[:len(want)], want) {
		t.Errorf("happened: %q", happened)
	}
}

func TestTimersFireAndTheLoopSleepsUntilThen(t *testing.T) {
	h := host.New(host.Options{})
	steps, atFirst, atSecond := 0, 0, 0
	h.AfterStep(func() { steps++ })
	done := make(chan struct{})
	h.Post(host.Call(func() {
		now := h.Loop().Now()
		later := now.Add(40 * time.Millisecond)
		h.Loop().At(later, func() {
			atSecond = steps
			if h.Loop().Now() < later {
				t.Error("a timer fired early")
			}
			close(done)
		})
		h.Loop().At(now.Add(10*time.Millisecond), func() { atFirst = steps })
	}), false)
	end := runHost(t, h)
	await(t, "the timers", done)
	_ = end()
	if atFirst < 1 || atSecond-atFirst > 2 || atFirst > 3 {
		t.Errorf("%d steps before the first timer and %d between them: the loop does not sleep",
			atFirst, atSecond-atFirst)
	}
}

func TestWhatIsReadyBetweenStepsRunsWithoutAnInput(t *testing.T) {
	h := host.New(host.Options{})
	done := make(chan struct{})
	h.Loop().Go("start", func(t *task.Task) {
		for range 5 {
			t.Yield()
		}
		close(done)
	})
	runHost(t, h)
	await(t, "the task", done)
}

func TestStopWaitsForWhatIsRegistered(t *testing.T) {
	h := host.New(host.Options{})
	var order []string
	begun := make(chan func(), 2)
	for range 2 {
		h.AtStop(func(done func()) { begun <- done })
	}
	h.AtEnd(func() { order = append(order, "first made") })
	h.AtEnd(func() { order = append(order, "last made") })
	stop, ended := make(chan struct{}), make(chan error, 1)
	go func() { ended <- h.Run(stop) }()
	close(stop)
	one, two := <-begun, <-begun
	one()
	one()
	for range 3 {
		still := make(chan struct{})
		h.Post(host.Call(func() { close(still) }), false)
		await(t, "a step while stopping", still)
	}
	two()
	if err := <-ended; err != nil {
		t.Errorf("a clean stop returned %v", err)
	}
	if !slices.Equal(order, []string{"last made", "first made"}) {
		t.Errorf("components stopped in the order %q", order)
	}
	h.Post(host.Call(func() { t.Error("an input ran after the host stopped") }), false)
	if !h.Loop().Dead() {
		t.Error("the loop was not ended")
	}
}

func TestFailEndsTheHostWithTheFirstReason(t *testing.T) {
	var said []string
	h := host.New(host.Options{Log: event.Func(func(line string) { said = append(said, line) })})
	e := h.Env(nil, nil)
	reason := errors.New("the disk is gone")
	flushed := false
	h.Post(host.Call(func() {
		event.BrokerDiscovering.Logf(e.Log, "%s", "ready")
		e.Fail(reason)
		e.Fail(errors.New("and more"))
	}), false)
	h.AfterStep(func() { flushed = true })
	if err := h.Run(make(chan struct{})); !errors.Is(err, reason) {
		t.Errorf("Run returned %v", err)
	}
	if !slices.Equal(said, []string{"ready"}) || !flushed {
		t.Errorf("logged %q, flushed %v", said, flushed)
	}
}

func TestWallClockIsCurrentAndConstantInAStep(t *testing.T) {
	h := host.New(host.Options{})
	e := h.Env(nil, nil)
	done := make(chan struct{})
	h.Post(host.Call(func() {
		defer close(done)
		wall := e.Clock.Wall()
		if off := env.Timestamp(time.Now().UnixMilli()) - wall; off < 0 || off > 10_000 {
			t.Errorf("the wall clock is %d ms off", off)
		}
		for began := time.Now(); time.Since(began) < 3*time.Millisecond; {
			if e.Clock.Wall() != wall {
				t.Error("the wall clock moved within a step")
				return
			}
		}
	}), false)
	runHost(t, h)
	await(t, "the step", done)
}

func TestElapsedAdvancesWithinAStep(t *testing.T) {
	h := host.New(host.Options{})
	e := h.Env(nil, nil)
	done := make(chan struct{})
	h.Post(host.Call(func() {
		defer close(done)
		first, began := e.Elapsed(), time.Now() // in this order, so that the wait starts after first
		for time.Since(began) < time.Millisecond {
		}
		if last := e.Elapsed(); first < 0 || last-first < time.Millisecond || last > 10*time.Second {
			t.Errorf("%v, and a millisecond later %v", first, last)
		}
	}), false)
	runHost(t, h)
	await(t, "the step", done)
}

func TestEveryStartHasItsOwnSeedAndSecrets(t *testing.T) {
	one, two := host.New(host.Options{}).Env(nil, nil), host.New(host.Options{}).Env(nil, nil)
	if one.Random.Uint64(1) == two.Random.Uint64(1) {
		t.Error("two hosts have the same seed")
	}
	var a, b [16]byte
	one.Secrets.Fill(a[:])
	one.Secrets.Fill(b[:])
	if a == b || a == [16]byte{} {
		t.Error("secrets repeat")
	}
}

// BenchmarkPost measures one input at a time through an idle loop, with a wakeup in each direction.
func BenchmarkPost(b *testing.B) {
	h := host.New(host.Options{})
	stop, ended := make(chan struct{}), make(chan struct{})
	go func() { _ = h.Run(stop); close(ended) }()
	back := make(chan struct{}, 1)
	in := host.Call(func() { back <- struct{}{} })
	b.ReportAllocs()
	for b.Loop() {
		h.Post(in, false)
		<-back
	}
	close(stop)
	<-ended
}

// A job may read disk buffers, which an AtEnd hook unmaps.
func TestEndHooksWaitForRunningJobs(t *testing.T) {
	h := host.New(host.Options{})
	started, stopping := make(chan struct{}), make(chan struct{})
	var isRunning atomic.Bool
	h.AtStop(func(done func()) {
		close(stopping)
		done()
	})
	h.AtEnd(func() {
		if isRunning.Load() {
			t.Error("an end hook ran during a job")
		}
	})
	h.Post(host.Call(func() {
		h.Env(nil, nil).Work.Do(func(int) {
			isRunning.Store(true)
			close(started)
			<-stopping
			for range 100_000 {
				runtime.Gosched()
			}
			isRunning.Store(false)
		})
	}), false)
	end := runHost(t, h)
	await(t, "the job", started)
	if err := end(); err != nil {
		t.Error(err)
	}
}

func TestPanicHookRunsOnlyForTheStepThatPanics(t *testing.T) {
	h, calls := host.New(host.Options{}), 0
	h.AtPanic(func() { calls++ })
	h.Post(host.Call(func() { h.Post(host.Call(func() { panic("bug") }), false) }), false)
	defer func() {
		if cause := recover(); cause != "bug" || calls != 1 {
			t.Errorf("got the panic %v and %d calls, want bug and 1", cause, calls)
		}
	}()
	_ = h.Run(nil)
}
