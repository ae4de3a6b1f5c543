package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"slices"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/locate"
	"barnabas/core/storage/internal/producers"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// recoverLog determines the log end offset, the max timestamp of each segment and the producer
// state. After a clean shutdown it reads the newest batches of the last segment and those that the
// newest producer snapshot does not cover. After a crash it reads everything from the recovery
// point on. Of the other segments it reads only the first batch.
//
// After a clean shutdown, reached is the log end offset that Kafka's other files name.
func (im *importer) recoverLog(t *task.Task, l *Log, snapshots []record.Offset, point, reached record.Offset) error {
	first := max(len(l.segments)-1, 0)
	if !im.cleanShutdown {
		for first > 0 && l.segments[first].base > point {
			first--
		}
	}
	covered, err := im.importProducers(t, l, snapshots, first)
	if err != nil {
		return err
	}
	if err := im.importTxnIndexes(t, l, covered); err != nil {
		return err
	}
	for first > 0 && l.segments[first].base > covered {
		first--
	}
	if first < len(l.segments) {
		l.importer().assumeCommitBefore(l.segments[first].base)
	}
	for i, s := range l.segments {
		if i >= len(l.segments) {
			break // the log was truncated
		}
		if err := l.importer().importFirstBatch(t, s); err != nil {
			return err
		}
		if i < first {
			if err := im.importMaxTimestamp(t, l, s); err != nil {
				return err
			}
			s.index = nil
			s.mayHaveGaps = true // the segment may have been compacted, here or on the leader that it was copied from
		} else if err := im.scanSegment(t, l, i, covered, reached); err != nil {
			return err
		}
		s.syncedMaxTimestamp, s.syncedMaxTimestampOffset = s.maxTimestamp, s.maxTimestampOffset
	}
	if n := len(l.segments); n > 0 {
		l.offsets.Append(l.segments[n-1].end)
		return l.importer().importLastBlock(t, l.segments[n-1])
	}
	return nil
}

// importProducers loads the newest intact producer snapshot and returns the offset up to which it
// covers the log. After a crash, the snapshot must not reach into the segments that are about to be
// verified.
func (im *importer) importProducers(t *task.Task, l *Log, snapshots []record.Offset, first int) (record.Offset, error) {
	for i := len(snapshots) - 1; i >= 0; i-- {
		if !im.cleanShutdown && (len(l.segments) == 0 || snapshots[i] > l.segments[first].base) {
			continue
		}
		name := segment.FileName{Offset: snapshots[i], Kind: segment.ProducerSnapshot}.String()
		p, err := readFile(t, im.d.env.Disk, l.dir.path()+"/"+name, maxWholeFileBytes)
		if err != nil && !errors.Is(err, env.ErrIO) {
			return 0, err
		}
		states, err := segment.DecodeProducers(p)
		if err != nil {
			event.StorageImportSnapshotInvalid.Logf(im.d.env.Log,
				"%s/%s: %v: falling back to an older snapshot", l.Name, name, err)
			continue
		}
		l.producers = producers.FromSnapshot(states)
		return snapshots[i], nil
	}
	return 0, nil
}

// importMaxTimestamp finds the max timestamp of a closed segment in its time index. It scans the
// batches if the index is missing, or has no timestamp although the first batch has one. Corruption
// is left for readers to detect.
func (im *importer) importMaxTimestamp(t *task.Task, l *Log, s *logSegment) error {
	if s.indexHasTimes() {
		s.maxTimestamp, s.maxTimestampOffset = s.index.MaxTimestamp().Timestamp, s.index.MaxTimestamp().Last
		return nil
	}
	end := s.end
	_, _, err := im.scanBatches(t, l, s, batchScan{end: end, covered: end})
	s.end, s.indexSums = end, indexSums{}
	return err
}

// indexHasTimes reports whether the loaded index gives the max timestamp up to its last entry.
func (s *logSegment) indexHasTimes() bool {
	return s.index != nil && (s.index.MaxTimestamp().Timestamp >= 0 || s.firstTimestamp < 0)
}

// importFirstBatch reads the header of the segment's first batch, to check the record format and to
// learn the segment's age.
func (li logImporter) importFirstBatch(t *task.Task, s *logSegment) error {
	l := li.log
	if s.size < record.HeaderBytes {
		return nil
	}
	p := make([]byte, record.HeaderBytes)
	file, err := l.directory.env.Disk.Open(l.dir.segmentPath(s), env.OpenExisting).Wait(t)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := file.ReadAt(p, 0).Wait(t); err != nil {
		return err
	}
	isOld, err := hasOldFormat(t, file, p, s.size)
	if err != nil {
		return err
	}
	if isOld {
		return Unsupportedf("%s holds records in message format %d, from before Kafka 0.11, which is not supported",
			l.dir.segmentPath(s), p[16])
	}
	s.firstTimestamp = max(int64(binary.BigEndian.Uint64(p[35:])), record.NoTimestamp)
	modified, err := file.Modified().Wait(t)
	s.writeTimes.last = int64(modified) // used if no record has a timestamp
	return err
}

// hasOldFormat reports whether a file with this header begins with a message from before Kafka 0.11.
// A corrupt header can have the same magic byte, but not that format's CRC-32.
func hasOldFormat(t *task.Task, file env.File, header []byte, size uint32) (bool, error) {
	const crcAt, magicAt = 12, 16
	end := int64(binary.BigEndian.Uint32(header[8:])) + crcAt
	if header[magicAt] >= 2 || end <= magicAt || end > int64(size) {
		return false, nil
	}
	message := make([]byte, end-magicAt)
	_, err := file.ReadAt(message, magicAt).Wait(t)
	return crc32.ChecksumIEEE(message) == binary.BigEndian.Uint32(header[crcAt:]), err
}

// scanSegment verifies the batches of segment i. After a clean shutdown it starts at the last index
// entry, if the producer snapshot covers everything before that.
func (im *importer) scanSegment(t *task.Task, l *Log, i int, covered, reached record.Offset) error {
	s := l.segments[i]
	last := i == len(l.segments)-1
	scan := batchScan{end: s.end, covered: covered}
	if last {
		scan.end, scan.isEndUnknown = s.base+math.MaxInt32+1, true // an index cannot name higher offsets
		if im.cleanShutdown && reached > s.base {
			scan.end, scan.isEndUnknown = reached, false
		}
	}
	// If the other files have the segment's end and the producer state, no batch is needed for the start.
	scan.skipsCorruption = im.cleanShutdown && covered >= scan.end && !isMetadataTopic(l.TopicID)
	if x := s.index; im.cleanShutdown && last && s.indexHasTimes() && x.Resume() < s.size {
		if entries, _ := x.Len(); entries > 0 && x.Entry(entries-1).Last < covered {
			scan.from = x.Resume()
			l.importer().assumeCommitBefore(x.Entry(entries - 1).Last)
			s.maxTimestamp, s.maxTimestampOffset = x.MaxTimestamp().Timestamp, x.MaxTimestamp().Last
		}
	}
	end, reason, err := im.scanBatches(t, l, s, scan)
	if reason != nil && scan.from > 0 && end == scan.from { // the index may be what is corrupt
		scan.from = 0
		end, reason, err = im.scanBatches(t, l, s, scan)
	}
	if err != nil {
		return err
	}
	s.index = nil // reloaded on demand
	if last {
		s.indexSums = indexSums{}
	} else if nextBase := l.segments[i+1].base; reason == nil && s.end != nextBase {
		if s.end > nextBase {
			reason = fmt.Errorf("the segment ends at offset %d, but the next one starts at %d", s.end, nextBase)
		}
		s.end, s.mayHaveGaps = nextBase, true
	}
	if reason == nil {
		return im.syncSegment(t, l, s)
	}
	if im.cleanShutdown {
		return fmt.Errorf("%s, position %d: %w", l.dir.segmentPath(s), end, reason)
	}
	im.truncateLog(l, i, end, reason)
	return nil
}

// batchScan is the part of a segment file that scanBatches imports.
type batchScan struct {
	from    uint32        // the position of a batch, whose base offset is unknown unless this is 0
	end     record.Offset // where the segment is expected to end, at the latest
	covered record.Offset // the producer state includes the batches below it

	// isEndUnknown means that end is only a distant bound, so nothing supports a gap before the last batch.
	isEndUnknown bool
	// skipsCorruption leaves corrupt batches for reads and the scrub to find, unless the file is truncated.
	skipsCorruption bool
}

// scanBatches imports the confirmed batches up to the end of the segment file (rule J43). It returns
// the position at which it stopped, the corruption that stopped it, if any, and any I/O error.
func (im *importer) scanBatches(t *task.Task, l *Log, s *logSegment, scan batchScan) (at uint32, reason, err error) {
	file, err := im.d.env.Disk.Open(l.dir.segmentPath(s), env.OpenExisting).Wait(t)
	if err != nil {
		return scan.from, nil, err
	}
	defer file.Close()
	f := locate.File{
		//core:task package locate calls it before it returns
		Read: func(p []byte, at int64) error {
			_, err := file.ReadAt(p, at).Wait(t)
			return err
		},
		ReadBytes: simhook.KnobScanBytes.Default(), Size: int64(s.size), End: scan.end, GapsEnd: scan.end,
	}
	at, s.end = scan.from, s.base
	isPreviousKnown := at == 0
	f.Known = func(span *locate.Span) locate.Evidence {
		switch isLast := span.Position+int64(len(span.Bytes)) == f.Size; {
		case isLast && scan.isEndUnknown && isPreviousKnown:
			return locate.Disputes
		case isLast && span.Header.EndOffset() == scan.end:
			return locate.Allows
		}
		return locate.Silent
	}
	err = f.Walk(locate.Cursor{Position: int64(at), Offset: s.base}, func(span *locate.Span) bool {
		switch span.Kind {
		case locate.Damage:
			reason, isPreviousKnown = span.Err, false
		case locate.Unconfirmed:
			reason, isPreviousKnown = unconfirmedError(span), false
		case locate.Confirmed:
			s.mayHaveGaps = s.mayHaveGaps || isPreviousKnown && span.Header.BaseOffset > s.end
			im.screenEpoch(l, &span.Header)
			l.importer().importBatch(s, span.Bytes, &span.Header, scan.covered)
			at, reason, isPreviousKnown = uint32(span.Position)+uint32(len(span.Bytes)), nil, true
		}
		return reason == nil || scan.skipsCorruption
	})
	// Corrupt bytes at the end must stand for some offsets, or the next append would look corrupt too.
	if reason != nil && scan.skipsCorruption && s.end < scan.end && !errors.Is(reason, record.ErrTruncated) {
		s.end, reason = scan.end, nil
	}
	return at, reason, err
}

// importBatch applies a batch from the segment file to the log's state.
func (li logImporter) importBatch(s *logSegment, p []byte, h *record.Header, covered record.Offset) {
	l := li.log
	s.end = h.EndOffset()
	if h.MaxTimestamp > s.maxTimestamp {
		s.maxTimestamp, s.maxTimestampOffset = h.MaxTimestamp, h.LastOffset()
	}
	li.importEpoch(h)
	switch b := newBatchInfo(p, h, journal.Location{}); {
	case b.base >= covered:
		l.producers.AdvanceAnchor(b.producerBatch())
	case b.attributes.IsMarker() && b.attributes&producers.AbortMarker == 0:
		l.producers.AnchorTxns.AssumeCommitBefore(b.end)
	}
}

// assumeCommitBefore covers the commit markers among the batches that an import does not read.
// Kafka's files do not list them, but a truncation that removes one reopens its transaction.
func (li logImporter) assumeCommitBefore(end record.Offset) {
	for _, p := range li.log.producers.AllAtAnchor {
		if p.CoordinatorEpoch >= 0 { // the producer has a marker
			li.log.producers.AnchorTxns.AssumeCommitBefore(end)
			return
		}
	}
}

// truncateLog truncates the log at its first corrupt batch, as Kafka does after a crash. The files
// change later, with the import's other writes.
func (im *importer) truncateLog(l *Log, i int, position uint32, reason error) {
	s, removed := l.segments[i], slices.Clone(l.segments[i+1:])
	bytes := int64(s.size - position)
	for _, later := range removed {
		bytes += int64(later.size)
	}
	l.segments = l.segments[:i+1]
	s.size, s.sealed, s.index, s.indexSums = position, false, nil, indexSums{}
	l.bytes -= bytes
	l.epochs.TruncateEnd(s.end)
	im.writes = append(im.writes, func(t *task.Task) error {
		event.StorageImportTruncated.Logf(im.d.env.Log,
			"CUT: %s ends at offset %d: Apache Kafka crashed, and %s is invalid at position %d (%v); %d bytes were truncated",
			l.Name, s.end, l.dir.segmentPath(s), position, reason, bytes)
		return im.truncateFiles(t, l, s, removed)
	})
}

// truncateFiles removes the files of the segments that followed s, and truncates s to its size. It
// first sets their intact batches aside, as committed: they may have been on the device for days.
func (im *importer) truncateFiles(t *task.Task, l *Log, s *logSegment, removed []*logSegment) error {
	abandoned := abandonedTail{log: l}
	if err := abandoned.addFile(t, s, s.size); err != nil {
		return err
	}
	for _, later := range removed {
		if err := abandoned.addFile(t, later, 0); err != nil {
			return err
		}
	}
	if err := abandoned.setAside(t, QuarantineCommitted); err != nil {
		return err
	}
	// The removals are durable first. Otherwise a power loss could bring the later segments back
	// behind a truncated one, and the next import would accept the log with a hole in it.
	if err := im.removeSegmentFiles(t, l, removed); err != nil {
		return err
	}
	return im.trimSegmentFile(t, l, s)
}

// removeSegmentFiles durably removes files. Requires: the batches that the log lacks are set aside.
func (im *importer) removeSegmentFiles(t *task.Task, l *Log, removed []*logSegment) error {
	for _, later := range removed {
		for _, kind := range segmentKinds {
			if _, err := im.d.remover().Remove(removal.SetAside, l.dir.filePath(later, kind)).Wait(t); err != nil &&
				!errors.Is(err, env.ErrNotExist) {
				return err
			}
		}
	}
	_, err := im.d.env.Disk.SyncDir(l.dir.path()).Wait(t)
	return err
}

// trimSegmentFile durably truncates a file to its segment's size, under the same requirement.
func (im *importer) trimSegmentFile(t *task.Task, l *Log, s *logSegment) error {
	file, err := im.d.env.Disk.Open(l.dir.segmentPath(s), env.OpenExisting).Wait(t)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := im.d.remover().Truncate(removal.SetAside, l.dir.segmentPath(s), file, int64(s.size)).Wait(t); err != nil {
		return err
	}
	return im.syncSegment(t, l, s)
}

// syncSegment syncs a segment file, which Kafka may not have done before it crashed.
func (im *importer) syncSegment(t *task.Task, l *Log, s *logSegment) error {
	if im.cleanShutdown {
		return nil
	}
	file, err := im.d.env.Disk.Open(l.dir.segmentPath(s), env.OpenExisting).Wait(t)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = file.Sync().Wait(t)
	return err
}

// importLastBlock reads the partly filled last block of the active segment, with which the next
// write begins.
func (li logImporter) importLastBlock(t *task.Task, s *logSegment) error {
	l := li.log
	file, err := l.directory.env.Disk.Open(l.dir.segmentPath(s), env.OpenExisting).Wait(t)
	if err != nil {
		return err
	}
	defer file.Close()
	p := make([]byte, s.size%env.BlockBytes)
	if _, err := file.ReadAt(p, int64(s.size)-int64(len(p))).Wait(t); err != nil {
		return err
	}
	l.lastBlock.Restore(p)
	return nil
}
