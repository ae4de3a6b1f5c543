package clustertest

import (
	"runtime"
	"sync"
	"time"
)

// Client libraries keep process-wide state, some of which belongs to the synctest bubble that
// created it. The runtime aborts the process if that state is used from outside the bubble.

// drainPools empties every sync.Pool, which takes two garbage collections. Some clients keep
// channels in pools.
func drainPools() {
	runtime.GC()
	runtime.GC()
}

// blockFinalizers prevents finalizers from running for the rest of the process. They run outside
// any bubble, and franz-go uses them to close zstd channels.
var blockFinalizers = sync.OnceFunc(func() {
	held := make(chan struct{})
	runtime.SetFinalizer(new([64]byte), func(*[64]byte) {
		close(held)
		select {}
	})
	for {
		runtime.GC()
		select {
		case <-held:
			return
		case <-time.After(time.Millisecond):
		}
	}
})

// singleProc counts the running calls of Explore, and holds the previous GOMAXPROCS.
var singleProc struct {
	sync.Mutex
	users, before int
}

// useSingleProc sets GOMAXPROCS to 1 until the returned function is called. The test's goroutines
// are then scheduled identically in almost every run of a seed.
func useSingleProc() (giveBack func()) {
	p := &singleProc
	p.Lock()
	defer p.Unlock()
	if p.users == 0 {
		p.before = runtime.GOMAXPROCS(1)
	}
	p.users++
	return func() {
		p.Lock()
		defer p.Unlock()
		if p.users--; p.users == 0 {
			runtime.GOMAXPROCS(p.before)
		}
	}
}
