package poll

import (
	"iter"
	"sync/atomic"
)

// reader is the coroutine that reads a socket.
//
// Invariant: one goroutine at a time runs it. That is the one which started it, or which changed its
// state from waiting, or which was started when it detached.
type reader struct {
	state atomic.Int32

	// Owned by the goroutine that runs the coroutine.
	resume     func() (wantsGoroutine, isAlive bool)
	yield      func(wantsGoroutine bool) bool
	runOff     func() // run off the poller, bound once
	isOnPoller bool
	isDrained  bool // the socket has had no data since the last read, unless state is notified
}

// start runs read on a new goroutine, until it first waits.
func (r *reader) start(read func()) {
	r.resume, _ = iter.Pull(func(yield func(bool) bool) {
		r.yield = yield
		read()
	})
	r.runOff = func() { r.run(false) }
	go r.runOff()
}

// run runs the coroutine until it waits, detaches or ends.
func (r *reader) run(isOnPoller bool) {
	r.isOnPoller = isOnPoller
	for {
		switch wantsGoroutine, isAlive := r.resume(); {
		case !isAlive:
			return
		case wantsGoroutine:
			go r.runOff()
			return
		case r.state.CompareAndSwap(running, waiting):
			return
		}
		r.state.Store(running)
	}
}

// claim records that the socket may be readable, and reports whether the caller must run the
// coroutine.
func (r *reader) claim() bool {
	wasWaiting := r.state.Swap(notified) == waiting
	if wasWaiting {
		r.state.Store(running)
	}
	return wasWaiting
}

// resumeOnPoller makes the reader try again, on the calling poller if it was waiting.
func (r *reader) resumeOnPoller() {
	if r.claim() {
		r.run(true)
	}
}

// notify makes the reader try again. It does not block.
func (r *reader) notify() {
	if r.claim() {
		go r.runOff()
	}
}

// wait suspends the coroutine until it is notified, which may have happened already.
func (r *reader) wait() {
	r.isDrained = false
	r.yield(false)
}

func (r *reader) detach() {
	if r.isOnPoller {
		r.yield(true)
	}
}
