package console

import (
	"cmp"
	"sync"
	"time"
)

// cache holds the latest sample of something, and loads a new one on demand. Concurrent callers
// share one load. A sample is immutable once it is loaded.
type cache[T any] struct {
	// load returns a new sample and its lifetime. previous is nil the first time.
	load func(previous *T) (*T, time.Duration)

	mu       sync.Mutex
	sample   *T
	lifetime time.Duration
	expires  time.Time
	loading  chan struct{} // closed when the load in progress ends; nil without one
}

const (
	// loadPatience is how long get waits before it returns a recently expired sample, so that a
	// stalled broker does not stall the page.
	loadPatience = 250 * time.Millisecond
	// maxStaleness is how long after its expiry a sample may be returned.
	maxStaleness = 3 * requestTimeout
)

func (c *cache[T]) get() *T {
	c.mu.Lock()
	defer c.mu.Unlock()
	staleness := time.Since(c.expires)
	if c.sample != nil && staleness < 0 {
		return c.sample
	}
	if c.loading == nil {
		c.loading = make(chan struct{})
		go c.refresh(c.sample)
	}
	var impatient <-chan time.Time
	if c.lifetime > 0 && staleness < maxStaleness {
		impatient = time.After(loadPatience)
	}
	loading := c.loading
	c.mu.Unlock()
	select {
	case <-loading:
	case <-impatient:
	}
	c.mu.Lock()
	return c.sample
}

func (c *cache[T]) refresh(previous *T) {
	sample, lifetime := cmp.Or(previous, new(T)), maxStaleness // if load panics
	contain(func() { sample, lifetime = c.load(previous) })
	c.mu.Lock()
	defer c.mu.Unlock()
	// The sample expires a little early, so that a poll after one lifetime gets a new one.
	c.sample, c.lifetime, c.expires = sample, lifetime, time.Now().Add(lifetime*9/10)
	close(c.loading)
	c.loading = nil
}

// peek returns the latest sample, or nil, without loading one.
func (c *cache[T]) peek() *T {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.sample
}

// isOlderThan reports whether there is no sample from within this many lifetimes.
func (c *cache[T]) isOlderThan(lifetimes time.Duration) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Since(c.expires) > (lifetimes-1)*c.lifetime
}

// expire makes the next get load a new sample.
func (c *cache[T]) expire() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if now := time.Now(); c.expires.After(now) {
		c.expires = now
	}
}

// keyedCache has a cache for each of the most recently used names.
type keyedCache[T any] struct {
	load func(name string, previous *T) (*T, time.Duration)

	mu     sync.Mutex
	recent []namedCache[T] // the most recently used is last
}

type namedCache[T any] struct {
	name string
	*cache[T]
}

const maxCachedNames = 16

func (k *keyedCache[T]) get(name string) *T {
	entry := namedCache[T]{name, &cache[T]{load: func(previous *T) (*T, time.Duration) { return k.load(name, previous) }}}
	k.mu.Lock()
	var others []namedCache[T]
	for _, e := range k.recent {
		if e.name == name {
			entry = e
		} else {
			others = append(others, e)
		}
	}
	k.recent = append(others[max(0, len(others)+1-maxCachedNames):], entry)
	k.mu.Unlock()
	return entry.get()
}
