package clustertest

import (
	"runtime"
	"sync"
	"time"
)

// Clients share things between all goroutines of a process, and some of these belong to the bubble in which they were made. The runtime ends
// the process when anybody else touches them.

// forgetPools empties every sync.Pool, which takes two collections. Some clients keep channels there.
func forgetPools() {
	runtime.GC()
	runtime.GC()
}

// holdFinalizers has none run for the rest of the process. They run outside of bubbles, and franz-go closes the channels of zstd there.
var holdFinalizers = sync.OnceFunc(func() {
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

// processor is held by all that explore at present.
var processor struct {
	sync.Mutex
	users, before int
}

// takeProcessor has the program use one processor until the function is called that it returns: then the goroutines of a test take turns alike
// in nearly every run of a seed.
func takeProcessor() (giveBack func()) {
	p := &processor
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
