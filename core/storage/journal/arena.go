package journal

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/env"
)

// chunk is memory that mirrors a run of one segment. Commits are laid out in it as they will stand on disk, so appending
// is the only copy, and reads are slices of it (rule A1). A chunk stays as long as something reads from it, so slow readers may keep more
// memory than the bound says. A ring would have the oldest reader stop the newest writer.
type chunk struct {
	arena    *arena
	segment  uint32
	base     uint32 // position in the segment that memory[0] mirrors
	used     uint32
	memory   []byte
	pins     int  // commits not stable yet, readers, and the writer while it fills the chunk
	cold     bool // filled from the file: checksum before use (rule A4)
	detached bool // not one of the arena's
}

func (c *chunk) covers(at Location, length uint32) bool {
	return c.segment == at.Segment && at.Position >= c.base && at.Position+length <= c.base+c.used
}

// arena is the memory of a journal: a cache of it, bounded, made of chunks that are dropped oldest first when they are
// neither pinned nor needed for a commit.
type arena struct {
	disk       env.Disk
	maxBytes   int
	bytes      int
	coldBytes  int      // of them, what was read back
	chunks     []*chunk // in order of birth
	newest     *chunk   // of those that commits were laid out in: what is read back comes in between, and must not end its use
	segments   map[uint32][]*chunk
	freeChunks []*chunk   // gone, to be used again
	freeLists  [][]*chunk // of segments that have none any more, to be used again
}

// maxFreeChunks is how many chunks, without their memory, and how many lists of them are kept to be used again.
const maxFreeChunks = 64

func newArena(disk env.Disk, bytesMax int) *arena {
	return &arena{disk: disk, maxBytes: bytesMax, segments: make(map[uint32][]*chunk)}
}

// add makes a chunk of at least size bytes that mirrors the segment from base on, pinned once for its maker.
func (a *arena) add(segment, base uint32, size int) *chunk {
	c := a.allocate(segment, base, size)
	a.adopt(c)
	a.newest = c
	return c
}

// allocate returns a chunk that is pinned once and not yet the arena's.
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

// free frees a chunk's memory. Nothing of it is left, so a use after this shows.
func (a *arena) free(c *chunk) {
	a.disk.FreeBuffer(c.memory)
	*c = chunk{arena: a}
	if len(a.freeChunks) < maxFreeChunks {
		a.freeChunks = append(a.freeChunks, c)
	}
}

// adopt makes the chunk, pinned by its maker, part of the arena.
func (a *arena) adopt(c *chunk) {
	a.shrink(a.maxBytes - len(c.memory))
	a.bytes += len(c.memory)
	if c.cold {
		a.coldBytes += len(c.memory)
	}
	a.chunks = append(a.chunks, c)
	of := a.segments[c.segment]
	if last := len(a.freeLists) - 1; of == nil && last >= 0 {
		of, a.freeLists = a.freeLists[last], a.freeLists[:last]
	}
	a.segments[c.segment] = append(of, c)
}

// find returns a chunk that holds the bytes, or nil when they are on disk only.
func (a *arena) find(at Location, length uint32) *chunk {
	for _, c := range slices.Backward(a.segments[at.Segment]) {
		if c.covers(at, length) {
			return c
		}
	}
	return nil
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

// coldArenaDivisor is what part of the arena is left to what was read back: more of it would drive out what is wanted next, which must
// then be read back, too.
const coldArenaDivisor = 8

// shrink drops unpinned chunks, oldest first, until at most limit bytes are held, or none can be dropped. What was read back goes
// before anything else, as far as it takes more than its share.
func (a *arena) shrink(limit int) {
	if a.coldBytes > a.maxBytes/coldArenaDivisor {
		a.dropWhile(func(c *chunk) bool { return c.cold && a.coldBytes > a.maxBytes/coldArenaDivisor && a.bytes > limit })
	}
	a.dropWhile(func(*chunk) bool { return a.bytes > limit })
}

func (a *arena) dropWhile(wanted func(*chunk) bool) {
	kept := a.chunks[:0]
	for _, c := range a.chunks {
		if c.pins == 0 && wanted(c) {
			a.drop(c)
			continue
		}
		kept = append(kept, c)
	}
	clear(a.chunks[len(kept):])
	a.chunks = kept
}

func (a *arena) drop(c *chunk) {
	a.bytes -= len(c.memory)
	if c.cold {
		a.coldBytes -= len(c.memory)
	}
	if a.newest == c {
		a.newest = nil
	}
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
	a.free(c)
}
