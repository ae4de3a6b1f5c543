package net

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// budget bounds the total memory of received frames, both partial ones and those that the loop has
// not released. A reader that exhausts it blocks, so its socket is not read and TCP applies
// backpressure to the peer.
//
// Partial frames could hold the whole budget and deadlock. To prevent that, one frame at a time may
// overdraw it until it is released, and stalled frames are dropped while any reader waits (see
// relievePressure). An eighth of the budget is reserved for small frames, so that large ones cannot
// block them.
type budget struct {
	max              int64        // 0 means unlimited
	used             atomic.Int64 // by all frames
	smallUsed        atomic.Int64 // by small frames
	waiting          atomic.Int32
	onPressure       func()        // called periodically while a reader waits
	pressureInterval time.Duration // the period of onPressure

	mu           sync.Mutex
	queue        []*waiter // FIFO
	smallQueue   []*waiter // FIFO, for small frames
	waiterCount  int64     // source of waiter.sequence
	overdrawnBy  *account  // the account whose partial frame overdraws the budget
	exceeded     atomic.Bool
	uploadBytes  int64     // the sum over all accounts
	uploadQueue  []*waiter // oldest first; see admitUpload
	isNewestNext bool      // see nextUpload
}

// account is one connection's handle on the budget.
type account struct {
	budget    *budget
	isWaiting atomic.Bool // blocked on memory or on the loop rather than on the peer
	// uploadBytes is the charge of admitUpload. Other goroutines set it only while the reader waits.
	uploadBytes int64
}

// waiter is a reader that waits for memory.
type waiter struct {
	account   *account
	bytes     int64
	sequence  int64 // arrival order
	isUntried bool  // it waits with its connection's first large frame
	ready     chan struct{}
}

// smallFrameBytes is the size limit for frames that can bypass waiting large ones.
const smallFrameBytes = 64 << 10

// fits reports whether an allocation of n bytes is within the budget, given the usage that includes
// it.
func (b *budget) fits(n, used int64) bool {
	return b.max == 0 || used <= b.max && b.waiting.Load() == 0 || n <= smallFrameBytes && b.smallUsed.Load() <= b.max/8
}

// adjust adds n, which may be negative, to the usage.
func (b *budget) adjust(n int64) int64 {
	if -smallFrameBytes <= n && n <= smallFrameBytes {
		b.smallUsed.Add(n)
	}
	return b.used.Add(n)
}

// tryAcquire acquires n bytes if they are available. On failure the caller must call acquire,
// because the attempt may have briefly blocked other readers.
func (a *account) tryAcquire(n int64) bool {
	if a.budget.fits(n, a.budget.adjust(n)) {
		return true
	}
	a.budget.adjust(-n)
	return false
}

// acquire blocks until it has n bytes or gone is closed, and returns how long it waited.
func (a *account) acquire(n int64, gone <-chan struct{}) time.Duration {
	b, begun := a.budget, time.Now()
	b.mu.Lock()
	if b.overdrawnBy == a { // the overdrawn frame must complete, so it never waits
		b.adjust(n)
		b.mu.Unlock()
		return 0
	}
	b.waiting.Add(1) // before checking the usage, so that a concurrent release sees the waiter
	b.waiterCount++
	w := &waiter{account: a, bytes: n, sequence: b.waiterCount, ready: make(chan struct{})}
	if n <= smallFrameBytes {
		b.smallQueue = append(b.smallQueue, w)
	} else {
		b.queue = append(b.queue, w)
	}
	b.grant()
	b.mu.Unlock()
	a.isWaiting.Store(true)
	w.wait(gone)
	a.isWaiting.Store(false)
	return time.Since(begun)
}

// endFrame records that the account's partial frame is complete or dropped. It reports whether that
// frame held the overdraft; if so, call endOverdraft when it is released.
func (a *account) endFrame() (exceeds bool) {
	a.endUpload()
	b := a.budget
	if !b.exceeded.Load() {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.overdrawnBy != a {
		return false
	}
	b.overdrawnBy = nil
	return true
}

// endOverdraft lets another frame overdraw the budget.
func (b *budget) endOverdraft() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.exceeded.Store(false)
	b.grant()
}

// wait returns when memory is granted or the connection ends.
func (w *waiter) wait(gone <-chan struct{}) {
	b := w.account.budget
	timer := time.NewTimer(max(b.pressureInterval, time.Millisecond))
	defer timer.Stop()
	for {
		select {
		case <-w.ready:
			return
		case <-gone:
			b.cancelWait(w)
			return
		case <-timer.C:
			if b.onPressure != nil {
				b.onPressure()
			}
			timer.Reset(max(b.pressureInterval, time.Millisecond))
		}
	}
}

// cancelWait removes a waiter unless it has just been granted its memory.
func (b *budget) cancelWait(w *waiter) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.uploadQueue = slices.DeleteFunc(b.uploadQueue, func(other *waiter) bool { return other == w })
	for _, queue := range []*[]*waiter{&b.queue, &b.smallQueue} {
		for i, other := range *queue {
			if other == w {
				*queue = append((*queue)[:i], (*queue)[i+1:]...)
				b.waiting.Add(-1)
				b.adjust(w.bytes)
				return
			}
		}
	}
}

// grant hands available memory to the waiters in order. Requires: b.mu is held.
func (b *budget) grant() {
	for {
		for len(b.smallQueue) > 0 && (b.smallUsed.Load()+b.smallQueue[0].bytes <= b.max/8 || b.used.Load()+b.smallQueue[0].bytes <= b.max) {
			b.smallQueue = b.grantFirst(b.smallQueue)
		}
		for len(b.queue) > 0 && b.used.Load()+b.queue[0].bytes <= b.max {
			b.queue = b.grantFirst(b.queue)
		}
		if b.exceeded.Load() || len(b.smallQueue)+len(b.queue) == 0 {
			return
		}
		// Small frames can all be partial too.
		longest := &b.queue
		if len(b.queue) == 0 || len(b.smallQueue) > 0 && b.smallQueue[0].sequence < b.queue[0].sequence {
			longest = &b.smallQueue
		}
		b.overdrawnBy = (*longest)[0].account
		b.exceeded.Store(true)
		*longest = b.grantFirst(*longest)
	}
}

// grantFirst grants the first waiter's request and returns the rest of the queue.
func (b *budget) grantFirst(queue []*waiter) []*waiter {
	w := queue[0]
	queue[0] = nil
	b.adjust(w.bytes)
	b.waiting.Add(-1)
	close(w.ready)
	return queue[1:]
}

// wantedBytes returns the total that waiters have requested.
func (b *budget) wantedBytes() (n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, queue := range [][]*waiter{b.queue, b.smallQueue, b.uploadQueue} {
		for _, w := range queue {
			n += w.bytes
		}
	}
	return n
}

// charge adds n bytes without waiting.
func (a *account) charge(n int64) { a.budget.used.Add(n) }

// release returns a frame's n bytes and its additional charge.
func (a *account) release(n, added int64) {
	b := a.budget
	b.used.Add(-added)
	b.adjust(-n)
	if b.waiting.Load() > 0 {
		b.mu.Lock()
		b.grant()
		b.mu.Unlock()
	}
}
