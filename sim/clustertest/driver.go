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

// driver is the one goroutine that runs the simulated world. It sleeps, in the virtual time of the test, until the world's next event.
// Virtual time goes on only when every goroutine waits, so the world never runs ahead of the test's own code, nor the other way round.
//
// What the test's goroutines do to the world is posted, and happens a nanosecond later: by then all that they do in one instant is there.
type driver struct {
	kernel     *kernel.Kernel
	clientNode *kernel.Node // on which the test's code runs, as the network sees it
	startTime  time.Time

	// For the lookout: how often the world ran, and until when.
	rounds      atomic.Uint64
	virtualTime atomic.Int64

	mu    sync.Mutex
	posts []postedCall
	wake  chan struct{}
	quit  chan struct{} // closed to end it
	done  chan struct{} // closed when it has
}

// postedCall is something that a goroutine of the test does to the world.
type postedCall struct {
	at     task.Instant
	connID uint64 // the connection that does it in a step of the test's own node, or 0
	do     func()
}

func newDriver(own *kernel.Node) *driver {
	return &driver{
		kernel: own.Kernel, clientNode: own, startTime: time.Now(), wake: make(chan struct{}, 1), quit: make(chan struct{}), done: make(chan struct{}),
	}
}

func (d *driver) now() task.Instant { return task.Instant(time.Since(d.startTime)) }

// post has f called soon: between two steps of the world, or in a step of the test's own node if a connection does it. It never waits.
func (d *driver) post(who uint64, f func()) {
	d.mu.Lock()
	d.posts = append(d.posts, postedCall{d.now(), who, f})
	d.mu.Unlock()
	signal(d.wake)
}

// do has f called between two steps of the world, and returns when that was done. After the end it does nothing.
func (d *driver) do(f func()) {
	done := make(chan struct{})
	d.post(0, func() { defer close(done); f() })
	select {
	case <-done:
	case <-d.done:
	}
}

// run runs the world until stop.
func (d *driver) run() {
	defer close(d.done)
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		now := d.now()
		d.kernel.Run(now)
		more := d.runPosted(now)
		d.kernel.Run(now)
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

// runPosted does what was posted before now. Goroutines post in any order, so that of connections is made the same in every run. It says
// whether more was posted since.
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
	if len(posts) > 0 {
		d.clientNode.Deliver(now, kernel.KindControl, false, 0, kernel.Call(func() {
			for _, p := range posts {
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

// signal wakes who waits for the channel, or who will.
func signal(to chan struct{}) {
	select {
	case to <- struct{}{}:
	default:
	}
}
