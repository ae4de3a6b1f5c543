package journal

import (
	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/record"
)

// Append adds an entry to the open commit and returns where its payload stands and the memory that holds it, which the
// caller may still patch in this step. mustSync is for entries that count only when durable (rule S9).
// Requires: Room said yes for data.
func (j *Journal) Append(e Entry, payload []byte, mustSync bool) (Location, []byte) {
	j.checkKind(e.Kind)
	return j.append(e, payload, mustSync, j.openFor(e.size(), len(payload)))
}

// AppendAligned is Append of a payload that begins so many bytes behind the beginning of a block: if it does so in another file
// too, its whole blocks can be written there from here. What is left before it is zeros.
func (j *Journal) AppendAligned(e Entry, payload []byte, mustSync bool, blockOffset int) (Location, []byte) {
	c := j.openFor(e.size(), len(payload)+env.BlockBytes)
	at := c.start + HeaderBytes + c.payload
	gap := (blockOffset - at) & (env.BlockBytes - 1)
	clear(c.chunk.memory[at : at+gap])
	c.payload += gap
	return j.append(e, payload, mustSync, c)
}

func (j *Journal) append(e Entry, payload []byte, mustSync bool, c *commit) (Location, []byte) {
	at := c.start + HeaderBytes + c.payload
	memory := c.chunk.memory[at : at+len(payload)]
	copy(memory, payload)
	e.Position, e.Bytes = uint32(HeaderBytes+c.payload), uint32(len(payload))
	if e.Kind == Append && len(payload) >= minChecksumReuseBytes {
		c.checksummed = append(c.checksummed, span{c.payload, c.payload + len(payload)})
		j.env.Probe.Sometimes(env.ProbeBatchChecksumReused)
	}
	c.payload += len(payload)
	c.table = e.append(c.table)
	c.entries++
	c.mustSync = c.mustSync || mustSync
	c.chunk.used = uint32(at + len(payload))
	// Sealing takes checksums, so it waits until the caller has patched the memory: the next entry, or the step's end.
	return Location{c.at.Segment, c.at.Position + e.Position}, memory
}

// openFor returns the open commit with room for one more entry, after sealing one that has none.
func (j *Journal) openFor(entry, payload int) *commit {
	if c := j.commits.open; c != nil {
		if j.fits(c, entry+payload) && !j.tableTooLong(c, entry) &&
			!(c.entries > 0 && j.env.Probe.Chance(env.BuggifyCommitTiny)) {
			return c
		}
		j.seal()
	}
	need := roundUp(HeaderBytes + payload + entry + len(j.sealed.table) + env.BlockBytes)
	for int(j.position.Position)+need > j.segmentBytes(j.position.Segment) {
		if j.position.Position == segmentHeaderBytes {
			assert.That(j.position.Segment <= j.growth.lastOldSegment && payload > 0, "an entry fits into a segment")
			j.openFor(0, 0) // the segment is from before they grew; the chain of commits goes through it
			j.seal()
			need = roundUp(HeaderBytes + payload + entry + len(j.sealed.table) + env.BlockBytes)
		}
		j.position = Location{j.position.Segment + 1, segmentHeaderBytes}
		j.env.Probe.Sometimes(env.ProbeJournalRolled)
	}
	j.sequence++
	c := j.newCommit()
	c.at, c.header.sequence = j.position, j.sequence
	c.chunk, c.start = j.memoryFor(need)
	j.commits.open = c
	return c
}

// tableTooLong says whether one more entry would make the commit's table long: the next commit has a copy of it, and a large batch beside that.
func (j *Journal) tableTooLong(c *commit, entry int) bool {
	return c.entries > 0 && entry > longEntryBytes && len(c.table)+entry > j.options.SegmentBytes/8
}

// longEntryBytes is more than what an entry of a small append has.
const longEntryBytes = 256

// fits says whether the open commit can take so many more bytes without outgrowing its bound, its chunk or its segment.
func (j *Journal) fits(c *commit, more int) bool {
	bytes := c.bytes(len(j.sealed.table))
	with := bytes + more + env.BlockBytes
	return bytes < j.options.CommitBytesMax && c.start+with <= len(c.chunk.memory) &&
		int(c.at.Position)+with <= j.segmentBytes(c.at.Segment)
}

// memoryFor returns the memory that mirrors the journal's position: the rest of the newest chunk, or a new one.
func (j *Journal) memoryFor(need int) (*chunk, int) {
	at := j.position
	if c := j.arena.newest; c != nil && c.segment == at.Segment && c.base+c.used == at.Position { // a gap would pass for memory of the file
		start := int(at.Position - c.base)
		if start+need <= len(c.memory) {
			c.pins++
			return c, start
		}
	}
	// Memory for more than the rest of the segment would never be used, and count all the same.
	size := min(max(j.options.ChunkBytes, need), max(j.segmentBytes(at.Segment)-int(at.Position), need))
	return j.arena.add(at.Segment, at.Position, size), 0
}

// seal closes the open commit and queues it.
func (j *Journal) seal() {
	c := j.commits.open
	j.commits.open = nil
	memory := c.chunk.memory
	end := c.start + HeaderBytes + c.payload
	end += copy(memory[end:], c.table)
	end += copy(memory[end:], j.sealed.table)
	total := roundUp(end - c.start)
	clear(memory[end : c.start+total])
	c.chunk.used = uint32(c.start + total)

	payload := memory[c.start+HeaderBytes : c.start+HeaderBytes+c.payload]
	c.header = commitHeader{
		journalID: j.id.journal, flags: c.header.flags, generation: j.generation, sequence: c.header.sequence,
		at: c.at, total: uint32(total), payload: uint32(c.payload), table: uint32(len(c.table)),
		previousTable: uint32(len(j.sealed.table)), previousHash: j.sealed.hash, knownDurable: j.declarableDurable(),
		payloadSum: c.payloadSum(payload), tableSum: record.Checksum(c.table), previousSum: record.Checksum(j.sealed.table),
	}
	j.sealed.hash = c.header.encode(memory[c.start:])
	j.sealed.table, c.table, j.sealed.hasEntries = c.table, j.sealed.table, c.entries > 0
	if j.sealed.knownDurable = c.header.knownDurable; j.sealed.hasEntries {
		j.sealed.lastNonEmpty = c.header.sequence
	}
	j.position.Position += uint32(total)
	if c.entries > 1 {
		j.env.Probe.Sometimes(env.ProbeCommitGrouped)
	}
	j.commits.queue.Push(c)
}

// declarableDurable returns the highest commit that a commit may declare durable, and with it all before. As long as redo would begin
// before what the start found and does not know to be durable, that is the commit before: a power loss may take those, and leave
// what was written behind them.
func (j *Journal) declarableDurable() uint64 {
	if j.startup.limitsDurable {
		return min(j.startup.knownDurable, j.marks.Durable)
	}
	return j.marks.Durable
}
