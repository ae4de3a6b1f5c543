package disk

import (
	"errors"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"barnabas/core/env"
)

// Writes of one mode enter together, writes of the other mode wait, and no write overtakes a
// waiting one.
func TestTheGateKeepsApart(t *testing.T) {
	for a := range ioModes {
		g := newWriteGate()
		g.enter(a)
		g.enter(a)
		g.leave(a)
		var in atomic.Bool
		var hands sync.WaitGroup
		hands.Go(func() {
			g.enter(a.other())
			in.Store(true)
			g.leave(a.other())
		})
		for g.turnstile.TryLock() { // until a writer holds the turnstile
			g.turnstile.Unlock()
			if in.Load() {
				t.Fatalf("mode %d is inside, but mode %d entered", a, a.other())
			}
		}
		g.leave(a)
		hands.Wait()
	}
}

// A direct write must get in although cached writes never stop.
func TestCachedWritesDoNotStarveADirectWrite(t *testing.T) {
	g := newWriteGate()
	done := make(chan struct{})
	var hands sync.WaitGroup
	g.enter(cached)
	for range 2 {
		hands.Go(func() {
			for {
				g.enter(cached) // enter before the previous one leaves, so that one is always inside
				select {
				case <-done:
					g.leave(cached)
					return
				default:
					g.leave(cached)
				}
			}
		})
	}
	hands.Go(func() {
		g.enter(direct)
		g.leave(direct)
		close(done)
	})
	g.leave(cached)
	hands.Wait()
}

// A sync cleans only the writes that ended before it began, and only if it succeeds.
func TestWhatASyncCleans(t *testing.T) {
	write := func(g *writeGate, call func()) {
		g.enter(cached)
		g.markDirty()
		call()
		g.leave(cached)
	}
	nothing := func() {}
	well := func() error { return nil }
	for _, c := range []struct {
		name  string
		do    func(g *writeGate)
		dirty bool
	}{
		{"nothing written", func(*writeGate) {}, false},
		{"written", func(g *writeGate) { write(g, nothing) }, true},
		{"synced", func(g *writeGate) { write(g, nothing); _ = g.sync(well) }, false},
		{"sync failed", func(g *writeGate) { write(g, nothing); _ = g.sync(func() error { return syscall.EIO }) }, true},
		{"in progress", func(g *writeGate) { write(g, func() { _ = g.sync(well) }) }, true},
		{"written meanwhile", func(g *writeGate) {
			_ = g.sync(func() error { write(g, nothing); return nil })
		}, true},
		{"ended meanwhile", func(g *writeGate) {
			g.enter(cached)
			g.markDirty()
			_ = g.sync(func() error { g.leave(cached); return nil })
		}, true},
		{"beside direct writes", func(g *writeGate) {
			write(g, nothing)
			g.enter(direct)
			_ = g.sync(func() error { g.leave(direct); return nil })
		}, false},
	} {
		g := newWriteGate()
		c.do(g)
		if g.isDirty() != c.dirty {
			t.Errorf("%s: dirty is %v", c.name, !c.dirty)
		}
	}
}

// TestWantOfSpaceAtASync checks that ENOSPC from a sync is reported as data loss, not as a
// temporary shortage.
func TestWantOfSpaceAtASync(t *testing.T) {
	err := wrapError("sync", "f", newWriteGate().sync(func() error { return syscall.ENOSPC }))
	if !errors.Is(err, env.ErrIO) || errors.Is(err, env.ErrNoSpace) || !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("got %v", err)
	}
}
