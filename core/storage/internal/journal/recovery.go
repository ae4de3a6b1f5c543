package journal

import (
	"fmt"

	"barnabas/core/env"
	"barnabas/core/internal/damage"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

// recovery is the state of a replay of the commit chain.
type recovery struct {
	j                *Journal
	redo             Replayer
	checkpoint       checkpoint
	durable          uint64 // the highest sequence that a valid commit or checkpoint declares durable
	sawClosingCommit bool
	result           Recovered
	scanner          segmentReader
	memory           []byte        // contents of the segment that holds the end of the chain
	laterCommits     []laterCommit // valid commit headers found beyond the end of the chain

	unsynced []unsyncedCommit // replayed commits not known to be durable
	// the chain's last commit is intact and located where the startup checkpoint will point
	lastIntact            bool
	checkpointCommitFound bool // the checkpoint's last covered commit was found at its recorded location
}

// laterCommit is a commit header found beyond the end of the chain.
type laterCommit struct {
	header commitHeader
	at     Location
}

// replay replays the chain from the checkpoint and classifies its end (rule J3).
func (j *Journal) replay(t *task.Task, from checkpoint, redo Replayer) (*recovery, error) {
	c := &recovery{j: j, redo: redo, checkpoint: from, durable: from.durable}
	c.scanner = segmentReader{disk: j.env.Disk, segments: j.files.segments}
	err := c.replayAll(t)
	c.scanner.close(t)
	if err == nil {
		err = c.finish()
	}
	return c, err
}

// replayAll replays commits, repairing corrupt ones, until no commit that had been durable remains.
func (c *recovery) replayAll(t *task.Task) error {
	for {
		if err := c.replayChain(t); err != nil {
			return err
		}
		if err := c.scanBeyondEnd(t); err != nil {
			return err
		}
		if mutant.On(mutant.CorruptionTruncated) {
			return nil
		}
		if c.durable <= c.j.sequence {
			return nil
		}
		if err := c.repairCommit(t); err != nil {
			return err
		}
	}
}

// replayChain replays commits until the chain ends, and leaves the journal's position there.
func (c *recovery) replayChain(t *task.Task) error {
	j := c.j
	for {
		s := j.files.segment(j.position.Segment)
		if s == nil {
			c.memory = nil // the last segment is exactly full, and the next was never created
			return nil
		}
		memory, err := c.scanner.read(t, s)
		if err != nil {
			return err
		}
		c.memory = memory
		if j.position == c.checkpoint.next && j.sequence == c.checkpoint.sequence {
			c.checkpointCommitFound = c.checkpoint.hasLastCommit(memory, j.id.journal)
			c.lastIntact = c.checkpointCommitFound
		}
		for at := int(j.position.Position); at+env.BlockBytes <= int(s.bytes); {
			total, ok, err := c.replayCommit(s, memory, at)
			if err != nil {
				return err
			}
			if !ok {
				break
			}
			at += total
			j.position.Position = uint32(at)
		}
		rolled, err := c.continuesInNextSegment(t, s)
		if err != nil || !rolled {
			return err
		}
		j.position = Location{s.number + 1, segmentHeaderBytes}
	}
}

// replayCommit replays the commit at the position if it continues the chain.
func (c *recovery) replayCommit(s *segment, memory []byte, at int) (total int, ok bool, err error) {
	j := c.j
	h, hash, ok := parseHeader(memory[at:], j.id.journal)
	if !ok || h.sequence != j.sequence+1 || h.previousHash != j.sealed.hash || h.at != (Location{s.number, uint32(at)}) ||
		at+int(h.total) > len(memory) || c.checkpoint.hasDropped(&h) {
		return 0, false, nil
	}
	if mutant.On(mutant.TornCommitAccepted) {
		h.payloadSum = record.Checksum(memory[at+HeaderBytes:][:h.payload])
	}
	payload, table, err := h.verifyBody(memory[at:])
	if err != nil {
		return 0, false, nil //nolint:nilerr // torn or corrupt: finish decides
	}
	after := Moment{Sequence: h.sequence - 1}
	err = parseTable(table, func(e Entry) error {
		after.Entries += e.Kind.moments()
		begin := int(e.Position) - HeaderBytes
		if e.Bytes == 0 {
			return c.replayEntry(e, after, Location{}, nil)
		}
		if begin < 0 || begin+int(e.Bytes) > len(payload) {
			return fmt.Errorf("%w: an entry's payload is outside its commit", errMalformedTable)
		}
		return c.replayEntry(e, after, Location{s.number, uint32(at) + e.Position}, payload[begin:begin+int(e.Bytes)])
	})
	if err != nil {
		return 0, false, fmt.Errorf("%s, commit %d at position %d: %w", segmentName(s.number), h.sequence, at, err)
	}
	j.sequence, j.sealed.hash, j.generation = h.sequence, hash, max(j.generation, h.generation+1)
	j.sealed.table, j.sealed.hasEntries = append([]byte(nil), table...), len(table) > 0
	c.durable = max(c.durable, h.knownDurable)
	c.sawClosingCommit, c.lastIntact = h.flags&flagClosing != 0, true
	c.addUnsynced(h.sequence, h.at)
	c.result.Commits++
	c.result.Bytes += int64(h.total)
	return int(h.total), true, nil
}

// hasDropped reports whether a recovery before the checkpoint dropped the commit as torn. A later torn
// write of the same bytes at the same location can make it intact again, with its neighbors still in
// place. It must stay dropped.
func (c *checkpoint) hasDropped(h *commitHeader) bool {
	return h.sequence > c.durable && h.generation < c.generation
}

// continuesInNextSegment reports whether the chain's next commit is at the start of the next
// segment because it did not fit in this one.
func (c *recovery) continuesInNextSegment(t *task.Task, s *segment) (bool, error) {
	next := c.j.files.segment(s.number + 1)
	if next == nil {
		return false, nil
	}
	p := c.j.env.Disk.Buffer(env.BlockBytes)
	defer c.j.env.Disk.FreeBuffer(p)
	clear(p)
	if _, err := next.file.ReadAt(p, segmentHeaderBytes).Wait(t); err != nil {
		return false, err
	}
	h, _, ok := parseHeader(p, c.j.id.journal)
	return ok && h.sequence == c.j.sequence+1 && h.previousHash == c.j.sealed.hash &&
		h.at == Location{next.number, segmentHeaderBytes}, nil
}

// scanBeyondEnd scans everything after the end of the chain for commit headers.
func (c *recovery) scanBeyondEnd(t *task.Task) error {
	j := c.j
	c.laterCommits = c.laterCommits[:0]
	if c.memory != nil {
		c.scanForCommits(j.position.Segment, c.memory, int(j.position.Position))
	}
	for _, s := range j.files.segments {
		if s.number <= j.position.Segment {
			continue
		}
		memory, err := c.scanner.read(t, s)
		if err != nil {
			return err
		}
		c.scanForCommits(s.number, memory, segmentHeaderBytes)
	}
	return nil
}

// scanForCommits scans a segment from a position for later commits and records what they declare
// durable. A valid header is enough, because its declaration was true when the write was issued.
// Old commits in recycled segments are ignored because they record another location.
func (c *recovery) scanForCommits(segment uint32, memory []byte, from int) {
	for at := from; at+env.BlockBytes <= len(memory); at += env.BlockBytes {
		h, _, ok := parseHeader(memory[at:], c.j.id.journal)
		if !ok || h.at != (Location{segment, uint32(at)}) || h.sequence <= c.j.sequence {
			continue
		}
		c.durable = max(c.durable, h.knownDurable)
		c.result.TornTail = true
		c.j.generation = max(c.j.generation, h.generation+1)
		if !c.checkpoint.hasDropped(&h) {
			c.laterCommits = append(c.laterCommits, laterCommit{h, h.at})
		}
	}
}

// finish classifies the end of the chain. It fails if commits that the checkpoint covers are
// missing.
func (c *recovery) finish() error {
	j := c.j
	if c.result.Commits == 0 && !c.checkpointCommitFound && c.checkpoint.requiresLastCommit() {
		// The commit was durable before the checkpoint was written, and everything after it is lost
		// too.
		return fmt.Errorf(
			"%s: the last checkpoint records that commit %d ends at position %d, but the commit is missing: the file is an older copy or corrupt. Nothing was changed; restore the correct file, or %w",
			segmentName(c.checkpoint.next.Segment), c.checkpoint.sequence, c.checkpoint.next.Position, damage.ErrRestore)
	}
	c.dropDurable()
	// anything after a closing commit is older and was dropped by an earlier recovery
	c.result.Clean = c.sawClosingCommit
	if mutant.On(mutant.CleanShutdownMissed) {
		c.result.Clean = false
	}
	if c.result.TornTail {
		j.env.Probe.Hit(simhook.ProbeRecoveredTornTail)
	} else {
		j.env.Probe.Hit(simhook.ProbeRecoveredClean)
	}
	return nil
}

// requiresLastCommit reports whether the checkpoint declares durable the commit just before the
// start of replay.
func (c *checkpoint) requiresLastCommit() bool {
	return c.sequence > 0 && c.durable >= c.sequence && c.next.Position > segmentHeaderBytes
}

// hasLastCommit reports whether the checkpoint's last covered commit is in the segment, immediately
// before the start of replay.
func (c *checkpoint) hasLastCommit(memory []byte, journal [16]byte) bool {
	for at := int(c.next.Position) - env.BlockBytes; at >= segmentHeaderBytes; at -= env.BlockBytes {
		h, hash, ok := parseHeader(memory[at:], journal)
		if ok && h.at == (Location{c.next.Segment, uint32(at)}) {
			return h.sequence == c.sequence && hash == c.hash && at+int(h.total) == int(c.next.Position)
		}
	}
	return false
}
