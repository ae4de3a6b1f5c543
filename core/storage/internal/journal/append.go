package journal

import (
	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/simhook"
)

// Append adds an entry to the open commit. It returns the location of the payload and its copy in
// the arena, which the caller may still patch during this event loop step. mustSync marks entries
// that take effect only once synced (rule S9). For data entries, CheckCapacity must have succeeded.
func (j *Journal) Append(e Entry, payload []byte, mustSync bool) (Location, []byte) {
	j.checkKind(e.Kind)
	return j.append(e, payload, mustSync, j.openFor(e.size(), len(payload)))
}

// AppendAligned is like Append, but places the payload at the given offset within a block, padding
// with zeros. If the payload has the same alignment in another file, its whole blocks can be
// written there without a copy.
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
	if e.Kind == Append && len(payload) >= j.env.Knobs.Of(simhook.KnobChecksumReuseBytes) {
		c.checksummed = append(c.checksummed, span{c.payload, c.payload + len(payload)})
		j.env.Probe.Hit(simhook.ProbeBatchChecksumReused)
	}
	c.payload += len(payload)
	c.table = e.append(c.table)
	c.entries++
	c.moments += e.Kind.moments()
	c.mustSync = c.mustSync || mustSync
	c.chunk.used = uint32(at + len(payload))
	// Sealing computes checksums, so it is deferred to the next entry or the end of the step, after
	// the caller has patched the payload.
	return Location{c.at.Segment, c.at.Position + e.Position}, memory
}

// openFor returns an open commit with room for one more entry, sealing the current one if it is
// full.
func (j *Journal) openFor(entry, payload int) *commit {
	if c := j.commits.open; c != nil {
		if j.fits(c, entry+payload) && !j.tableTooLong(c, entry) &&
			!(c.entries > 0 && j.env.Probe.Chance(simhook.BuggifyCommitTiny)) {
			return c
		}
		j.seal()
	}
	need := roundUp(HeaderBytes + payload + entry + len(j.sealed.table) + env.BlockBytes)
	for int(j.position.Position)+need > j.segmentBytes(j.position.Segment) {
		if j.position.Position == segmentHeaderBytes {
			// A larger segment follows, after a size increase or for a batch that recovery rewrites. The
			// commit chain must still pass through this one.
			isReserved := j.startup.resuming && j.files.segment(j.position.Segment+1) != nil
			assert.That((j.position.Segment <= j.growth.lastOldSegment || isReserved) && payload > 0, "an entry fits in a segment")
			j.openFor(0, 0)
			j.seal()
			need = roundUp(HeaderBytes + payload + entry + len(j.sealed.table) + env.BlockBytes)
		}
		j.position = Location{j.position.Segment + 1, segmentHeaderBytes}
		j.env.Probe.Hit(simhook.ProbeJournalRolled)
	}
	j.sequence++
	c := j.newCommit()
	c.at, c.header.sequence = j.position, j.sequence
	c.chunk, c.start = j.memoryFor(need)
	j.commits.open = c
	return c
}

// tableTooLong reports whether one more entry would make the commit's entry table too long. The
// next commit must fit a copy of the table and a large batch.
func (j *Journal) tableTooLong(c *commit, entry int) bool {
	return c.entries > 0 && entry > longEntryBytes && len(c.table)+entry > j.options.SegmentBytes/8
}

// longEntryBytes exceeds the entry size of any small append.
const longEntryBytes = 256

// fits reports whether the open commit can grow by the given size without exceeding its limit, its
// chunk or its segment.
func (j *Journal) fits(c *commit, more int) bool {
	bytes := c.bytes(len(j.sealed.table))
	with := bytes + more + env.BlockBytes
	return bytes < j.options.CommitBytesMax && c.start+with <= len(c.chunk.memory) &&
		int(c.at.Position)+with <= j.segmentBytes(c.at.Segment)
}

// memoryFor returns the arena memory for the journal's write position: the rest of the newest
// chunk, or a new chunk.
func (j *Journal) memoryFor(need int) (*chunk, int) {
	at := j.position
	// a gap in the chunk would be mistaken for file contents
	if c := j.arena.newest; c != nil && c.segment == at.Segment && c.base+c.used == at.Position {
		start := int(at.Position - c.base)
		if start+need <= len(c.memory) {
			c.pins++
			return c, start
		}
	}
	// Memory beyond the end of the segment would never be used but would count against the limit.
	size := min(max(j.options.ChunkBytes, need), max(j.segmentBytes(at.Segment)-int(at.Position), need))
	return j.arena.add(at.Segment, at.Position, size), 0
}

// seal closes the open commit and queues it for writing.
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
		j.env.Probe.Hit(simhook.ProbeCommitGrouped)
	}
	j.commits.queue.Push(c)
}

// declarableDurable returns the highest sequence that a new commit may declare durable, together
// with all earlier ones. While replay would still start before recovered commits that are not known
// to be durable, that is the sequence before those commits. A power loss could drop them and keep
// later writes.
func (j *Journal) declarableDurable() uint64 {
	if j.startup.limitsDurable {
		return min(j.startup.knownDurable, j.marks.Durable)
	}
	return j.marks.Durable
}
