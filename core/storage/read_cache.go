package storage

import (
	"slices"
	"sort"

	"barnabas/core/env"
	"barnabas/core/record"
)

// cachedRange is a run of whole, checked batches of a log, read from a segment's file.
type cachedRange struct {
	log        LogNumber
	memory     []byte
	batches    []cachedBatch // ascending
	pins       int
	sequential bool // somebody reads the log from one run to the next: what follows is wanted soon
	accessed   bool // somebody has looked into it
	consumed   bool // and got its last batch
	reread     bool // and somebody else has begun to read it after that
	reader     *readState
	toSend     bool // it was loaded for somebody who only sends it
	evicted    bool // forgotten: freed after the last pin
	cache      *readCache
	mapping    env.View // what has the memory, of which nobody here reads a byte; nil: a buffer
}

type cachedBatch struct {
	base, end record.Offset
	from, to  uint32 // in memory
	epoch     record.LeaderEpoch
}

func (r *cachedRange) base() record.Offset { return r.batches[0].base }

func (r *cachedRange) end() record.Offset { return r.batches[len(r.batches)-1].end }

// search returns the number of the batch that holds the offset.
func (r *cachedRange) search(at record.Offset) (int, bool) {
	i := sort.Search(len(r.batches), func(i int) bool { return r.batches[i].end > at })
	return i, i < len(r.batches) && r.batches[i].base <= at
}

// markRead is told that a reader gets the batch.
func (r *cachedRange) markRead(v batchView) {
	if r.consumed && v.base == r.base() {
		r.reread, r.reader.multipleReaders = true, true
	}
	r.consumed = r.consumed || v.end == r.end()
}

// Release gives one pin up.
func (r *cachedRange) Release() {
	if r.pins--; r.pins == 0 && r.evicted {
		r.cache.free(r)
	}
}

// readCache holds runs, the oldest go first. A run is a copy, so nothing that happens to a file reaches who holds one
// (rule A3).
//
// Above softLimit, fully read runs are evicted unless another reader follows close behind. Memory
// that is reused soon is still in the CPU caches, which saves a quarter of the CPU time per GB.
type readCache struct {
	softLimit, hardLimit int

	disk   env.Disk
	bytes  int
	ranges []*cachedRange // in order of birth
	// byLog has the same runs by log, ascending. None lies within another, so they ascend in their ends, too.
	byLog map[LogNumber][]*cachedRange
}

func newReadCache(e env.Env) readCache {
	return readCache{
		softLimit: e.Limits.Of(env.LimitColdRetained), hardLimit: e.Limits.Of(env.LimitColdCache),
		disk: e.Disk, byLog: make(map[LogNumber][]*cachedRange),
	}
}

// find returns the batch that holds the offset, pinned. A view is for those alone who only send it.
func (c *readCache) find(l *Log, at record.Offset, toSend bool) (batchView, bool) {
	runs := c.byLog[l.Number]
	last := sort.Search(len(runs), func(i int) bool { return runs[i].base() > at }) - 1
	if last < 0 {
		return batchView{}, false
	}
	r := runs[last]
	i, ok := r.search(at)
	if !ok || r.mapping != nil && !toSend {
		return batchView{}, false
	}
	if !r.accessed {
		r.accessed = true
		l.readAhead(r)
	}
	b := &r.batches[i]
	r.pins++
	return batchView{b.base, b.end, r.memory[b.from:b.to], b.from, r}, true
}

// add keeps a run, instead of those that lie within it or around it, and of the oldest where there are too many.
func (c *readCache) add(r *cachedRange) {
	for _, other := range slices.Clone(c.byLog[r.log]) {
		if r.base() <= other.base() && other.end() <= r.end() || other.base() <= r.base() && r.end() <= other.end() {
			c.drop(other)
		}
	}
	r.cache = c
	c.bytes += len(r.memory)
	c.ranges = append(c.ranges, r)
	of := c.byLog[r.log]
	c.byLog[r.log] = slices.Insert(of, sort.Search(len(of), func(i int) bool { return of[i].base() > r.base() }), r)
	c.evict()
}

// evict drops the oldest, but never the last one: somebody waits for it.
func (c *readCache) evict() {
	for i := 0; i < len(c.ranges)-1 && c.bytes > c.softLimit; {
		if r := c.ranges[i]; r.consumed && !r.reader.multipleReaders {
			c.drop(r)
		} else {
			i++
		}
	}
	for len(c.ranges) > 1 && c.bytes > c.hardLimit {
		c.ranges[0].reader.multipleReaders = c.ranges[0].reread
		c.drop(c.ranges[0])
	}
}

// unread returns the last of the runs that follow this one without a gap, and how many of them nobody has looked into, with those
// right before it.
func (c *readCache) unread(r *cachedRange) (last *cachedRange, count int) {
	runs := c.byLog[r.log]
	at := slices.Index(runs, r)
	for i := at; i >= 0 && !runs[i].accessed && runs[i].end() >= runs[min(i+1, at)].base(); i-- {
		count++
	}
	for ; at+1 < len(runs) && runs[at+1].base() <= runs[at].end(); at++ {
		if !runs[at+1].accessed {
			count++
		}
	}
	return runs[at], count
}

// canReadAhead says whether there is room for what nobody has asked for yet: half of the cache is for what somebody has.
func (c *readCache) canReadAhead() bool {
	bytes := 0
	for _, r := range c.ranges {
		if !r.accessed {
			bytes += len(r.memory)
		}
	}
	return bytes < c.hardLimit/2
}

func (c *readCache) drop(r *cachedRange) {
	c.ranges = removeRange(c.ranges, r)
	if c.byLog[r.log] = removeRange(c.byLog[r.log], r); len(c.byLog[r.log]) == 0 {
		delete(c.byLog, r.log)
	}
	c.bytes -= len(r.memory)
	if r.evicted = true; r.pins == 0 {
		c.free(r)
	}
}

func removeRange(runs []*cachedRange, r *cachedRange) []*cachedRange {
	i := slices.Index(runs, r)
	return slices.Delete(runs, i, i+1)
}

func (c *readCache) free(r *cachedRange) {
	if r.mapping != nil {
		r.mapping.Release()
	} else {
		c.disk.FreeBuffer(r.memory)
	}
	r.memory, r.batches, r.mapping = nil, nil, nil
}

// invalidate drops what there is of a log: its offsets may mean something else from now on.
func (c *readCache) invalidate(log LogNumber) {
	for len(c.byLog[log]) > 0 {
		c.drop(c.byLog[log][0])
	}
}
