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

// repairCommit advances the chain past a commit that had been durable and is now corrupt (rule J5).
// The entries come from the commit's table or from the copy in the next commit. Whatever remains of
// the payload goes to the Replayer, which verifies each batch by its own CRC. If both tables are
// lost, repairCommit fails, because the affected logs are unknown.
func (c *recovery) repairCommit(t *task.Task) error {
	j := c.j
	bad := j.sequence + 1
	next := c.successor(bad)
	for _, location := range candidateLocations(j.position, next) {
		memory, err := c.readToSegmentEnd(t, location)
		if err != nil {
			return err
		}
		ownHeader, hash, intact := parseHeader(memory, j.id.journal)
		intact = intact && ownHeader.sequence == bad && ownHeader.at == location && int(ownHeader.total) <= len(memory)
		table, known, err := c.tableOf(t, memory, ownHeader, intact, next)
		if err != nil {
			return err
		}
		if !known {
			continue
		}
		reason := fmt.Sprintf("%s, position %d: commit %d was durable and is corrupt",
			segmentName(location.Segment), location.Position, bad)
		if err := c.quarantine(t, bad, location, memory, ownHeader, intact, next); err != nil {
			return err
		}
		if err := c.replayCorrupt(bad, table, location, memory, reason); err != nil {
			return err
		}
		c.result.Damaged = append(c.result.Damaged, reason)
		j.env.Probe.Hit(simhook.ProbeCommitCorrupt)
		c.lastIntact = false
		j.sequence, j.sealed.table, j.sealed.hasEntries = bad, append([]byte(nil), table...), len(table) > 0
		switch {
		case next != nil:
			j.sealed.hash, j.position = next.header.previousHash, next.at
		default:
			j.sealed.hash, j.position = hash, Location{location.Segment, location.Position + ownHeader.total}
		}
		return nil
	}
	return fmt.Errorf(
		"%s, position %d: commit %d is corrupt, commits up to %d were durable, and the affected logs cannot be determined. Nothing was changed; %w",
		segmentName(j.position.Segment), j.position.Position, bad, c.durable, damage.ErrRestore)
}

// candidateLocations returns the possible locations of a bad commit: here, where its predecessor
// ends, or the start of the next segment if it did not fit. Its successor, which follows it directly,
// determines which.
func candidateLocations(here Location, next *laterCommit) []Location {
	there := Location{here.Segment + 1, segmentHeaderBytes}
	switch {
	case next == nil:
		return []Location{here, there} // only its own header can decide; without that, nothing is known about it
	case next.at.Segment == here.Segment || next.at == there:
		return []Location{here}
	}
	return []Location{there}
}

// successor returns the commit after the corrupt one, if the scan found it.
func (c *recovery) successor(bad uint64) *laterCommit {
	for i := range c.laterCommits {
		if c.laterCommits[i].header.sequence == bad+1 {
			return &c.laterCommits[i]
		}
	}
	return nil
}

// readToSegmentEnd returns a heap copy of the bytes from the location to the end of its segment, or
// nothing if the segment does not exist.
func (c *recovery) readToSegmentEnd(t *task.Task, at Location) ([]byte, error) {
	s := c.j.files.segment(at.Segment)
	if s == nil {
		return nil, nil
	}
	p := make([]byte, int(s.bytes)-int(at.Position))
	n, err := s.file.ReadAt(p, int64(at.Position)).Wait(t)
	return p[:n], err
}

// tableOf returns the corrupt commit's table, or the copy in its successor.
func (c *recovery) tableOf(
	t *task.Task, memory []byte, ownHeader commitHeader, intact bool, next *laterCommit,
) (table []byte, known bool, err error) {
	if intact {
		from := HeaderBytes + ownHeader.payload
		if table = memory[from : from+ownHeader.table]; record.Checksum(table) == ownHeader.tableSum {
			return table, true, nil
		}
	}
	if mutant.On(mutant.CopyOfTableIgnored) {
		return nil, false, nil
	}
	if next == nil {
		return nil, false, nil
	}
	p, err := c.readToSegmentEnd(t, next.at)
	if err != nil {
		return nil, false, err
	}
	h := &next.header
	from := HeaderBytes + int(h.payload) + int(h.table)
	if from+int(h.previousTable) > len(p) {
		return nil, false, nil
	}
	table = p[from : from+int(h.previousTable)]
	return table, record.Checksum(table) == h.previousSum, nil
}

func (c *recovery) replayCorrupt(sequence uint64, table []byte, location Location, memory []byte, reason string) error {
	after := Moment{Sequence: sequence - 1}
	return parseTable(table, func(e Entry) error {
		after.Entries += e.Kind.moments()
		if e.Bytes == 0 {
			return c.replayEntry(e, after, Location{}, nil)
		}
		var payload []byte
		if from := int(e.Position); from+int(e.Bytes) <= len(memory) {
			payload = memory[from : from+int(e.Bytes)]
		}
		c.j.Allow(e.Kind)
		return c.redo.CorruptEntry(e, after, Location{location.Segment, location.Position + e.Position}, payload, reason)
	})
}

// quarantine copies the corrupt commit to its own file, because its segment will be recycled. The
// copy is skipped if the disk is full.
func (c *recovery) quarantine(
	t *task.Task, sequence uint64, at Location, memory []byte, ownHeader commitHeader, intact bool, next *laterCommit,
) error {
	size := len(memory)
	if intact {
		size = int(ownHeader.total)
	} else if next != nil && next.at.Segment == at.Segment {
		size = int(next.at.Position - at.Position)
	}
	disk := c.j.env.Disk
	name := fmt.Sprintf("%s/quarantine-commit-%020d", c.j.options.Dir, sequence)
	file, err := disk.Open(name, env.OpenCreate).Wait(t)
	if err == nil {
		defer file.Close()
		if _, err = file.WriteAt(memory[:min(size, len(memory))], 0).Wait(t); err == nil {
			_, err = file.Sync().Wait(t)
		}
	}
	if err == nil || retryable(err) {
		return nil
	}
	return err
}
