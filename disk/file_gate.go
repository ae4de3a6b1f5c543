package disk

import "sync"

// ioMode selects buffered or direct I/O.
type ioMode uint8

const (
	cached ioMode = iota // through the page cache
	direct               // with O_DIRECT
	ioModes
)

func (a ioMode) other() ioMode { return ioModes - 1 - a }

// writeGate keeps cached and direct writes to a file from overlapping in time, and tracks whether
// the page cache may have dirty pages.
//
// Before a direct write, the kernel flushes and invalidates the affected cached pages. If such a
// page is dirtied at the same moment, it can do neither, and later reads return undefined data.
type writeGate struct {
	turnstile  sync.Mutex // held while waiting to enter, so that later writers queue behind and none starves
	mutex      sync.Mutex
	changed    *sync.Cond
	active     [ioModes]int
	dirty      bool
	generation uint64 // incremented when a cached write begins and when it ends
}

func newWriteGate() *writeGate {
	g := &writeGate{}
	g.changed = sync.NewCond(&g.mutex)
	return g
}

// enter waits until no write of the other mode is in progress.
func (g *writeGate) enter(a ioMode) {
	g.turnstile.Lock()
	defer g.turnstile.Unlock()
	g.mutex.Lock()
	defer g.mutex.Unlock()
	for g.active[a.other()] > 0 {
		g.changed.Wait()
	}
	g.active[a]++
}

// tryEnterDirect enters for a direct write if that is possible without waiting.
func (g *writeGate) tryEnterDirect() bool {
	if !g.turnstile.TryLock() {
		return false
	}
	defer g.turnstile.Unlock()
	g.mutex.Lock()
	defer g.mutex.Unlock()
	if g.dirty || g.active[cached] > 0 {
		return false
	}
	g.active[direct]++
	return true
}

func (g *writeGate) leave(a ioMode) {
	g.mutex.Lock()
	defer g.mutex.Unlock()
	g.active[a]--
	if a == cached {
		g.generation++
	}
	g.changed.Broadcast()
}

// markDirty records that a write inside the gate is about to dirty the page cache.
func (g *writeGate) markDirty() {
	g.mutex.Lock()
	defer g.mutex.Unlock()
	g.dirty = true
	g.generation++
}

func (g *writeGate) isDirty() bool {
	g.mutex.Lock()
	defer g.mutex.Unlock()
	return g.dirty
}

// sync runs the call that flushes the page cache. If it succeeds and no cached write overlapped it,
// the file is marked clean.
func (g *writeGate) sync(call func() error) error {
	g.mutex.Lock()
	generation, quiet := g.generation, g.active[cached] == 0
	g.mutex.Unlock()
	if err := call(); err != nil {
		return syncError{err}
	}
	g.mutex.Lock()
	defer g.mutex.Unlock()
	if quiet && g.generation == generation {
		g.dirty = false
	}
	return nil
}
