package storage

import (
	"errors"
	"math"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/ordered"
	"barnabas/core/record"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// Recovery ends a log at its first torn write, which it cannot always tell from corruption of
// acknowledged records (rules J3, J13, K1). So it first copies the intact batches that it gives up
// to a quarantine file (rule S26).

// abandonedBatch is a batch that recovery gives up. It may be in the journal, in its segment file,
// in both or in neither.
type abandonedBatch struct {
	batchInfo
	segment *logSegment // nil if no file can have it
	content []byte      // if not nil, the batch itself

	between corrupt.Range // if the header's offsets are impossible: the range that has the real ones
}

// confine records that the batch lies between two offsets, whatever its header says. Otherwise a
// corrupt base offset could make it pass for a deleted batch. end is math.MaxInt64 if it is unknown.
func (b *abandonedBatch) confine(base, end record.Offset) {
	count := b.end - b.base
	if base <= b.base && b.base <= end-count {
		return
	}
	if end == math.MaxInt64 || end < base+count {
		end = base + count
	}
	b.between = corrupt.Range{Base: base, End: end}
}

// offsets returns a range that contains the batch's real offsets, as far as those are known. The range
// does not begin within the header's offsets, because an export would omit the records before it.
func (b *abandonedBatch) offsets() (base, end record.Offset) {
	switch {
	case b.between.End == 0:
		return b.base, b.end
	case 0 <= b.base && b.base < b.between.Base && b.between.Base < b.end:
		return b.base, b.between.End
	}
	return b.between.Base, b.between.End
}

// abandonedTail is the batches that recovery gives up in one log.
type abandonedTail struct {
	log     *Log
	batches []abandonedBatch

	// window is the read-ahead of the segment file with this key, from this position on.
	window         []byte
	windowKey      segmentKey
	windowPosition uint32
}

// Salvage sets aside the intact batches of the commits that recovery drops.
func (r replayer) Salvage(t *task.Task, j *journal.Journal, entries []journal.DroppedEntry) error {
	r.d.journal = j
	var byLog ordered.Map[LogNumber, *abandonedTail]
	var tails []*abandonedTail
	for _, e := range entries {
		number := LogNumber(e.Log)
		tail := byLog.At(number)
		if tail == nil {
			l := r.d.logs.At(number)
			if e.Kind == journal.Create && len(e.Body) >= createEntryBytes {
				l = r.decodeCreate(e.Entry)
			}
			if l == nil {
				continue
			}
			tail = &abandonedTail{log: l}
			byLog.Set(number, tail)
			tails = append(tails, tail)
		}
		tail.addEntry(e)
	}
	return forEachParallel(t, "set aside dropped commits", concurrentScans, tails,
		func(t *task.Task, tail *abandonedTail) error { return tail.setAside(t, QuarantineTail) })
}

// addEntry adds the batches that an entry appends.
func (a *abandonedTail) addEntry(e journal.DroppedEntry) {
	if e.Kind == journal.Append {
		b := abandonedBatch{batchInfo: batchOfEntry(e)}
		if b.segment, b.position = a.fileEnd(); b.segment == nil || e.Flags&journal.FlagStartsSegment != 0 {
			b.segment, b.position = &logSegment{base: b.base}, 0
		}
		a.batches = append(a.batches, b)
	}
	if e.Kind != journal.Filed && e.Kind != journal.Written {
		return
	}
	if large, err := decodeLargeAppendEntry(&e.Entry); err == nil {
		s := &logSegment{base: large.segmentBase}
		for _, b := range large.batches {
			a.batches = append(a.batches, abandonedBatch{batchInfo: b, segment: s})
		}
	}
}

// batchOfEntry describes the batch of an Append or Relocated entry.
func batchOfEntry(e journal.DroppedEntry) batchInfo {
	b := batchInfo{
		base: record.Offset(e.Base), end: record.Offset(e.End), epoch: record.LeaderEpoch(e.Epoch),
		location: e.At, bytes: e.Bytes, producerID: record.NoProducer,
	}
	b.decodeProducer(e.Body)
	return b
}

// batchInFile describes the batch at a position of a segment file.
func batchInFile(s *logSegment, h *record.Header, p []byte, at int64) abandonedBatch {
	b := newBatchInfo(p, h, journal.Location{})
	b.position, b.crc = uint32(at), h.CRC
	return abandonedBatch{batchInfo: b, segment: s}
}

// fileEnd returns where writeback would have put the next batch, or nil if there is no segment.
func (a *abandonedTail) fileEnd() (*logSegment, uint32) {
	if n := len(a.batches); n > 0 {
		last := &a.batches[n-1]
		return last.segment, last.position + last.bytes
	}
	if n := len(a.log.segments); n > 0 {
		return a.log.segments[n-1], a.log.segments[n-1].size
	}
	return nil, 0
}

// addFile adds the intact batches of a segment file from a position on.
func (a *abandonedTail) addFile(t *task.Task, s *logSegment, from uint32) error {
	return a.addFromFile(t, s, from, func(*record.Header) bool { return true })
}

// addFromFile is addFile for the batches that match.
func (a *abandonedTail) addFromFile(t *task.Task, s *logSegment, from uint32, matches func(*record.Header) bool) error {
	file, err := a.log.directory.env.Disk.Open(a.log.dir.segmentPath(s), env.OpenExisting).Wait(t)
	if err != nil {
		return err
	}
	defer file.Close()
	size, err := file.Size().Wait(t)
	if err != nil {
		return err
	}
	return eachIntactBatchIn(t, file, int64(from), size, func(h *record.Header, p []byte, at int64) {
		if matches(h) {
			a.batches = append(a.batches, batchInFile(s, h, p, at))
		}
	})
}

// salvageFrom sets aside the intact batches of the log's tail from an offset on.
func (la *largeAppender) salvageFrom(t *task.Task, from record.Offset) error {
	l := la.log
	a := abandonedTail{log: l}
	for _, b := range l.tail[l.tail.search(from):] {
		a.batches = append(a.batches, abandonedBatch{batchInfo: b, segment: l.segments.containing(b.base)})
	}
	return a.setAside(t, QuarantineTail)
}

// setAside copies the intact batches to a quarantine file. On a full disk it gives up a
// QuarantineTail (rule J15), and fails for committed records.
func (a *abandonedTail) setAside(t *task.Task, kind string) error {
	l := a.log
	item, err := a.copyIntact(t, kind)
	switch talk := l.directory.env.Log; {
	case item.Base < 0: // no batch is intact
	case err == nil:
		event.StorageTornTailSetAside.Logf(talk,
			"%s ends at a torn write; the intact records after its end were set aside in %s (barnabas quarantine list)",
			l.Name, item.Name)
	case kind == QuarantineTail && lacksSpace(err):
		event.StorageTailNotSetAside.Logf(talk, "uncommitted offsets %d to %d of %s are truncated without a copy: %v",
			item.Base, item.End-1, l.Name, err)
		return nil
	}
	return err
}

// copyIntact writes the quarantine file. If no batch is intact, it writes none, and the item's Base is -1.
func (a *abandonedTail) copyIntact(t *task.Task, kind string) (QuarantineItem, error) {
	defer func() { a.window = nil }() // a recovery may have thousands of tails
	l, item := a.log, a.log.newQuarantineItem(kind, -1, -1)
	chunk, err := a.nextChunk(t, &item)
	if len(chunk) == 0 || err != nil {
		return item, err
	}
	err = writeQuarantineFile(t, l, &item, func(t *task.Task, file env.File, item *QuarantineItem) (err error) {
		crc := uint32(0)
		for len(chunk) > 0 && err == nil {
			if _, err := file.WriteAt(chunk, item.Bytes).Wait(t); err != nil {
				return err
			}
			crc, item.Bytes = record.UpdateChecksum(crc, chunk), item.Bytes+int64(len(chunk))
			chunk, err = a.nextChunk(t, item)
		}
		item.Name = item.fileName(crc)
		return err
	})
	return item, err
}

// nextChunk consumes batches until it has about simhook.KnobScanBytes of intact ones, and returns those. It
// extends the item's range to cover them.
func (a *abandonedTail) nextChunk(t *task.Task, item *QuarantineItem) (chunk []byte, err error) {
	for ; len(a.batches) > 0 && len(chunk) < a.log.scanBytes(); a.batches = a.batches[1:] {
		b := &a.batches[0]
		p, err := a.read(t, b)
		if err != nil {
			return nil, err
		}
		if p == nil {
			continue
		}
		base, end := b.offsets()
		if item.Base < 0 || base < item.Base {
			item.Base = base
		}
		chunk, item.End = append(chunk, p...), max(item.End, end)
	}
	return chunk, nil
}

// read returns an intact copy of the batch, or nil.
func (a *abandonedTail) read(t *task.Task, b *abandonedBatch) (p []byte, err error) {
	p = b.content
	if !b.bypassesJournal() {
		p = make([]byte, b.bytes)
		if file := a.log.directory.journalFile(b.location); file != nil {
			err = readOrZero(t, file, p, int64(b.location.Position))
		}
	}
	if err == nil && b.segment != nil && !b.isIntact(p) {
		p, err = a.readSegment(t, b)
	}
	if err != nil || !b.isIntact(p) {
		return nil, err
	}
	return p, nil
}

// readSegment returns what the segment file has in the batch's place, or nil if there is no file.
func (a *abandonedTail) readSegment(t *task.Task, b *abandonedBatch) ([]byte, error) {
	from := int(b.position) - int(a.windowPosition)
	key := segmentKey{b.segment.base, b.segment.generation}
	if a.windowKey == key && from >= 0 && from+int(b.bytes) <= len(a.window) {
		return a.window[from:][:b.bytes], nil
	}
	var file env.File
	err := a.log.directory.files.retryWithEviction(t, func(t *task.Task) (err error) {
		file, err = a.log.directory.env.Disk.Open(a.log.dir.filePath(b.segment, segment.Log), env.OpenExisting).Wait(t)
		return err
	})
	if errors.Is(err, env.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	a.window = make([]byte, max(a.log.scanBytes(), int(b.bytes)))
	a.windowKey, a.windowPosition = key, b.position
	return a.window[:b.bytes], readOrZero(t, file, a.window, int64(b.position))
}

// isIntact reports whether p is this batch. A write that never happened leaves older bytes, which
// may be another one.
func (b *abandonedBatch) isIntact(p []byte) bool {
	h, err := record.Check(p)
	return err == nil && h.Length == len(p) && b.matchesHeader(p) && h.EndOffset() == b.end &&
		(b.producerID == record.NoProducer || h.ProducerID == b.producerID)
}
