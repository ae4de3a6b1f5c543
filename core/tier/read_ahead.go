package tier

import (
	"slices"

	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/simhook"
)

// A reader that finishes a chunk gets the next one, and the window ahead of it doubles with each
// further chunk, so a reader that only samples a partition wastes little.
//
// A request covers either one chunk or an aligned group, whatever the reader's position, because a
// cache in front of the store is keyed by the byte range.

const (
	// groupChunks is the number of chunks in a group.
	groupChunks = 4
	// maxWindowChunks is the largest window. With chunks of 1 MiB and 100 ms per group, it allows
	// 160 MB/s.
	maxWindowChunks = 4 * groupChunks
	// minPoolGroups is how many groups the cache must have room for, or chunks are requested singly.
	minPoolGroups = 8
)

// readAhead loads what follows next for a reader whose last read ended in the given range.
func (m *Manager) readAhead(at location, last *cacheEntry, next record.Offset) {
	if last.window == 1 && last.isAwaited {
		return
	}
	p, o, x := last.partition, at.object, at.extent
	window := min(2*last.window, maxWindowChunks)
	left := last.window
	if last.isAwaited {
		next = o.chunks[last.end-1].End
	}
	// Trailers are loaded twice as far ahead, because chunks can be requested only after them.
	for horizon := 1 - last.window; left > horizon && next < p.Log.LocalStart(); next = x.validEnd {
		if next >= x.validEnd {
			if o, x = m.readTrailerAhead(p, next, window); o == nil {
				return
			}
		}
		if o.trailer.state == entryCached {
			left = m.readChunksAhead(o, next, min(x.validEnd, p.Log.LocalStart()), left, window)
		} else {
			left -= 1 + int(o.BatchBytes)/m.env.Knobs.Of(simhook.KnobChunkBytes)
		}
	}
}

// readTrailerAhead returns the object that holds the offset, and loads its trailer if necessary. It
// returns nil if there is no such object or no room.
func (m *Manager) readTrailerAhead(p *replica.Partition, offset record.Offset, window int) (*cachedObject, extent) {
	c := m.cachedCatalog(p)
	if c == nil {
		return nil, extent{}
	}
	extents := c.covering(p, offset)
	if len(extents) == 0 {
		return nil, extent{}
	}
	x := extents[0]
	o := m.reads.objects[keyOf(p, x.Object)]
	if o == nil {
		if !m.hasFreeRoom(&m.reads.trailers, int(x.Size-x.BatchBytes)) {
			return nil, x
		}
		o = m.newObject(p, c, x.Object)
		m.startLoad(o.trailer)
	}
	if !m.expectReader(o.trailer, window) {
		return nil, x
	}
	return o, x
}

// readChunksAhead loads up to left of the object's chunks in [from, end). It returns left minus the
// number of all those chunks.
func (m *Manager) readChunksAhead(o *cachedObject, from, end record.Offset, left, window int) int {
	pool, last := &m.reads.chunks, o.chunkAt(end-1)
	for i := o.chunkAt(from); i <= last; i, left = i+1, left-1 {
		if left <= 0 {
			return left - (last + 1 - i)
		}
		if o.ranges[i] == nil {
			to := min(i+groupChunks, len(o.chunks))
			isGroup := i%groupChunks == 0 && window > groupChunks && to <= last+1 &&
				o.bytesOf(i, to) <= pool.capacity/minPoolGroups &&
				!slices.ContainsFunc(o.ranges[i:to], func(e *cacheEntry) bool { return e != nil })
			if !isGroup {
				to = i + 1
			}
			if !m.hasFreeRoom(pool, o.bytesOf(i, to)) || m.isReadThrottled() {
				left = 0
				continue
			}
			m.startLoad(m.newEntry(o.trailer.partition, pool, o, i, to))
		}
		if !m.expectReader(o.ranges[i], window) {
			left = 0
		}
	}
	return left
}

// expectReader keeps an entry for a reader that is approaching. It returns false if the entry has
// failed, because only a reader that has arrived retries a load.
func (m *Manager) expectReader(e *cacheEntry, window int) bool {
	if e.state == entryFailed {
		return false
	}
	e.usedAt, e.window = m.env.Loop.Now(), max(e.window, window)
	return true
}

// hasFreeRoom reports whether read-ahead may load that many bytes. It overtakes no queued load, and
// leaves a quarter of the pool to new readers.
func (m *Manager) hasFreeRoom(p *cachePool, size int) bool {
	return !p.hasQueue() && p.heldBytes(m.env.Loop.Now())+p.charge(size) <= p.capacity-p.capacity/4
}
