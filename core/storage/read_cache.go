package storage

import (
	"slices"
	"sort"
	"time"

	"barnabas/core/env"
	"barnabas/core/internal/ioclass"
	"barnabas/core/ordered"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// cachedRange is a sequence of whole, verified batches read from a segment file.
type cachedRange struct {
	log        LogNumber
	memory     []byte
	batches    []cachedBatch // in offset order
	pins       int
	sequential bool         // the log is being read sequentially, so the next range will be needed soon
	accessed   bool         // a reader has accessed the range
	consumed   bool         // a reader has reached its last batch
	reread     bool         // another reader started on it after it was consumed
	usedAt     task.Instant // when it was loaded, or a reader was last in it or just before it
	reader     *logReader
	toSend     bool          // loaded for a Slice with ToSend
	class      ioclass.Class // of its load, and so of the read-ahead
	evicted    bool          // removed from the cache; freed when the last pin is released
	cache      *readCache
	mapping    env.View // the memory mapping, which this package never dereferences; nil for a buffer
}

type cachedBatch struct {
	base, end record.Offset
	from, to  uint32 // bounds within the range's memory
	epoch     record.LeaderEpoch
}

func (r *cachedRange) base() record.Offset { return r.batches[0].base }

func (r *cachedRange) end() record.Offset { return r.batches[len(r.batches)-1].end }

// search returns the index of the batch that contains the offset.
func (r *cachedRange) search(at record.Offset) (int, bool) {
	i := sort.Search(len(r.batches), func(i int) bool { return r.batches[i].end > at })
	return i, i < len(r.batches) && r.batches[i].base <= at
}

// markRead records that a reader received the batch.
func (r *cachedRange) markRead(v batchView) {
	if r.consumed && v.base == r.base() {
		r.reread, r.reader.log.hasMultipleReaders = true, true
	}
	if v.end == r.end() {
		r.markConsumed()
	}
}

func (r *cachedRange) markConsumed() {
	if !r.consumed && !r.evicted {
		r.cache.unreadBytes -= len(r.memory)
	}
	r.consumed = true
}

// Release drops one pin.
func (r *cachedRange) Release() {
	if r.pins--; r.pins == 0 && r.evicted {
		r.cache.free(r)
	}
}

// readCache caches ranges and evicts the oldest first. A range is a copy, so later changes to the
// file do not affect its readers (rule A3).
//
// Above softLimit, fully read ranges are evicted unless another reader follows close behind. Memory
// that is reused soon is still in the CPU caches, which saves a quarter of the CPU time per GB.
type readCache struct {
	softLimit, hardLimit int
	mappingIdleTime      time.Duration

	disk          env.Disk
	loop          *task.Loop
	buffers       readGate // for the memory of running loads, because each fetch may require one
	reservedBytes int      // estimated size of the loads in progress
	slots         int      // limit of the running loads from segment files
	running       int
	searches      int // how often a read had to search for a batch, in the arena too
	queued        ordered.Queue[*inflightLoad]
	journalLoads  []journalLoad
	coalesced     runCache
	bytes         int
	unreadBytes   int            // the part of bytes in ranges that are not consumed
	ranges        []*cachedRange // oldest first
	// byLog indexes the same ranges by log, in offset order. No range contains another, so their
	// end offsets are sorted too.
	byLog map[LogNumber][]*cachedRange
}

func newReadCache(e env.Env) readCache {
	perFetch := e.Knobs.Of(simhook.KnobColdReads)
	return readCache{
		slots:     perFetch * perFetch, // for as many fetches as each has loads
		softLimit: e.Knobs.Of(simhook.KnobColdRetained), hardLimit: e.Knobs.Of(simhook.KnobColdCache),
		disk: e.Disk, loop: e.Loop, byLog: make(map[LogNumber][]*cachedRange),
		coalesced: runCache{byLog: make(map[LogNumber][]*coalescedRun)},
		buffers:   readGate{limit: e.Knobs.Of(simhook.KnobColdCache)},

		mappingIdleTime: e.Knobs.Duration(simhook.KnobMappingIdleTime),
	}
}

// contains reports whether a range includes the offset.
func (c *readCache) contains(log LogNumber, at record.Offset) bool {
	r, _ := c.lookup(log, at)
	return r != nil
}

// lookup returns the range and the index of the batch that contains the offset, or nil.
func (c *readCache) lookup(log LogNumber, at record.Offset) (*cachedRange, int) {
	runs := c.byLog[log]
	if last := sort.Search(len(runs), func(i int) bool { return runs[i].base() > at }) - 1; last >= 0 {
		if i, ok := runs[last].search(at); ok {
			return runs[last], i
		}
	}
	return nil, 0
}

// find returns the batch that contains the offset, pinned, and moves the cursor past it.
// Memory-mapped ranges are returned only to callers that just send the bytes.
func (c *readCache) find(l *Log, at record.Offset, toSend bool, cursor *batchCursor) (batchView, bool) {
	r, i := c.lookup(l.Number, at)
	if r == nil || r.mapping != nil && !toSend {
		return batchView{}, false
	}
	if r.mapping != nil && c.loop.Now().Sub(r.usedAt) > c.mappingIdleTime {
		c.drop(r)
		return batchView{}, false
	}
	if !r.accessed {
		r.accessed = true
		l.reads.readAhead(r)
	}
	// Where the arena or the next range has the same batches, they are served from there.
	if last := r.end() - 1; !l.reads.isInArena(last) {
		if next, _ := c.lookup(l.Number, last); next == r {
			cursor.cached, cursor.batches = r, r.batches[i+1:]
		} else if next != nil {
			shared, _ := r.search(next.base())
			cursor.cached, cursor.batches = r, r.batches[i+1:max(shared, i+1)]
		}
	}
	b := &r.batches[i]
	r.pins++
	return batchView{b.base, b.end, r.memory[b.from:b.to], b.from, r}, true
}

// touch records that a reader has advanced from one offset to another, so that the ranges ahead of
// it keep their room. Those that it has passed are consumed, even if the arena served their end.
func (c *readCache) touch(log LogNumber, from, to record.Offset) {
	runs := c.byLog[log]
	next, ahead := to, 0
	for _, r := range runs[sort.Search(len(runs), func(i int) bool { return runs[i].end() > from }):] {
		if r.end() <= to {
			r.markConsumed()
			continue
		}
		if r.base() > next || ahead > readAheadRanges {
			return
		}
		r.usedAt, next = c.loop.Now(), r.end()
		ahead++
	}
}

// add inserts a range. It evicts the ranges that contain it or that it contains, and the oldest
// ranges if the cache is full.
func (c *readCache) add(r *cachedRange) {
	for _, other := range slices.Clone(c.byLog[r.log]) {
		if r.base() <= other.base() && other.end() <= r.end() || other.base() <= r.base() && r.end() <= other.end() {
			c.drop(other)
		}
	}
	r.cache, r.usedAt = c, c.loop.Now()
	c.bytes += len(r.memory)
	if !r.consumed {
		c.unreadBytes += len(r.memory)
	}
	c.ranges = append(c.ranges, r)
	of := c.byLog[r.log]
	c.byLog[r.log] = slices.Insert(of, sort.Search(len(of), func(i int) bool { return of[i].base() > r.base() }), r)
	c.evict()
	c.trimRuns()
}

// evict drops the oldest ranges, last of all those that a reader awaits, and never the newest.
func (c *readCache) evict() {
	for i := 0; i < len(c.ranges)-1 && c.bytes > max(c.softLimit, c.unreadBytes); {
		if r := c.ranges[i]; r.consumed && !r.reader.log.hasMultipleReaders {
			c.drop(r)
		} else {
			i++
		}
	}
	for _, awaitedToo := range []bool{false, true} {
		for i := 0; i < len(c.ranges)-1 && c.bytes > c.hardLimit; {
			if r := c.ranges[i]; awaitedToo || !c.isAwaited(r) {
				r.reader.log.hasMultipleReaders = r.reread
				c.drop(r)
			} else {
				i++
			}
		}
	}
}

// unread follows the contiguous ranges after this one. It returns the last of them and the number
// of unaccessed ranges at the end of that chain.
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

func (c *readCache) drop(r *cachedRange) {
	c.ranges = removeRange(c.ranges, r)
	if c.byLog[r.log] = removeRange(c.byLog[r.log], r); len(c.byLog[r.log]) == 0 {
		delete(c.byLog, r.log)
	}
	c.bytes -= len(r.memory)
	if !r.consumed {
		c.unreadBytes -= len(r.memory)
	}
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

// invalidate drops all of a log's ranges, because its offsets may now refer to different records.
func (c *readCache) invalidate(log LogNumber) {
	c.coalesced.invalidate(log)
	for len(c.byLog[log]) > 0 {
		c.drop(c.byLog[log][0])
	}
}
