package journal

import "barnabas/core/env"

// A large append may be written to its segment file before the journal records it. It is buffered
// in the arena in its file layout, and stays cached there afterward like journaled data. Readers
// address it with an ordinary Location whose segment number is outside the range of journal
// segments.

// firstExternalSegment is the lowest segment number of external memory.
const firstExternalSegment = 1 << 31

// IsExternal reports whether the location refers to external memory rather than to the journal.
func (l Location) IsExternal() bool { return l.Segment >= firstExternalSegment }

// AllocateExternal returns memory that mirrors at least the given number of bytes of another file,
// starting at the block that contains the position. Put starts at the position. The memory is
// pinned until Release, and cached afterward while the arena has room.
func (j *Journal) AllocateExternal(position uint32, bytes int) Pin {
	j.lastExternalID = (j.lastExternalID + 1) &^ firstExternalSegment
	blockOffset := position % env.BlockBytes
	c := j.arena.allocate(firstExternalSegment|j.lastExternalID, position-blockOffset, roundUp(int(blockOffset)+bytes))
	c.used = blockOffset
	j.arena.adopt(c)
	return c
}

// ExternalBytes returns how much of the arena holds external memory instead of the journal.
func (j *Journal) ExternalBytes() int { return j.arena.externalBytes }

// Put appends a copy of p and returns its location and the copy, which the caller may patch during
// this event loop step. Available must be at least len(p).
func (c *chunk) Put(p []byte) (Location, []byte) {
	at := Location{c.segment, c.base + c.used}
	memory := c.memory[c.used:][:len(p)]
	copy(memory, p)
	c.used += uint32(len(p))
	return at, memory
}

// Available returns the number of bytes that can still be put.
func (c *chunk) Available() int { return len(c.memory) - int(c.used) }

// Blocks returns the contents as whole blocks, and their position in the file. head is the data
// that the file already has in the first block. The last block is padded with zeros, and is also
// returned separately unless it is full.
func (c *chunk) Blocks(head []byte) (blocks []byte, position int64, partialBlock []byte) {
	copy(c.memory, head)
	end := roundUp(int(c.used))
	clear(c.memory[c.used:end])
	return c.memory[:end], int64(c.base), c.memory[c.used&^(env.BlockBytes-1) : c.used]
}

// Reserve reserves journal capacity for external bytes, which may have to be journaled at any time.
// They count twice. A negative size releases the reservation.
func (j *Journal) Reserve(bytes int) { j.reservedBytes += bytes }

// IsGone reports whether the location is no longer readable, because its segment was recycled or
// its external memory was evicted. The data is then in a partition's segment file.
func (j *Journal) IsGone(at Location) bool {
	if at.IsExternal() {
		return len(j.arena.segments[at.Segment]) == 0
	}
	return at.Segment < j.files.first
}
