package net

import (
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// mustAcquire acquires n bytes, waiting if necessary.
func (a *account) mustAcquire(n int64, gone <-chan struct{}) {
	if !a.tryAcquire(n) {
		a.acquire(n, gone)
	}
}

// releaseFrame releases a complete frame of n bytes.
func (a *account) releaseFrame(n int64) {
	exceeds := a.endFrame()
	a.release(n, 0)
	if exceeds {
		a.budget.endOverdraft()
	}
}

// acquireAsync acquires n bytes in a goroutine, and signals success on the returned channel.
func acquireAsync(a *account, n int64, gone chan struct{}) chan struct{} {
	has := make(chan struct{})
	go func() {
		a.mustAcquire(n, gone)
		close(has)
	}()
	return has
}

// awaitWaiter returns once one reader is waiting. Memory is granted synchronously on release, so
// later checks need not wait.
func (b *budget) awaitWaiter(t *testing.T) {
	t.Helper()
	for deadline := time.Now().Add(10 * time.Second); b.waiting.Load() != 1; runtime.Gosched() {
		if time.Now().After(deadline) {
			t.Fatal("no reader is waiting")
		}
	}
	b.mu.Lock() // the waiter has finished its critical section
	defer b.mu.Unlock()
}

func (b *budget) hasOneWaiter() bool { return b.waiting.Load() == 1 }

const large = 200 << 10

func TestABudgetHoldsReadersBack(t *testing.T) {
	b := &budget{max: 3 * large}
	var a [4]account
	for i := range a {
		a[i].budget = b
	}
	a[0].mustAcquire(2*large, nil)
	a[1].mustAcquire(large, nil)
	over := acquireAsync(&a[2], large, nil) // gets the overdraft
	<-over
	second := acquireAsync(&a[3], large, nil)
	b.awaitWaiter(t)
	if !b.hasOneWaiter() || b.used.Load() != 4*large {
		t.Fatalf("%d bytes are used of %d", b.used.Load(), b.max)
	}
	a[2].mustAcquire(large, nil) // and keeps it, so that its frame can complete
	a[0].release(large, 0)
	if !b.hasOneWaiter() {
		t.Error("memory was granted while the budget was exceeded")
	}
	a[2].releaseFrame(2 * large)
	<-second
	if used := b.used.Load(); used != 3*large {
		t.Errorf("%d bytes are used", used)
	}
}

func TestSmallFramesPassLargeOnes(t *testing.T) {
	b := &budget{max: 8 * large}
	one, two := account{budget: b}, account{budget: b}
	one.mustAcquire(8*large, nil)
	one.mustAcquire(large, nil) // overdraws
	acquireAsync(&two, large, nil)
	b.awaitWaiter(t)
	one.release(large, 0)
	small := account{budget: b}
	<-acquireAsync(&small, 1000, nil)
	if !b.hasOneWaiter() {
		t.Error("the large request was granted memory")
	}
}

// The reserve for small frames holds however far one frame overdraws the budget.
func TestSmallFramesHaveMemoryOfTheirOwn(t *testing.T) {
	b := &budget{max: 8 * large}
	one := account{budget: b}
	one.mustAcquire(7*large, nil)
	one.mustAcquire(20*large, nil) // overdraws
	small := make([]account, 4)
	for i := range small[:3] {
		small[i].budget = b
		<-acquireAsync(&small[i], smallFrameBytes, nil)
	}
	small[3].budget = b
	has := acquireAsync(&small[3], smallFrameBytes, nil)
	b.awaitWaiter(t)
	small[0].release(smallFrameBytes, 0)
	<-has
}

// An overdraft covers one frame, however many small ones follow immediately.
func TestOverdraftCoversOneFrame(t *testing.T) {
	b := &budget{max: large}
	busy, other := account{budget: b}, account{budget: b}
	busy.mustAcquire(2*large, nil) // overdraws
	has := acquireAsync(&other, 2*large, nil)
	b.awaitWaiter(t)
	busy.mustAcquire(1000, nil)
	busy.releaseFrame(2 * large)
	<-has
	next := acquireAsync(&busy, large, nil)
	b.awaitWaiter(t)
	other.releaseFrame(2 * large)
	<-next
}

func TestAWaitEndsWithItsConnection(t *testing.T) {
	b := &budget{max: large}
	one, two, three := account{budget: b}, account{budget: b}, account{budget: b}
	one.mustAcquire(large, nil)
	two.mustAcquire(large, nil)
	gone := make(chan struct{})
	has := acquireAsync(&three, large, gone)
	b.awaitWaiter(t)
	close(gone)
	<-has
	three.releaseFrame(large)
	two.releaseFrame(large)
	one.releaseFrame(large)
	if b.used.Load() != 0 || b.waiting.Load() != 0 || b.overdrawnBy != nil || b.exceeded.Load() {
		t.Errorf("leaked: %d bytes, %d waiters, %v", b.used.Load(), b.waiting.Load(), b.overdrawnBy)
	}
}

// Many readers with growing frames, far beyond the budget in total, all complete. Usage never
// exceeds the budget plus one frame.
func TestReadersGetThroughTogether(t *testing.T) { checkReadersProgress(t, 1<<20, 100<<10, 700<<10) }

// Readers also make progress if all partial frames are small.
func TestReadersOfSmallFramesGetThroughTogether(t *testing.T) {
	checkReadersProgress(t, 64<<10, 4<<10, 60<<10)
}

func checkReadersProgress(t *testing.T, most, first, frame int64) {
	b := &budget{max: most}
	var group sync.WaitGroup
	var peak atomic.Int64
	for range 40 {
		group.Go(func() {
			a := &account{budget: b}
			for range 5 {
				held := int64(0)
				for size := first; ; size = min(size*2, frame) {
					a.mustAcquire(size, nil)
					a.release(held, 0)
					held = size
					for used := b.used.Load(); used > peak.Load(); {
						peak.Store(used)
					}
					if size == frame {
						break
					}
				}
				a.releaseFrame(held)
			}
		})
	}
	group.Wait()
	if b.used.Load() != 0 || b.waiting.Load() != 0 || len(b.queue)+len(b.smallQueue) != 0 || b.exceeded.Load() {
		t.Errorf("%d bytes, %d waiting, %d and %d queued", b.used.Load(), b.waiting.Load(), len(b.queue), len(b.smallQueue))
	}
	// A reader's request is briefly counted while it checks for memory.
	if peak.Load() > most+41*frame {
		t.Errorf("%d bytes at once", peak.Load())
	}
}

// A frame is stalled only after two checks without progress, whenever it started.
func TestFrameIsStalledAfterTwoChecks(t *testing.T) {
	c := &conn{}
	c.reader.partialBytes.Store(1000)
	for frame := range 2 {
		for look, want := range []bool{false, false, true} {
			if got := c.isStalled(); got != want {
				t.Errorf("frame %d, check %d: isStalled returns %v", frame, look, got)
			}
		}
		c.reader.totalFrames.Add(1) // and the next frame has started
	}
}
