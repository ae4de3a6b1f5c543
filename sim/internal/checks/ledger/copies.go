package ledger

import (
	"encoding/binary"
	"iter"
	"path"
	"slices"
	"strings"

	"barnabas/sim/internal/checks/violation"
)

// Copies is the ledger of copies. It checks the invariant LastCopyRemoved: every record that was
// acknowledged or consumed has an intact copy on some disk or in the object store (rule O9).
//
// A copy is a batch with a valid CRC that has the record at its offset. It may be in a journal, in
// a segment file of any directory, or in a quarantine file, and no broker needs to know of it.
// What must exist follows only from the Ledger: the clients' acknowledgements, deletions and
// retention configs, and ForgetFrom. A log start offset that these do not justify releases nothing.
// The records of each CommittedLog are required too.
type Copies struct {
	ledger    *Ledger
	logs      []*CommittedLog
	disks     iter.Seq[Image]
	objects   iter.Seq[*Object]
	corrupted []Run             // see ReleaseCorrupted
	parsed    map[batchID][]Run // all replicas of a batch are decompressed only once
	lastFound filePosition      // where the last search of files found its last record
}

// filePosition is a position in an earlier listing of a disk.
type filePosition struct {
	disk  int
	names []string
	index int
}

// nearbyFiles is how many names on each side of lastFound are searched first. Segments are removed in
// order, so the removal of thousands then needs only a few searches of whole disks.
const nearbyFiles = 32

// batchID identifies the contents of a batch with a valid CRC.
type batchID struct {
	base int64
	size int
	crc  uint32
}

// NewCopies returns the ledger of copies for a cluster's disks and stored objects. Each check
// iterates over them again, and is done with an image before it takes the next.
func NewCopies(l *Ledger, disks iter.Seq[Image], objects iter.Seq[*Object]) *Copies {
	return &Copies{ledger: l, disks: disks, objects: objects, parsed: make(map[batchID][]Run)}
}

// MayHoldCopies reports whether the file is a quarantine file, or a segment file of a topic
// under any of the names that it can have. name is relative to the data directory.
func MayHoldCopies(name string) bool {
	return strings.HasPrefix(name, "quarantine-") || strings.Contains(path.Base(name), ".log") && !strings.HasPrefix(name, "__cluster_metadata")
}

// RecordsFrom returns the records of a file's intact batches that end after the position.
func (c *Copies) RecordsFrom(file []byte, position int) (runs []Run) {
	for b := range IntactBatches(file) {
		if b.Position+b.Size <= position {
			continue
		}
		batch := file[b.Position:][:b.Size]
		id := batchID{b.Base, b.Size, binary.BigEndian.Uint32(batch[17:])}
		parsed, ok := c.parsed[id]
		if !ok {
			parsed, _ = appendRuns(nil, batch) // malformed records are not copies
			c.parsed[id] = parsed
		}
		runs = append(runs, parsed...)
	}
	return runs
}

// ReleaseCorrupted releases the records that a file had before a fault corrupted it, and no longer has.
func (c *Copies) ReleaseCorrupted(before, after []byte) {
	intact := c.RecordsFrom(after, 0)
	for _, run := range c.RecordsFrom(before, 0) {
		if !slices.Contains(intact, run) {
			c.corrupted = append(c.corrupted, run)
		}
	}
}

// CheckAll checks every required record, and reports whether each has a copy. when describes the
// moment for a violation.
func (c *Copies) CheckAll(when string) bool {
	missing := newRecordSet()
	for name, p := range c.ledger.partitions {
		missing.values[name] = slices.Repeat([]bool{true}, len(p.slots))
	}
	for _, l := range c.logs {
		for run := range l.required {
			missing.others[run] = true
		}
	}
	return c.check(missing, "", when)
}

// CheckRemoved checks the required records among those that were just removed from a file, and
// reports whether each has another copy. It searches the file's directory dir first.
func (c *Copies) CheckRemoved(removed []Run, dir, when string) bool {
	missing := newRecordSet()
	c.mark(missing, removed, true)
	isRemoved := missing.others
	missing.others = make(map[Run]bool)
	for _, l := range c.logs {
		if !slices.ContainsFunc(removed, l.has) {
			continue
		}
		for run := range l.required {
			if isRemoved[run] {
				missing.others[run] = true
			}
		}
	}
	return c.check(missing, dir, when)
}

// recordSet is a set of records.
type recordSet struct {
	values map[Partition][]bool // the ledger's records, by offset
	others map[Run]bool         // by fingerprint
}

func newRecordSet() recordSet { return recordSet{make(map[Partition][]bool), make(map[Run]bool)} }

func (s recordSet) isEmpty() bool { return len(s.values)+len(s.others) == 0 }

// check reads the store and then one disk after the other, until it has found all the records.
func (c *Copies) check(missing recordSet, firstDir, when string) bool {
	c.mark(missing, c.corrupted, false)
	if c.dropReleased(missing); missing.isEmpty() {
		return true
	}
	for o := range c.objects {
		c.mark(missing, o.Runs, false)
	}
	if firstDir != "" {
		c.searchNearLastFound(missing)
	}
	for disk, image := range c.numberedDisks {
		if c.dropReleased(missing); !missing.isEmpty() {
			c.searchFiles(missing, disk, image, firstDir)
		}
		if c.dropReleased(missing); !missing.isEmpty() {
			c.searchJournal(missing, image)
		}
	}
	c.dropReleased(missing)
	for _, name := range c.ledger.sortedPartitions {
		if last := len(missing.values[name]) - 1; last >= 0 {
			s := c.ledger.partitions[name].slots[last]
			c.ledger.reportf("LastCopyRemoved", "%s offset %d was %s, but no disk or object has an intact copy %s",
				name, violation.Offset(last), obligationText(s.acked), when)
		}
	}
	for _, l := range c.logs {
		if missing.isEmpty() {
			break
		}
		for run := range l.required {
			if missing.others[run] {
				c.ledger.reportf("LastCopyRemoved", "%s offset %d was committed, but no disk or object has an intact copy %s",
					violation.Partition(l.name), violation.Offset(run.Base), when)
				break
			}
		}
	}
	return missing.isEmpty()
}

func (c *Copies) numberedDisks(yield func(int, Image) bool) {
	disk := 0
	for image := range c.disks {
		if !yield(disk, image) {
			return
		}
		disk++
	}
}

func (c *Copies) searchNearLastFound(missing recordSet) {
	last := c.lastFound
	for disk, image := range c.numberedDisks {
		if disk != last.disk {
			continue
		}
		for i := max(last.index-nearbyFiles, 0); i < min(last.index+nearbyFiles, len(last.names)); i++ {
			if c.searchFile(missing, image, filePosition{disk, last.names, i}) {
				return
			}
		}
	}
}

func (c *Copies) searchFiles(missing recordSet, disk int, image Image, firstDir string) {
	names, prefix := image.Files(), firstDir+"/"
	for _, isFirst := range []bool{true, false} {
		for i, name := range names {
			if strings.HasPrefix(name, prefix) == isFirst && c.searchFile(missing, image, filePosition{disk, names, i}) {
				return
			}
		}
	}
	c.mark(missing, c.RecordsFrom(fileUnderRepair(image), 0), false)
}

// searchFile reads a file, which may no longer exist, and reports whether all records are found now.
func (c *Copies) searchFile(missing recordSet, image Image, at filePosition) bool {
	name := at.names[at.index]
	if !MayHoldCopies(name) {
		return false
	}
	file, _ := image.Read(name)
	c.mark(missing, c.RecordsFrom(file, 0), false)
	c.dropReleased(missing)
	if missing.isEmpty() {
		c.lastFound = at
	}
	return missing.isEmpty()
}

// searchJournal finds the records that a replay would restore. Those that a later entry removes
// are not copies, although their bytes remain until the journal segment is reused.
func (c *Copies) searchJournal(missing recordSet, image Image) {
	j := newJournalReader(image)
	_ = j.read() // LogStructure reports contradictory commits; those before them are still copies
	for _, log := range j.logs {
		for _, t := range log.truncations {
			for i := range log.Runs[:t.runs] {
				run := &log.Runs[i]
				run.Count = int32(min(int64(run.Count), max(t.end-run.Base, 0)))
			}
		}
		log.Runs = slices.DeleteFunc(log.Runs, func(r Run) bool { return r.Base+int64(r.Count) <= log.LocalStart })
		c.mark(missing, log.Runs, false)
		for _, file := range log.filesWithPartialBlocks(image) {
			c.mark(missing, c.RecordsFrom(file, 0), false)
		}
	}
}

// mark adds the records to the set or removes them. It ignores a Value that the ledger does not
// have at that offset.
func (c *Copies) mark(set recordSet, runs []Run, isMember bool) {
	for _, run := range runs {
		if int(run.First.Producer) >= len(c.ledger.producers) {
			if isMember {
				set.others[run] = true
			} else {
				delete(set.others, run)
			}
			continue
		}
		name := c.ledger.producers[run.First.Producer].Partition
		slots, members := c.ledger.stateOf(name).slots, set.values[name]
		if members == nil && isMember {
			members = make([]bool, len(slots))
			set.values[name] = members
		}
		for offset := max(run.Base, 0); offset < min(run.Base+int64(run.Count), int64(len(members))); offset++ {
			if slots[offset].value == (Value{run.First.Producer, run.First.Number + uint32(offset-run.Base)}) {
				members[offset] = isMember
			}
		}
	}
}

// dropReleased shortens each partition of the set to its last required member, and drops those
// without one. Deletions and retention release only prefixes, so the last member decides.
func (c *Copies) dropReleased(set recordSet) {
	for name, members := range set.values {
		p, end := c.ledger.partitions[name], len(members)
		for end > 0 && !(members[end-1] && (p.slots[end-1].acked || p.slots[end-1].read)) {
			end--
		}
		set.values[name] = members[:end]
		if _, isReleased := c.ledger.mayStartAt(p, int64(end)); isReleased || p.deleteRequested {
			delete(set.values, name)
		}
	}
}
