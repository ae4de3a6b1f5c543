package storage

import (
	"slices"
	"sort"

	"barnabas/core/env"
	"barnabas/core/record"
)

// run is a run of whole, checked batches of a log, read from a segment's file.
type run struct {
	log     LogNumber
	memory  []byte
	batches []coldBatch // ascending
	pins    int
	ahead   bool // somebody reads the log from one run to the next: what follows is wanted soon
	found   bool // somebody has looked into it
	spent   bool // and got its last batch
	again   bool // and somebody else has begun to read it after that
	reading *reading
	toSend  bool // it was loaded for somebody who only sends it
	gone    bool // forgotten: freed after the last pin
	cache   *coldCache
	view    env.View // what has the memory, of which nobody here reads a byte; nil: a buffer
}

type coldBatch struct {
	base, end record.Offset
	from, to  uint32 // in memory
	epoch     record.LeaderEpoch
}

func (r *run) base() record.Offset { return r.batches[0].base }

func (r *run) end() record.Offset { return r.batches[len(r.batches)-1].end }

// holds returns the number of the batch that holds the offset.
func (r *run) holds(at record.Offset) (int, bool) {
	i := sort.Search(len(r.batches), func(i int) bool { return r.batches[i].end > at })
	return i, i < len(r.batches) && r.batches[i].base <= at
}

// give is told that a reader gets the batch.
func (r *run) give(v view) {
	if r.spent && v.base == r.base() {
		r.again, r.reading.shared = true, true
	}
	r.spent = r.spent || v.end == r.end()
}

// Release gives one pin up.
func (r *run) Release() {
	if r.pins--; r.pins == 0 && r.gone {
		r.cache.free(r)
	}
}

// coldCache holds runs, the oldest go first. A run is a copy, so nothing that happens to a file reaches who holds one
// (rule A3).
//
// Above bytesKept, fully read runs are evicted unless another reader follows close behind. Memory
// that is reused soon is still in the CPU caches, which saves a quarter of the CPU time per GB.
type coldCache struct {
	bytesKept, bytesMax int

	disk  env.Disk
	bytes int
	runs  []*run // in order of birth
	// logs has the same runs by log, ascending. None lies within another, so they ascend in their ends, too.
	logs map[LogNumber][]*run
}

func newColdCache(e env.Env) coldCache {
	return coldCache{
		bytesKept: e.Limits.Of(env.LimitColdKept), bytesMax: e.Limits.Of(env.LimitColdCache),
		disk: e.Disk, logs: make(map[LogNumber][]*run),
	}
}

// find returns the batch that holds the offset, pinned. A view is for those alone who only send it.
func (c *coldCache) find(l *Log, at record.Offset, toSend bool) (view, bool) {
	runs := c.logs[l.Number]
	last := sort.Search(len(runs), func(i int) bool { return runs[i].base() > at }) - 1
	if last < 0 {
		return view{}, false
	}
	r := runs[last]
	i, ok := r.holds(at)
	if !ok || r.view != nil && !toSend {
		return view{}, false
	}
	if !r.found {
		r.found = true
		l.readAhead(r)
	}
	b := &r.batches[i]
	r.pins++
	return view{b.base, b.end, r.memory[b.from:b.to], b.from, r}, true
}

// add keeps a run, instead of those that lie within it or around it, and of the oldest where there are too many.
func (c *coldCache) add(r *run) {
	for _, other := range slices.Clone(c.logs[r.log]) {
		if r.base() <= other.base() && other.end() <= r.end() || other.base() <= r.base() && r.end() <= other.end() {
			c.drop(other)
		}
	}
	r.cache = c
	c.bytes += len(r.memory)
	c.runs = append(c.runs, r)
	of := c.logs[r.log]
	c.logs[r.log] = slices.Insert(of, sort.Search(len(of), func(i int) bool { return of[i].base() > r.base() }), r)
	c.makeRoom()
}

// makeRoom drops the oldest, but never the last one: somebody waits for it.
func (c *coldCache) makeRoom() {
	for i := 0; i < len(c.runs)-1 && c.bytes > c.bytesKept; {
		if r := c.runs[i]; r.spent && !r.reading.shared {
			c.drop(r)
		} else {
			i++
		}
	}
	for len(c.runs) > 1 && c.bytes > c.bytesMax {
		c.runs[0].reading.shared = c.runs[0].again
		c.drop(c.runs[0])
	}
}

// unread returns the last of the runs that follow this one without a gap, and how many of them nobody has looked into, with those
// right before it.
func (c *coldCache) unread(r *run) (last *run, count int) {
	runs := c.logs[r.log]
	at := slices.Index(runs, r)
	for i := at; i >= 0 && !runs[i].found && runs[i].end() >= runs[min(i+1, at)].base(); i-- {
		count++
	}
	for ; at+1 < len(runs) && runs[at+1].base() <= runs[at].end(); at++ {
		if !runs[at+1].found {
			count++
		}
	}
	return runs[at], count
}

// roomAhead says whether there is room for what nobody has asked for yet: half of the cache is for what somebody has.
func (c *coldCache) roomAhead() bool {
	bytes := 0
	for _, r := range c.runs {
		if !r.found {
			bytes += len(r.memory)
		}
	}
	return bytes < c.bytesMax/2
}

func (c *coldCache) drop(r *run) {
	c.runs = without(c.runs, r)
	if c.logs[r.log] = without(c.logs[r.log], r); len(c.logs[r.log]) == 0 {
		delete(c.logs, r.log)
	}
	c.bytes -= len(r.memory)
	if r.gone = true; r.pins == 0 {
		c.free(r)
	}
}

func without(runs []*run, r *run) []*run {
	i := slices.Index(runs, r)
	return slices.Delete(runs, i, i+1)
}

func (c *coldCache) free(r *run) {
	if r.view != nil {
		r.view.Release()
	} else {
		c.disk.FreeBuffer(r.memory)
	}
	r.memory, r.batches, r.view = nil, nil, nil
}

// forget drops what there is of a log: its offsets may mean something else from now on.
func (c *coldCache) forget(log LogNumber) {
	for len(c.logs[log]) > 0 {
		c.drop(c.logs[log][0])
	}
}
