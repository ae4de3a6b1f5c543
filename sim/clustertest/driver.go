package clustertest

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"barnabas/core/task"
	"barnabas/sim/kernel"
)

// driver is the only goroutine that runs the simulation. It sleeps in the test's virtual time until
// the next simulated event. Virtual time advances only when every goroutine is blocked, so the
// simulation and the test's code stay in step.
//
// The test's goroutines post their calls to the driver, which runs them one nanosecond later. By
// then, all calls of the same instant have been posted.
type driver struct {
	kernel     *kernel.Kernel
	afterRound func()
	startTime  time.Time

	// For the watchdog: how many times the simulation has run, and up to what time.
	rounds      atomic.Uint64
	virtualTime atomic.Int64

	mu    sync.Mutex
	posts []postedCall
	wake  chan struct{}
	quit  chan struct{} // closed to stop the driver
	done  chan struct{} // closed when the driver has stopped
}

// postedCall is a call from one of the test's goroutines into the simulation.
type postedCall struct {
	at     task.Instant
	node   *kernel.Node // if set, the call runs in a step of this node
	connID uint64       // 0 if node is nil
	do     func()
}

func newDriver(k *kernel.Kernel, afterRound func()) *driver {
	return &driver{
		kernel: k, afterRound: afterRound, startTime: time.Now(),
		wake: make(chan struct{}, 1), quit: make(chan struct{}), done: make(chan struct{}),
	}
}

func (d *driver) now() task.Instant { return task.Instant(time.Since(d.startTime)) }

// post schedules f without blocking. f runs between simulation steps if node is nil, and otherwise
// in a step of the node for that connection.
func (d *driver) post(node *kernel.Node, connID uint64, f func()) {
	d.mu.Lock()
	d.posts = append(d.posts, postedCall{d.now(), node, connID, f})
	d.mu.Unlock()
	signal(d.wake)
}

// do runs f between simulation steps and waits for it. It does nothing after the driver has
// stopped.
func (d *driver) do(f func()) {
	done := make(chan struct{})
	d.post(nil, 0, func() { defer close(done); f() })
	select {
	case <-done:
	case <-d.done:
	}
}

// run runs the simulation until stop is called.
func (d *driver) run() {
	defer close(d.done)
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		now := d.now()
		d.kernel.Run(now)
		more := d.runPosted(now)
		d.kernel.Run(now)
		d.afterRound()
		d.rounds.Add(1)
		d.virtualTime.Store(int64(now))
		if more {
			time.Sleep(time.Nanosecond)
			continue
		}
		if next := d.kernel.Next(); next != task.Never {
			timer.Reset(next.Sub(now))
		} else {
			timer.Stop()
		}
		select {
		case <-timer.C:
		case <-d.wake:
		case <-d.quit:
			return
		}
	}
}

// runPosted runs the calls that were posted before now, and reports whether more are waiting.
// Goroutines post in arbitrary order, so calls are sorted by connection for determinism.
func (d *driver) runPosted(now task.Instant) (more bool) {
	d.mu.Lock()
	due := 0
	for due < len(d.posts) && d.posts[due].at < now {
		due++
	}
	posts := slices.Clone(d.posts[:due])
	d.posts = slices.Delete(d.posts, 0, due)
	more = len(d.posts) > 0
	d.mu.Unlock()
	slices.SortStableFunc(posts, func(a, b postedCall) int { return cmp.Compare(a.connID, b.connID) })
	for len(posts) > 0 && posts[0].connID == 0 {
		posts[0].do()
		posts = posts[1:]
	}
	for len(posts) > 0 {
		node := posts[0].node
		own := slices.DeleteFunc(slices.Clone(posts), func(p postedCall) bool { return p.node != node })
		posts = slices.DeleteFunc(posts, func(p postedCall) bool { return p.node == node })
		node.Deliver(now, kernel.KindControl, false, 0, kernel.Call(func() {
			for _, p := range own {
				p.do()
			}
		}))
	}
	return more
}

func (d *driver) stop() {
	close(d.quit)
	<-d.done
}

// signal wakes the current or the next receiver of the channel, without blocking.
func signal(to chan struct{}) {
	select {
	case to <- struct{}{}:
	default:
	}
}
