package clustertest

import (
	"runtime"
	"sync"
	"time"
)

// Clients share things between all goroutines of a process, and some of these belong to the bubble in which they were made. The runtime ends
// the process when anybody else touches them.

// drainPools empties every sync.Pool, which takes two collections. Some clients keep channels there.
func drainPools() {
	runtime.GC()
	runtime.GC()
}

// blockFinalizers has none run for the rest of the process. They run outside of bubbles, and franz-go closes the channels of zstd there.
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

// singleProc is held by all that explore at present.
var singleProc struct {
	sync.Mutex
	users, before int
}

// useSingleProc has the program use one processor until the function is called that it returns: then the goroutines of a test take turns alike
// in nearly every run of a seed.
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
