package journal

import (
	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
)

// Salvager is a Replayer that copies what is intact in the commits that recovery drops. A corrupt
// commit that nothing declares durable looks like a torn write, so they may have been acknowledged
// (rule J3).
type Salvager interface {
	// Salvage is called after the replay, and before the dropped commits are overwritten. The
	// entries are in journal order. Their payloads may hold anything, and j serves only reads.
	Salvage(t *task.Task, j *Journal, entries []DroppedEntry) error
}

// DroppedEntry is an entry of a commit that recovery drops.
type DroppedEntry struct {
	Entry
	At Location // of the payload
}

// File returns the segment file that holds a location, or nil. The caller may only read it.
func (j *Journal) File(at Location) env.File {
	if s := j.files.segment(at.Segment); s != nil {
		return s.file
	}
	return nil
}

// salvage passes the entries of the commits beyond the end of the chain to redo. Each table is taken
// from its own commit, or from the copy in the next one (rule J5).
func (c *recovery) salvage(t *task.Task, redo Replayer) error {
	salvager, ok := redo.(Salvager)
	if !ok {
		return nil
	}
	var entries []DroppedEntry
	listed, end := c.j.sequence, c.j.position // the last commit whose table was intact, and its end
	add := func(sequence uint64, at Location, table []byte, sum uint32) {
		if sequence <= listed || record.Checksum(table) != sum {
			return
		}
		listed = sequence
		_ = parseTable(table, func(e Entry) error { // the entries before a malformed one are still of use
			entries = append(entries, DroppedEntry{e, Location{at.Segment, at.Position + e.Position}})
			return nil
		})
	}
	for i := range c.laterCommits {
		later := &c.laterCommits[i]
		h, at := &later.header, later.at
		tables := make([]byte, h.table+h.previousTable)
		if _, err := c.j.File(at).ReadAt(tables, int64(at.Position)+HeaderBytes+int64(h.payload)).Wait(t); err != nil {
			return err
		}
		add(h.sequence-1, candidateLocations(end, later)[0], tables[h.table:], h.previousSum)
		add(h.sequence, at, tables[:h.table], h.tableSum)
		if end = at; listed == h.sequence {
			end.Position += h.total
		}
	}
	if len(entries) == 0 {
		return nil
	}
	return salvager.Salvage(t, c.j, entries)
}
