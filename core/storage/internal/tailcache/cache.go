// Package tailcache decides which chunks stay in memory after they have left the journal's arena
// (rule A10). Their batches were verified on arrival, so serving them needs neither the device nor a
// checksum.
//
// The package sees no records. Each log has a Readers, which tracks its slowest consumer and
// follower, and each chunk has a Contents, which lists the offsets in it. A chunk is admitted only if
// readers still need a good part of it, so the cache stays empty while they keep up.
package tailcache

import (
	"math"
	"math/bits"
	"slices"
	"time"

	"barnabas/core/task"
)

const (
	// unreadLifetime is how long a chunk waits for its readers.
	unreadLifetime = 2 * time.Minute
	// passedLifetime is how long a chunk that all known readers have passed waits for another. The
	// next backlog reuses its memory, which costs less than new pages.
	passedLifetime = time.Minute
	sweepInterval  = 250 * time.Millisecond
	// maxSweepBytes limits the expired memory that one sweep frees, because unmapping takes time.
	maxSweepBytes = 64 << 20
	// batchCostBytes is the heap memory of a batch's entry in its log, with the collector's headroom.
	batchCostBytes = 160
)

// Memory is the memory of a chunk.
type Memory interface {
	// Evict is called once, when the chunk leaves the cache.
	Evict()
}

type entry struct {
	memory   Memory
	contents *Contents
	cost     int
	expiry   task.Instant
}

// Options configure a Cache.
type Options struct {
	MaxBytes int
	// SpareBytes, if not nil, returns by how much the process may grow. It is negative under pressure.
	SpareBytes func() int
	// OnEmpty is called when a sweep leaves the cache empty.
	OnEmpty func()
}

// Cache holds chunks. A nil Cache admits nothing.
//
// Invariant: while the cache holds a chunk, a sweep is scheduled.
type Cache struct {
	options        Options
	loop           *task.Loop
	unread, passed []entry // each by expiry
	bytes          int
	limit          int // MaxBytes, or less under pressure
	isSweepDue     bool
}

// New returns a cache, or nil if it may hold nothing.
func New(loop *task.Loop, o Options) *Cache {
	if o.MaxBytes <= 0 {
		return nil
	}
	return &Cache{options: o, loop: loop}
}

// Bytes returns the memory that the cache accounts for.
func (c *Cache) Bytes() int {
	if c == nil {
		return 0
	}
	return c.bytes
}

// Admit offers a chunk, and reports whether the cache has taken it. It replaces passed chunks before
// the cache grows, and at the limit, the oldest unread ones.
func (c *Cache) Admit(m Memory, contents *Contents) bool {
	if c == nil || contents == nil || !contents.isNeeded(c.loop.Now()) {
		return false
	}
	if !c.isSweepDue {
		c.startInterval()
	}
	// The disk rounds its buffers up to a power of two.
	cost := 1<<bits.Len(uint(contents.size-1)) + contents.batches*batchCostBytes
	if cost > c.limit {
		return false
	}
	c.evict(&c.passed, c.bytes-cost, task.Never)
	c.shrink(c.limit - cost)
	c.unread = append(c.unread, entry{m, contents, cost, c.loop.Now().Add(unreadLifetime)})
	c.bytes += cost
	return true
}

// startInterval sets the limit until the next sweep, and schedules that.
func (c *Cache) startInterval() {
	spare := math.MaxInt
	if c.options.SpareBytes != nil {
		spare = c.options.SpareBytes()
	}
	c.limit, c.isSweepDue = c.bytes+min(spare, c.options.MaxBytes-c.bytes), true
	c.loop.At(c.loop.Now().Add(sweepInterval), c.sweep)
}

// sweep finds the chunks that readers have passed, and evicts for age and for memory pressure.
func (c *Cache) sweep() {
	c.isSweepDue = false
	if c.bytes == 0 {
		return
	}
	now := c.loop.Now()
	c.unread = slices.DeleteFunc(c.unread, func(e entry) bool {
		if e.contents.isNeeded(now) {
			return false
		}
		e.expiry = now.Add(passedLifetime)
		c.passed = append(c.passed, e)
		return true
	})
	floor := c.bytes - maxSweepBytes
	c.evict(&c.passed, floor, now)
	c.evict(&c.unread, floor, now)
	c.startInterval()
	c.shrink(c.limit)
	if c.bytes == 0 {
		c.options.OnEmpty()
	}
}

func (c *Cache) shrink(bytes int) {
	c.evict(&c.passed, bytes, task.Never)
	c.evict(&c.unread, bytes, task.Never)
}

// evict removes the entries of a queue that expire by the given time, while the cache exceeds a size.
func (c *Cache) evict(queue *[]entry, bytes int, expiry task.Instant) {
	for len(*queue) > 0 && c.bytes > bytes && (*queue)[0].expiry <= expiry {
		e := (*queue)[0]
		(*queue)[0], *queue = entry{}, (*queue)[1:]
		c.bytes -= e.cost
		e.memory.Evict()
	}
}
