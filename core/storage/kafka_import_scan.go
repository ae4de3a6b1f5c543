package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/internal/knob"
	"barnabas/core/record"
	"barnabas/core/storage/internal/producers"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/journal"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// recoverLog determines the log end offset, the max timestamp of each segment and the producer
// state. After a clean shutdown it reads the newest batches of the last segment and those that the
// newest producer snapshot does not cover. After a crash it reads everything from the recovery
// point on. Of the other segments it reads only the first batch.
func (im *importer) recoverLog(t *task.Task, l *Log, snapshots []record.Offset, point record.Offset) error {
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
		} else if err := im.scanSegment(t, l, i, covered); err != nil {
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
			event.StorageImportSnapshotInvalid.Logf(im.d.env.Talk,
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
	_, _, err := im.scanBatches(t, l, s, 0, s.base, end)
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
	if p[16] < 2 {
		return Unsupportedf("%s holds records in message format %d, from before Kafka 0.11, which is not supported",
			l.dir.segmentPath(s), p[16])
	}
	s.firstTimestamp = max(int64(binary.BigEndian.Uint64(p[35:])), record.NoTimestamp)
	modified, err := file.Modified().Wait(t)
	s.writeTimes.last = int64(modified) // used if no record has a timestamp
	return err
}

// scanSegment verifies the batches of segment i. After a clean shutdown it starts at the last index
// entry, if the producer snapshot covers everything before that.
func (im *importer) scanSegment(t *task.Task, l *Log, i int, covered record.Offset) error {
	s := l.segments[i]
	last := i == len(l.segments)-1
	at, next := uint32(0), s.base
	if x := s.index; im.cleanShutdown && last && s.indexHasTimes() && x.Resume() < s.size {
		if entries, _ := x.Len(); entries > 0 && x.Entry(entries-1).Last < covered {
			at = x.Resume()
			s.maxTimestamp, s.maxTimestampOffset = x.MaxTimestamp().Timestamp, x.MaxTimestamp().Last
			next = -1 // the index entry has only the last offset of the batch
		}
	}
	end, reason, err := im.scanBatches(t, l, s, at, next, covered)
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

// scanBatches imports the batches from a position to the end of the segment file. It returns the
// position at which it stopped, the corruption that stopped it, if any, and any I/O error.
func (im *importer) scanBatches(
	t *task.Task, l *Log, s *logSegment, at uint32, next, covered record.Offset,
) (uint32, error, error) {
	disk := im.d.env.Disk
	file, err := disk.Open(l.dir.segmentPath(s), env.OpenExisting).Wait(t)
	if err != nil {
		return at, nil, err
	}
	defer file.Close()
	p := disk.Buffer(knob.ScanBytes.Of(nil))
	defer func() { disk.FreeBuffer(p) }()
	s.end = max(next, s.base)
	for validBytes, base := 0, at; at < s.size; {
		rest := p[at-base : validBytes]
		need := bytesToCheck(rest)
		if need > len(rest) && int64(need) <= int64(s.size-at) {
			if need > len(p) {
				disk.FreeBuffer(p)
				p = disk.Buffer(need)
			}
			if validBytes, err = file.ReadAt(p[:min(len(p), int(s.size-at))], int64(at)).Wait(t); err != nil {
				return at, nil, err
			}
			if base = at; bytesToCheck(p[:validBytes]) > validBytes {
				if need = bytesToCheck(p[:validBytes]); need <= int(s.size-at) && need > len(p) {
					continue
				}
			}
			rest = p[:validBytes]
		}
		h, reason := record.Check(rest)
		if reason == nil && next >= 0 && h.BaseOffset < next {
			reason = fmt.Errorf("unexpected base offset: got %d, want %d", h.BaseOffset, next)
		}
		if reason != nil {
			return at, reason, nil
		}
		s.mayHaveGaps = s.mayHaveGaps || next >= 0 && h.BaseOffset > next
		l.importer().importBatch(s, rest, &h, covered)
		at, next = at+uint32(h.Length), h.EndOffset()
	}
	return at, nil, nil
}

// bytesToCheck returns how many bytes are needed to verify the batch at the start of p.
func bytesToCheck(p []byte) int {
	if len(p) < record.HeaderBytes {
		return record.HeaderBytes
	}
	return max(record.HeaderBytes, int(int64(int32(binary.BigEndian.Uint32(p[8:])))+12))
}

// importBatch applies a batch from the segment file to the log's state.
func (li logImporter) importBatch(s *logSegment, p []byte, h *record.Header, covered record.Offset) {
	l := li.log
	s.end = h.EndOffset()
	if h.MaxTimestamp > s.maxTimestamp {
		s.maxTimestamp, s.maxTimestampOffset = h.MaxTimestamp, h.LastOffset()
	}
	if h.LeaderEpoch > l.epochs.Latest() {
		l.epochs.Begin(h.LeaderEpoch, h.BaseOffset)
	}
	if h.BaseOffset >= covered {
		b := newBatchInfo(p, h, journal.Location{})
		l.producers.AdvanceAnchor(b.producerBatch())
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
		event.StorageImportTruncated.Logf(im.d.env.Talk,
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
		for _, kind := range []segment.Kind{segment.Log, segment.OffsetIndex, segment.TimeIndex} {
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
