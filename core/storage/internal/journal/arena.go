package journal

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/mutant"
)

// chunk is memory that mirrors a contiguous range of one journal segment. Commits are built in it
// in their on-disk layout, so an append is the only copy, and reads are slices of it (rule A1). A
// chunk lives while it is pinned, so slow readers can keep the arena above its limit. With a ring
// buffer, the slowest reader would block the writer instead.
type chunk struct {
	arena    *arena
	segment  uint32
	base     uint32 // position in the segment that memory[0] mirrors
	used     uint32
	memory   []byte
	pins     int  // held by unacknowledged commits, by readers, and by the writer while it fills the chunk
	cold     bool // read from the file: verify checksums before use (rule A4)
	detached bool // not part of the arena
}

func (c *chunk) covers(at Location, length uint32) bool {
	return c.segment == at.Segment && at.Position >= c.base && at.Position+length <= c.base+c.used
}

// arena is a bounded in-memory cache of the journal. It consists of chunks, which are evicted
// oldest first once they are neither pinned nor needed by a commit.
type arena struct {
	disk       env.Disk
	maxBytes   int
	bytes      int
	coldBytes  int      // bytes in cold chunks
	chunks     []*chunk // oldest first
	newest     *chunk   // the chunk that commits are being built in; cold chunks added later do not replace it
	segments   map[uint32][]*chunk
	freeChunks []*chunk   // pool of evicted chunks
	freeLists  [][]*chunk // pool of empty per-segment chunk lists

	externalBytes int      // bytes in the chunks of large appends
	retainedFrom  Location // no batch before it awaits writeback
}

// maxFreeChunks limits the pools of chunk structs (without their memory) and of chunk lists.
const maxFreeChunks = 64

func newArena(disk env.Disk, bytesMax int) *arena {
	return &arena{disk: disk, maxBytes: bytesMax, segments: make(map[uint32][]*chunk)}
}

// add creates a chunk of at least size bytes that mirrors the segment from base. It is pinned once,
// for the caller.
func (a *arena) add(segment, base uint32, size int) *chunk {
	c := a.allocate(segment, base, size)
	a.adopt(c)
	a.newest = c
	return c
}

// allocate returns a chunk that is pinned once and not yet part of the arena.
func (a *arena) allocate(segment, base uint32, size int) *chunk {
	var c *chunk
	if last := len(a.freeChunks) - 1; last >= 0 {
		c, a.freeChunks = a.freeChunks[last], a.freeChunks[:last]
	} else {
		c = &chunk{arena: a}
	}
	c.segment, c.base, c.memory, c.pins = segment, base, a.disk.Buffer(size), 1
	return c
}

// free frees a chunk's memory and clears the chunk, to expose any use after free.
func (a *arena) free(c *chunk) {
	a.disk.FreeBuffer(c.memory)
	*c = chunk{arena: a}
	if len(a.freeChunks) < maxFreeChunks {
		a.freeChunks = append(a.freeChunks, c)
	}
}

// adopt adds a chunk that the caller has pinned to the arena.
func (a *arena) adopt(c *chunk) {
	a.shrink(a.maxBytes - len(c.memory))
	a.bytes += len(c.memory)
	if c.cold {
		a.coldBytes += len(c.memory)
	}
	if c.segment >= firstExternalSegment {
		a.externalBytes += len(c.memory)
	}
	a.chunks = append(a.chunks, c)
	of := a.segments[c.segment]
	if last := len(a.freeLists) - 1; of == nil && last >= 0 {
		of, a.freeLists = a.freeLists[last], a.freeLists[:last]
	}
	a.segments[c.segment] = append(of, c)
}

// find returns a chunk that holds the bytes, or nil if they are only on disk. It prefers the chunk
// that they were appended to over the latest read of the file, which may be corrupt.
func (a *arena) find(at Location, length uint32) (found *chunk) {
	for _, c := range slices.Backward(a.segments[at.Segment]) {
		switch {
		case !c.covers(at, length):
		case !c.cold:
			return c
		case found == nil:
			found = c
		}
	}
	return found
}

func (a *arena) unpin(c *chunk) {
	assert.That(c.pins > 0, "a chunk is unpinned as often as it was pinned")
	c.pins--
	if c.pins == 0 && c.detached {
		a.free(c)
		return
	}
	if c.pins == 0 && a.bytes > a.maxBytes {
		a.shrink(a.maxBytes)
	}
}

// coldArenaDivisor limits the share of the arena that cold chunks may use. More would evict data
// that is needed next, which would then have to be read back too.
const coldArenaDivisor = 8

// RetainFrom gives the location of the oldest batch that awaits writeback. The arena evicts the
// journal from there on only if nothing else can make room (rule A2).
func (j *Journal) RetainFrom(at Location) { j.arena.retainedFrom = at }

// awaitsWriteback reports whether writeback may still need the chunk. A large append is pinned
// until it is written.
func (c *chunk) awaitsWriteback() bool {
	if mutant.On(mutant.BacklogEvicted) {
		return false
	}
	end := Location{c.segment, c.base + c.used}
	return !end.IsExternal() && c.arena.retainedFrom.Before(end)
}

// shrink evicts unpinned chunks until the arena is within limit bytes or nothing can be evicted.
// Cold chunks beyond their share go first. Those that await writeback go last, because every log
// with a batch in them would read them back.
func (a *arena) shrink(limit int) {
	if maxCold := a.maxBytes / coldArenaDivisor; a.coldBytes > maxCold {
		a.evict(limit, func(c *chunk) bool { return c.cold && a.coldBytes > maxCold })
	}
	a.evict(limit, func(c *chunk) bool { return !c.awaitsWriteback() })
	a.evict(limit, func(*chunk) bool { return true })
}

// evict drops eligible, unpinned chunks, oldest first, while the arena exceeds limit bytes.
func (a *arena) evict(limit int, isEligible func(*chunk) bool) {
	seen, kept := 0, 0
	for ; seen < len(a.chunks) && a.bytes > limit; seen++ {
		if c := a.chunks[seen]; c.pins == 0 && isEligible(c) {
			a.drop(c)
		} else {
			a.chunks[kept] = c
			kept++
		}
	}
	// Close the gap from the front, so that the cost does not depend on the newer chunks.
	dropped := seen - kept
	copy(a.chunks[dropped:], a.chunks[:kept])
	clear(a.chunks[:dropped])
	a.chunks = a.chunks[dropped:]
}

func (a *arena) drop(c *chunk) {
	a.bytes -= len(c.memory)
	if c.cold {
		a.coldBytes -= len(c.memory)
	}
	if c.segment >= firstExternalSegment {
		a.externalBytes -= len(c.memory)
	}
	if a.newest == c {
		a.newest = nil
	}
	if mutant.On(mutant.EvictedTailServed) {
		clear(c.memory[c.used/2:]) // as the memory's next user would
		return
	}
	a.unindex(c)
	a.free(c)
}

// unindex removes the chunk from those that find searches.
func (a *arena) unindex(c *chunk) {
	of := a.segments[c.segment]
	if i := slices.Index(of, c); i >= 0 {
		of = slices.Delete(of, i, i+1)
	}
	if len(of) > 0 {
		a.segments[c.segment] = of
	} else {
		delete(a.segments, c.segment)
		if len(a.freeLists) < maxFreeChunks {
			a.freeLists = append(a.freeLists, of)
		}
	}
}
