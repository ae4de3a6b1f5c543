package journal

import (
	"bytes"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
)

// Remains is what is intact in a journal that Open rejects.
type Remains struct {
	State []byte // of the newest intact checkpoint, or nil
	// Entries follow that checkpoint, in order. Their payloads may hold anything, and At is zero if
	// the location is unknown.
	Entries []DroppedEntry
	// Covered are the appends before the checkpoint that are not overwritten yet.
	Covered []DroppedEntry
	// Gaps are the ranges, each as its start and its end, that held commits whose tables are lost.
	Gaps [][2]Location

	JournalID    [16]byte // zero if nothing is intact
	LastSequence uint64   // of the last commit that has left a trace
}

// ReadRemains reads the journal files with these names, which must be sorted. It needs neither a
// checkpoint nor segment headers, because each commit identifies itself (rule J2). It ignores the
// journal of another directory. It fails on a newer format, or if read does.
func ReadRemains(
	t *task.Task, directory [16]byte, names []string, read func(t *task.Task, name string) ([]byte, error),
) (Remains, error) {
	r := &remainsReader{directory: directory}
	for _, name := range names {
		if _, isSegment := segmentNumber(name); isSegment {
			continue
		}
		p, err := read(t, name)
		if err != nil {
			return Remains{}, err
		}
		c, ok, err := parseCheckpoint(p)
		if err != nil {
			return Remains{}, err
		}
		if ok && c.id.directory == directory && c.number >= r.checkpoint.number {
			r.checkpoint, r.journalID = c, c.id.journal
		}
	}
	for _, name := range names {
		number, isSegment := segmentNumber(name)
		if !isSegment || number == spareNumber {
			continue
		}
		p, err := read(t, name)
		if err != nil {
			return Remains{}, err
		}
		r.scanSegment(number, p)
	}
	return r.remains()
}

// remainsReader collects the commits of a damaged journal.
type remainsReader struct {
	directory  [16]byte
	journalID  [16]byte // zero until it is known
	checkpoint checkpoint
	generation uint64
	commits    []remainingCommit // after the checkpoint, by ascending sequence
	covered    []DroppedEntry
}

// remainingCommit is a commit whose header or table is intact.
type remainingCommit struct {
	sequence uint64
	at, end  Location // zero if unknown
	table    []byte
	hasTable bool
}

func (r *remainsReader) scanSegment(number uint32, memory []byte) {
	if id, _, ok, _ := parseSegmentHeader(memory, number); ok && id.directory != r.directory {
		return
	}
	for at := segmentHeaderBytes; at+HeaderBytes <= len(memory); at += env.BlockBytes {
		id := r.journalID
		if id == [16]byte{} {
			id = [16]byte(memory[at+8:])
		}
		h, _, ok := parseHeader(memory[at:], id)
		switch {
		case !ok || h.at != (Location{number, uint32(at)}):
		case h.sequence <= r.checkpoint.sequence:
			r.addCovered(&h, memory)
		case h.generation >= r.generation && !r.checkpoint.hasDropped(&h):
			r.journalID, r.generation = id, h.generation
			r.add(&h, memory)
		}
	}
}

func (r *remainsReader) addCovered(h *commitHeader, memory []byte) {
	table, _ := verifiedCopy(memory, int(h.at.Position)+HeaderBytes+int(h.payload), h.table, h.tableSum)
	_ = parseTable(table, func(e Entry) error { // the checkpoint has whatever the other entries did
		if e.Kind == Append {
			r.covered = append(r.covered, DroppedEntry{e, Location{h.at.Segment, h.at.Position + e.Position}})
		}
		return nil
	})
}

// add adds a commit, and completes its predecessor from the copy of that one's table (rule J5).
func (r *remainsReader) add(h *commitHeader, memory []byte) {
	// A recovery has dropped the commits whose sequences a later generation uses again.
	for len(r.commits) > 0 && r.last().sequence >= h.sequence {
		r.commits = r.commits[:len(r.commits)-1]
	}
	from := int(h.at.Position) + HeaderBytes + int(h.payload)
	previous, hasPrevious := verifiedCopy(memory, from+int(h.table), h.previousTable, h.previousSum)
	switch last := r.last(); {
	case !hasPrevious:
	case last.sequence == h.sequence-1:
		last.table, last.hasTable = previous, true
	default:
		at := locateByTable(memory, previous, h.at)
		if at.Before(last.end) { // an earlier commit has an equal table
			at = Location{}
		}
		if last.sequence == h.sequence-2 && last.end.Segment != 0 {
			at = candidateLocations(last.end, &laterCommit{at: h.at})[0]
		}
		r.commits = append(r.commits, remainingCommit{h.sequence - 1, at, h.at, previous, true})
	}
	c := remainingCommit{sequence: h.sequence, at: h.at, end: Location{h.at.Segment, h.at.Position + h.total}}
	c.table, c.hasTable = verifiedCopy(memory, from, h.table, h.tableSum)
	r.commits = append(r.commits, c)
}

// last returns the last commit, which at first is the checkpoint's.
func (r *remainsReader) last() *remainingCommit {
	if len(r.commits) == 0 {
		return &remainingCommit{sequence: r.checkpoint.sequence, end: r.checkpoint.next}
	}
	return &r.commits[len(r.commits)-1]
}

func verifiedCopy(memory []byte, from int, size, sum uint32) ([]byte, bool) {
	if from+int(size) > len(memory) || record.Checksum(memory[from:][:size]) != sum {
		return nil, false
	}
	return bytes.Clone(memory[from:][:size]), true
}

// locateByTable returns the location of the commit before next, by searching for its table, which
// follows its payload. It returns zero if that table is not in the segment.
func locateByTable(memory, table []byte, next Location) Location {
	payloadEnd := HeaderBytes
	_ = parseTable(table, func(e Entry) error { // remains reports a malformed table
		payloadEnd = max(payloadEnd, int(e.Position+e.Bytes))
		return nil
	})
	for at := int(next.Position) - roundUp(payloadEnd+len(table)); at >= segmentHeaderBytes; at -= env.BlockBytes {
		if bytes.HasPrefix(memory[at+payloadEnd:], table) {
			return Location{next.Segment, uint32(at)}
		}
	}
	return Location{}
}

func (r *remainsReader) remains() (found Remains, err error) {
	found.Covered, found.JournalID, found.LastSequence = r.covered, r.journalID, r.last().sequence
	if r.checkpoint.state != nil {
		found.State = r.checkpoint.joinedState()
	}
	sequence, end := r.checkpoint.sequence, r.checkpoint.next // of the last commit with a located table
	for _, c := range r.commits {
		isLocated := c.at.Segment != 0
		err := parseTable(c.table, func(e Entry) error {
			entry := DroppedEntry{Entry: e}
			if isLocated {
				entry.At = Location{c.at.Segment, c.at.Position + e.Position}
			}
			found.Entries = append(found.Entries, entry)
			return nil
		})
		if err != nil {
			return Remains{}, err
		}
		if !c.hasTable || !isLocated {
			continue
		}
		if c.sequence > sequence+1 && end.Segment != 0 {
			found.Gaps = append(found.Gaps, [2]Location{end, c.at})
		}
		sequence, end = c.sequence, c.end
	}
	if last := r.last(); last.sequence > sequence && end.Segment != 0 {
		found.Gaps = append(found.Gaps, [2]Location{end, last.end})
	}
	return found, nil
}
