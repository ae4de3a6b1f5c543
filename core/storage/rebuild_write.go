package storage

import (
	"cmp"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// planSetAside plans to keep every intact batch that the rebuilt log lacks (rule S26).
func (x *logRebuilder) planSetAside(t *task.Task) error {
	kept := &abandonedTail{log: x.log}
	unused := abandonedTail{log: x.log}
	for _, s := range x.unusedFiles() {
		if err := unused.addFromFile(t, s, 0, func(h *record.Header) bool { return h.Count > 0 }); err != nil {
			return err
		}
	}
	var others []abandonedBatch // copies of offsets that the log has
	for _, b := range append(unused.batches, x.journaled.copies()...) {
		if x.lacks(b.base, b.end, b.epoch) {
			kept.batches = append(kept.batches, b)
		} else {
			others = append(others, b)
		}
	}
	displaced, err := x.displaced(t, others)
	if err != nil {
		return err
	}
	for _, s := range x.files {
		for _, b := range x.rest[s] {
			if _, end := b.offsets(); !x.isCopied[batchFingerprint{b.base, b.crc}] && end > x.journaled.start {
				kept.batches = append(kept.batches, b)
			}
		}
	}
	kept.batches = slices.Concat(kept.batches, displaced, x.aborted)
	return x.planQuarantine(t, kept, x.log.Name)
}

// lacks reports whether the log neither has these offsets in this epoch, nor has deleted them.
func (x *logRebuilder) lacks(base, end record.Offset, epoch record.LeaderEpoch) bool {
	return x.holes.Overlaps(base, end) || end > x.end || end > x.start && x.log.epochs.At(base) != epoch
}

func (x *logRebuilder) unusedFiles() []*logSegment {
	return slices.DeleteFunc(slices.Clone(x.files), func(s *logSegment) bool { return x.log.segments.withBase(s.base) == s })
}

// unknownTopic is the topic name of set-aside batches whose partition is unknown. Their partition is
// the number that their log had, or 0.
const unknownTopic = "__unknown"

// planUnplaced plans to keep the journal's intact batches that belong to no rebuilt log.
func (r *rebuilder) planUnplaced(t *task.Task, gaps [][2]journal.Location) error {
	for number, j := range r.journaled.byNumber.All {
		if j.isPlaced || j.isDropped {
			continue
		}
		name, owner := j.name, "an earlier partition "+j.name
		if name == "" {
			name = fmt.Sprint(unknownTopic, "-", number)
			owner = "an unknown partition, as " + name
		}
		if err := r.planQuarantine(t, &abandonedTail{log: r.newLog(j.topicID, name), batches: j.copies()}, owner); err != nil {
			return err
		}
	}
	kept := &abandonedTail{log: r.newLog([16]byte{}, unknownTopic+"-0")}
	for _, gap := range gaps {
		if err := kept.addFromJournal(t, gap[0], gap[1]); err != nil {
			return err
		}
	}
	return r.planQuarantine(t, kept, "unknown partitions, as "+kept.log.Name)
}

// addFromJournal adds the intact batches in a range of the journal.
func (a *abandonedTail) addFromJournal(t *task.Task, from, to journal.Location) error {
	for ; from.Before(to); from = (journal.Location{Segment: from.Segment + 1}) {
		file := a.log.directory.journalFile(from)
		if file == nil {
			continue
		}
		size, err := file.Size().Wait(t)
		if err != nil {
			return err
		}
		if from.Segment == to.Segment {
			size = min(size, int64(to.Position))
		}
		err = eachIntactBatchIn(t, file, int64(from.Position), size, func(h *record.Header, p []byte, at int64) {
			b := newBatchInfo(p, h, journal.Location{Segment: from.Segment, Position: uint32(at)})
			a.batches = append(a.batches, abandonedBatch{batchInfo: b})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// planQuarantine plans one copy of each of the batches that is intact, and not yet set aside.
func (r *rebuilder) planQuarantine(t *task.Task, kept *abandonedTail, owner string) error {
	batches, isKept := kept.batches, make(map[batchFingerprint]bool)
	kept.batches = nil
	for _, b := range batches {
		p, err := kept.read(t, &b)
		if err != nil {
			return err
		}
		if h, err := record.ParseHeader(p); err == nil && h.Count > 0 && b.base >= 0 && !isKept[batchFingerprint{b.base, h.CRC}] {
			b.crc, isKept[batchFingerprint{b.base, h.CRC}] = h.CRC, true
			kept.batches = append(kept.batches, b)
		}
	}
	kept.window = nil
	kept.dropQuarantined(t)
	if len(kept.batches) == 0 {
		return nil
	}
	slices.SortStableFunc(kept.batches, func(a, b abandonedBatch) int { return cmp.Compare(a.base, b.base) })
	first, last := kept.batches[0].offsets()
	for i := range kept.batches {
		base, end := kept.batches[i].offsets()
		first, last = min(first, base), max(last, end)
	}
	r.notef("set aside: the intact batches among offsets %d to %d of %s", first, last-1, owner)
	r.writes = append(r.writes, func(t *task.Task) error {
		_, err := kept.copyIntact(t, QuarantineCommitted)
		return err
	})
	return nil
}

// write makes the directory hold exactly the log's segments, durably. The new segments come before any
// removal, because they copy from the other files. The unused files go before the others are trimmed,
// so that a repeated rebuild cannot join one of them to a trimmed segment.
func (x *logRebuilder) write(t *task.Task) error {
	l := x.log
	if err := x.prepareDir(t); err != nil {
		return err
	}
	for _, s := range l.segments {
		if err := x.syncCompacted(t, s); err != nil {
			return err
		}
		if err := x.writePlanned(t, s); err != nil {
			return err
		}
	}
	for _, s := range slices.Concat(x.files, l.segments) {
		for _, kind := range derivedKinds { // only the journal had their checksums
			if err := x.d.unlink(t, removal.Derived, l.dir.filePath(s, kind)); err != nil {
				return err
			}
		}
	}
	// A killed rebuild may have left a new segment whose name is not durable.
	if err := x.d.syncDir(t, l.dir.path()); err != nil {
		return err
	}
	if err := x.removeSegmentFiles(t, l, x.unusedFiles()); err != nil || len(l.segments) == 0 {
		return err
	}
	for _, s := range l.segments {
		if err := x.trimSegmentFile(t, l, s); err != nil {
			return err
		}
	}
	return l.importer().importLastBlock(t, l.segments[len(l.segments)-1])
}

// prepareDir gives the log a directory with its topic ID, and without files that await deletion.
func (x *logRebuilder) prepareDir(t *task.Task) error {
	d, pd := x.d, &x.log.dir
	if x.replacesDir {
		stray := pd.retiredName(segment.StrayPartition, fmt.Sprintf("%x", [16]byte(d.env.Random.UUID(env.StreamDirectoryID))))
		if _, err := d.env.Disk.Rename(pd.path(), d.options.Dir+"/"+stray).Wait(t); err != nil {
			return err
		}
		if err := d.syncDir(t, d.options.Dir); err != nil {
			return err
		}
		d.loadQuarantined(t, stray)
	}
	if !x.hasDir {
		if _, err := d.env.Disk.MkdirAll(pd.path()).Wait(t); err != nil {
			return err
		}
	}
	for _, name := range x.deleted { // each may still have its old name too
		if err := d.unlink(t, removal.Trashed, pd.path()+"/"+name); err != nil {
			return err
		}
	}
	return pd.ensureTopicID(t)
}

// syncCompacted syncs a segment that compaction has written. If that process was killed, the segment
// may be only in the page cache, and the rebuild is about to remove its input.
func (x *logRebuilder) syncCompacted(t *task.Task, s *logSegment) error {
	if !s.hasGenerationName || x.planned[s] != nil {
		return nil
	}
	file, err := x.d.env.Disk.Open(x.log.dir.segmentPath(s), env.OpenExisting).Wait(t)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = file.Sync().Wait(t)
	return err
}

// writePlanned writes the file of a planned segment. Until it is complete, it has the name of a
// deleted file, which a repeated rebuild removes.
func (x *logRebuilder) writePlanned(t *task.Task, s *logSegment) error {
	if x.planned[s] == nil {
		return nil
	}
	disk, path := x.d.env.Disk, x.log.dir.segmentPath(s)
	file, err := disk.Open(path+deletedSuffix, env.OpenNew).Wait(t)
	if err != nil {
		return err
	}
	defer file.Close()
	source, written := abandonedTail{log: x.log, batches: x.planned[s]}, int64(0)
	for len(source.batches) > 0 {
		chunk, err := source.nextChunk(t, &QuarantineItem{})
		if len(chunk) > 0 {
			_, err = file.WriteAt(chunk, written).Wait(t)
		}
		if err != nil {
			return err
		}
		written += int64(len(chunk))
	}
	if written != int64(s.size) {
		return fmt.Errorf("%s: batches have become unreadable: got %d bytes, want %d", path, written, s.size)
	}
	if _, err := file.Sync().Wait(t); err != nil {
		return err
	}
	if _, err := disk.Rename(path+deletedSuffix, path).Wait(t); err != nil {
		return err
	}
	delete(x.planned, s)
	return x.d.syncDir(t, x.log.dir.path())
}

// scanPlanned is Log.ScanImported for a planned segment.
func (r *rebuilder) scanPlanned(t *task.Task, l *Log, s *logSegment, from, to record.Offset, visit func([]byte) error) error {
	reader := abandonedTail{log: l}
	for _, b := range r.planned[s] {
		if b.end <= from || b.base >= to {
			continue
		}
		p, err := reader.read(t, &b)
		if err == nil && p == nil {
			err = fmt.Errorf("offset %d of %s has become unreadable", b.base, l.Name)
		}
		if err == nil {
			err = visit(p)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
