package disk

import "sync"

// ioMode is a way to a file's bytes.
type ioMode uint8

const (
	cached ioMode = iota // through the page cache
	direct               // past it, with O_DIRECT
	ioModes
)

func (a ioMode) other() ioMode { return ioModes - 1 - a }

// writeGate keeps the writes of one access out of a file while those of the other are in it, and knows whether the page cache
// may hold what the device does not.
//
// The kernel throws the cached pages away that a direct write changes, and writes dirty ones out before. When somebody
// dirties such a page in that very moment it can do neither, and what a reader sees from then on is chance.
type writeGate struct {
	turnstile  sync.Mutex // held by whoever waits to go in: those who come later wait behind, so nobody waits for ever
	mutex      sync.Mutex
	changed    *sync.Cond
	active     [ioModes]int
	dirty      bool
	generation uint64 // moves when a cached write begins and when it ends
}

func newWriteGate() *writeGate {
	g := &writeGate{}
	g.changed = sync.NewCond(&g.mutex)
	return g
}

// enter waits until no write of the other access is in progress.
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

// tryEnterDirect goes in for a direct write if nothing stands in its way. It waits for nobody.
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

// markDirty notes that a write which is inside is about to change the page cache.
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

// sync makes the call that brings the page cache to the device. If it succeeded, and no cached write was in progress
// meanwhile, the cache holds nothing else any more.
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
