package journal

import "barnabas/core/env"

// Large appends may go to a partition log before the journal hears of them. Until then they are in memory of the arena, laid out as in
// their file, and stay there afterwards like what was journalled. Readers find them in the same way: by a place, whose segment has a
// number that no segment of the journal gets.

// firstExternalSegment is the first of those numbers.
const firstExternalSegment = 1 << 31

// IsExternal says whether the place is one of memory beside the journal.
func (l Location) IsExternal() bool { return l.Segment >= firstExternalSegment }

// AllocateExternal returns memory that mirrors so many bytes of another file, or a few more, from the block on that the position falls into. Put
// begins at the position. The memory stays until Release, and then as long as the arena has room for it.
func (j *Journal) AllocateExternal(position uint32, bytes int) Pin {
	j.lastExternalID = (j.lastExternalID + 1) &^ firstExternalSegment
	blockOffset := position % env.BlockBytes
	c := j.arena.allocate(firstExternalSegment|j.lastExternalID, position-blockOffset, roundUp(int(blockOffset)+bytes))
	c.used = blockOffset
	j.arena.adopt(c)
	return c
}

// Put copies p behind what the memory has, and returns its place and the copy, which the caller may patch in this step. Requires: Rest is
// large enough.
func (c *chunk) Put(p []byte) (Location, []byte) {
	at := Location{c.segment, c.base + c.used}
	memory := c.memory[c.used:][:len(p)]
	copy(memory, p)
	c.used += uint32(len(p))
	return at, memory
}

// Available returns how much more the memory takes.
func (c *chunk) Available() int { return len(c.memory) - int(c.used) }

// Blocks returns the whole blocks of what was put, and where they go in their file. head is what the file has in the first of them already;
// zeros follow what was put last, of which the last block is returned, too, unless that is full.
func (c *chunk) Blocks(head []byte) (blocks []byte, position int64, partialBlock []byte) {
	copy(c.memory, head)
	end := roundUp(int(c.used))
	clear(c.memory[c.used:end])
	return c.memory[:end], int64(c.base), c.memory[c.used&^(env.BlockBytes-1) : c.used]
}

// Reserve has so many bytes count as if they were in the journal, twice: they may still have to enter, at any time. A negative number
// takes that back.
func (j *Journal) Reserve(bytes int) { j.reservedBytes += bytes }

// IsGone says whether the journal has nothing at the place any more: its segment was recycled, or the memory beside the journal is used for
// something else. What stood there is in a partition log.
func (j *Journal) IsGone(at Location) bool {
	if at.IsExternal() {
		return len(j.arena.segments[at.Segment]) == 0
	}
	return at.Segment < j.files.first
}
