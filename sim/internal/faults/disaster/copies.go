package disaster

import (
	"bytes"
	"maps"
	"math"
	"path"
	"slices"
	"strings"

	"barnabas/core/env"
	"barnabas/core/storage"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/simdisk"
)

// recordID identifies a record by its place and its contents.
type recordID struct {
	log    string // "" in the object store
	offset int64
	value  ledger.Value
}

type recordSet map[recordID]bool

func (s recordSet) add(log string, runs []ledger.Run) {
	for _, run := range runs {
		for i := range run.Count {
			s[recordID{log, run.Base + int64(i), ledger.Value{Producer: run.First.Producer, Number: run.First.Number + uint32(i)}}] = true
		}
	}
}

// intactImage returns the node's directory without unreadable blocks, and without the batches that
// are damaged only where their checksum does not reach.
func (n *node) intactImage(isDurable bool) ledger.Image {
	files, read, corruptions := n.Disk.Files(), n.Disk.Bytes, n.Disk.Corruptions()
	if isDurable {
		files, read = n.Disk.DurableFiles(), n.Disk.DurableBytes
	}
	var names []string
	for _, file := range files {
		names = append(names, strings.TrimPrefix(file, view.DataDir+"/"))
	}
	return ledger.Image{Files: func() []string { return names }, Read: func(name string) ([]byte, bool) {
		file := view.DataDir + "/" + name
		p, exists := read(file)
		if !slices.ContainsFunc(corruptions, func(c simdisk.Corruption) bool { return c.Path == file }) {
			return p, exists
		}
		for _, c := range corruptions {
			if at := c.Block * env.BlockBytes; c.Path == file && c.Fault == unreadableBlock && at < len(p) {
				copy(p[at:], bytes.Repeat([]byte{0xee}, env.BlockBytes))
			}
		}
		original, _ := n.Disk.UncorruptedBytes(file)
		for b := range ledger.IntactBatches(p) {
			if batch := p[b.Position:][:b.Size]; !bytes.HasPrefix(original[min(b.Position, len(original)):], batch) {
				copy(batch, bytes.Repeat([]byte{0xee}, b.Size)) // zeros could restore a batch that it overwrote
			}
		}
		return p, exists
	}}
}

// unreadableBlock is the code of that fault in a simdisk.Corruption.
const unreadableBlock = "D8"

// addAllCopies adds the intact records of the image's segments, its journal and what it has set aside.
func (d *disaster) addAllCopies(to recordSet, image ledger.Image) {
	held, _ := ledger.NewReader().Read(image) // the commits before a contradiction are still copies
	for _, log := range held.Logs {
		to.add(log.Name, log.Runs)
	}
	d.addSegments(to, image)
	d.addSetAside(to, image)
}

// addCopies is addAllCopies without the leftovers of a batch that was destroyed in a segment, which
// may remain in released journal space or in a file that compaction has replaced.
func (d *disaster) addCopies(to recordSet, n *node, isDurable bool) {
	image := n.intactImage(isDurable)
	destroyed := d.destroyedRecords(n, image)
	held, _ := ledger.NewReader().Read(image)
	inSegments, ends := make(recordSet), make(map[string]int64)
	d.addSegments(inSegments, image)
	for _, log := range held.Logs {
		ends[log.Name] = max(ends[log.Name], log.End)
		found := make(recordSet)
		found.add(log.Name, log.Runs)
		for id := range found {
			if log.LocalStart <= id.offset && !destroyed[id] {
				to[id] = true
			}
		}
	}
	for id := range inSegments {
		// A directory without a log may await its deletion.
		if end, hasLog := ends[id.log]; hasLog && id.offset >= end || len(held.Logs) == 0 {
			to[id] = true
		}
	}
	d.addSetAside(to, image)
}

// destroyedRecords returns the records that a segment of the node has lost to the damage.
func (d *disaster) destroyedRecords(n *node, image ledger.Image) recordSet {
	destroyed := make(recordSet)
	for name, runs := range n.undamaged {
		file, _ := image.Read(name)
		left := d.parser.RecordsFrom(file, 0)
		destroyed.add(path.Dir(name), slices.DeleteFunc(slices.Clone(runs), func(r ledger.Run) bool { return slices.Contains(left, r) }))
	}
	return destroyed
}

func (d *disaster) addSegments(to recordSet, image ledger.Image) {
	for _, name := range image.Files() {
		if isSegment(name) {
			file, _ := image.Read(name)
			to.add(path.Dir(name), d.parser.RecordsFrom(file, 0))
		}
	}
}

// noteUndamaged records what the segments in a directory have, or had before they were corrupted.
func (d *disaster) noteUndamaged(n *node, dir string) {
	for _, name := range n.Disk.Names(dir) {
		if key := path.Base(dir) + "/" + name; isSegment(name) && n.undamaged[key] == nil {
			file, _ := n.Disk.UncorruptedBytes(dir + "/" + name)
			n.undamaged[key] = d.parser.RecordsFrom(file, 0)
		}
	}
}

// addSetAside adds the records that `barnabas quarantine` would find.
func (d *disaster) addSetAside(to recordSet, image ledger.Image) {
	for _, name := range image.Files() {
		top, _, _ := strings.Cut(name, "/")
		if item, ok := storage.ParseQuarantineName(top); ok && ledger.MayHoldCopies(name) {
			file, _ := image.Read(name)
			to.add(logName(item.Topic, item.Partition), d.parser.RecordsFrom(file, 0))
		}
	}
}

// releaseDestroyed drops the required records of which no disk has a copy. If power losses are to
// follow, only synced copies count.
func (d *disaster) releaseDestroyed() {
	copies, before := make(recordSet), len(d.required)
	for _, n := range d.nodes {
		d.addCopies(copies, n, d.countsOnlySynced)
	}
	maps.DeleteFunc(d.required, func(id recordID, _ requirement) bool { return !copies[id] })
	d.tracef("%d of %d acknowledged records have an intact copy", len(d.required), before)
}

// requireAcknowledgedInOrigin requires the records of the origin's ledger that have a copy. A client
// may have deleted some of them without a response.
func (d *disaster) requireAcknowledgedInOrigin() {
	copies, acknowledged, l := make(recordSet), make(recordSet), d.origin.Checks.Ledger
	for _, n := range d.nodes {
		for _, c := range n.Disk.Corruptions() {
			d.noteUndamaged(n, path.Dir(c.Path))
		}
		d.addCopies(copies, n, false)
		clear(n.undamaged)
	}
	for _, p := range l.Partitions() {
		log := &ledger.Log{Name: p.String(), End: math.MaxInt64}
		log.Topic, _ = l.TopicID(p)
		for id := range copies {
			if id.log == log.Name {
				log.Runs = append(log.Runs, ledger.Run{Base: id.offset, First: id.value, Count: 1})
			}
		}
		acknowledged.add(log.Name, l.RequiredFrom(p, l.Start(p), ledger.DiskContents{Logs: map[uint64]*ledger.Log{1: log}}))
	}
	for id := range acknowledged {
		d.required[id] = requirement{mayBeTrimmed: true}
	}
	d.tracef("%d acknowledged records have an intact copy", len(d.required))
}
