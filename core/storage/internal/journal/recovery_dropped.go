package journal

import (
	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
)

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
	return redo.Salvage(t, c.j, entries)
}
