package net

import (
	"sync"
	"sync/atomic"
	"time"
)

// budget bounds the memory of all received frames together: those that are half there, and those that the loop has not
// released. A reader that finds nothing left waits, so its socket is not read, and TCP holds the peer back.
//
// Half-received frames hold what others wait for, so a budget alone could stop for ever. Therefore one frame at a time may
// exceed it, until it is released; and while somebody waits, frames that do not come on are given up (see relieve). Small
// frames have an eighth for themselves, so that they pass wherever large ones wait.
type budget struct {
	max              int64        // 0: no bound
	used             atomic.Int64 // by all frames
	smallUsed        atomic.Int64 // by small ones
	waiting          atomic.Int32
	onPressure       func()        // called while somebody waits,
	pressureInterval time.Duration // so often

	mu          sync.Mutex
	queue       []*waiter // in the order they came
	smallQueue  []*waiter // the same, for small frames
	waiterCount int64     // how many ever waited
	overdrawnBy *account  // whose unfinished frame exceeds
	exceeded    atomic.Bool
}

// account is what one connection takes of it.
type account struct {
	budget    *budget
	isWaiting atomic.Bool // for memory, or for the loop: it is not the peer who lets us wait
}

// waiter is a reader that waits for so many bytes.
type waiter struct {
	account  *account
	bytes    int64
	sequence int64 // the less, the longer it waits
	ready    chan struct{}
}

// smallFrameBytes is the size of frames that pass where larger ones wait.
const smallFrameBytes = 64 << 10

// fits says whether n bytes that were added to what is used may stay.
func (b *budget) fits(n, used int64) bool {
	return b.max == 0 || used <= b.max && b.waiting.Load() == 0 || n <= smallFrameBytes && b.smallUsed.Load() <= b.max/8
}

// adjust adds n bytes, or takes them away.
func (b *budget) adjust(n int64) int64 {
	if -smallFrameBytes <= n && n <= smallFrameBytes {
		b.smallUsed.Add(n)
	}
	return b.used.Add(n)
}

// tryAcquire takes n bytes if there are as many. Else call await: what this one looked at may have kept others from getting some.
func (a *account) tryAcquire(n int64) bool {
	if a.budget.fits(n, a.budget.adjust(n)) {
		return true
	}
	a.budget.adjust(-n)
	return false
}

// acquire takes n bytes when there are as many, or when gone is closed, since the connection ends then. It says how long it
// waited.
func (a *account) acquire(n int64, gone <-chan struct{}) time.Duration {
	b, begun := a.budget, time.Now()
	b.mu.Lock()
	if b.overdrawnBy == a { // its frame must get whole, so it waits for nobody
		b.adjust(n)
		b.mu.Unlock()
		return 0
	}
	b.waiting.Add(1) // before it is looked how much there is, so that whoever gives some back sees it
	b.waiterCount++
	w := &waiter{a, n, b.waiterCount, make(chan struct{})}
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

// endFrame is told that the account's unfinished frame is whole, or given up. It says whether that was the one that exceeds: then
// settle is to be called when it is released.
func (a *account) endFrame() (exceeds bool) {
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

// endOverdraft lets another frame exceed.
func (b *budget) endOverdraft() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.exceeded.Store(false)
	b.grant()
}

// wait returns when there is memory, or the connection ends.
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

// cancelWait ends a wait, unless it has just got what it waited for.
func (b *budget) cancelWait(w *waiter) {
	b.mu.Lock()
	defer b.mu.Unlock()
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

// grant gives those that wait what there is, in their order. Requires: b.mu is held.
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
		// Small ones, too, may all be half there.
		longest := &b.queue
		if len(b.queue) == 0 || len(b.smallQueue) > 0 && b.smallQueue[0].sequence < b.queue[0].sequence {
			longest = &b.smallQueue
		}
		b.overdrawnBy = (*longest)[0].account
		b.exceeded.Store(true)
		*longest = b.grantFirst(*longest)
	}
}

// grantFirst gives the first one what it waits for, and returns the others.
func (b *budget) grantFirst(queue []*waiter) []*waiter {
	w := queue[0]
	queue[0] = nil
	b.adjust(w.bytes)
	b.waiting.Add(-1)
	close(w.ready)
	return queue[1:]
}

// wantedBytes returns how many bytes are waited for.
func (b *budget) wantedBytes() (n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, queue := range [][]*waiter{b.queue, b.smallQueue} {
		for _, w := range queue {
			n += w.bytes
		}
	}
	return n
}

// charge takes n bytes without waiting.
func (a *account) charge(n int64) { a.budget.used.Add(n) }

// release gives back a frame of n bytes, and what was added for it.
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
