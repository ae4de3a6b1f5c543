package storage

import (
	"encoding/binary"
	"fmt"
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/segment"
)

// replacement describes a compacted segment and the segments that it replaces. A replacement
// without segments only records the progress of compaction.
type replacement struct {
	segment       *logSegment
	replaced      []segmentKey
	cleanEnd      record.Offset // below this offset, no key has an older record left
	offsetMapEnd  record.Offset
	removedAborts []record.Offset // markers of aborted transactions that were removed entirely
}

// segmentKey identifies a segment permanently. Another segment with the same base offset has a
// different generation, or was created after a truncation to that offset.
type segmentKey struct {
	base       record.Offset
	generation uint32
}

// The body of a Replaced entry:
//
//	clean end int64, offset map end int64
//	replaced segments: count uint16, each base int64, generation uint32
//	if there are any, the new segment (the entry's Base and End are its offsets):
//	  generation uint32, bytes uint32, timestamp of the first batch int64,
//	  max timestamp int64, its offset int64, max timestamp of the replaced segments int64,
//	  index files: offset entries uint32, time entries uint32, offset CRC uint32, time CRC uint32
//	offsets of the removed abort markers, each int64
const (
	segmentKeyBytes        = 12
	replacementHeaderBytes = 18
	newSegmentBytes        = 56
)

func (r *replacement) entry() journal.Entry {
	be := binary.BigEndian
	p := make([]byte, 0, replacementHeaderBytes+segmentKeyBytes*len(r.replaced)+newSegmentBytes)
	p = be.AppendUint64(p, uint64(r.cleanEnd))
	p = be.AppendUint64(p, uint64(r.offsetMapEnd))
	p = be.AppendUint16(p, uint16(len(r.replaced)))
	for _, k := range r.replaced {
		p = be.AppendUint64(p, uint64(k.base))
		p = be.AppendUint32(p, k.generation)
	}
	e := journal.Entry{Kind: journal.Replaced, Base: int64(r.cleanEnd), End: int64(r.cleanEnd)}
	if len(r.replaced) > 0 {
		s := r.segment
		e.Base, e.End = int64(s.base), int64(s.end)
		p = be.AppendUint32(p, s.generation)
		p = be.AppendUint32(p, s.size)
		for _, v := range []int64{s.firstTimestamp, s.maxTimestamp, int64(s.maxTimestampOffset), s.replacedTimestamp} {
			p = be.AppendUint64(p, uint64(v))
		}
		for _, v := range []uint32{
			s.indexSums.offsetEntries, s.indexSums.timeEntries,
			s.indexSums.offsetSum, s.indexSums.timeSum,
		} {
			p = be.AppendUint32(p, v)
		}
	}
	for _, at := range r.removedAborts {
		p = be.AppendUint64(p, uint64(at))
	}
	e.Body = p
	return e
}

// decodeReplacement decodes what replacement.entry has written.
func decodeReplacement(e *journal.Entry) (*replacement, error) {
	r := &stateReader{}
	r.in.Reset(e.Body, len(e.Body))
	x := &replacement{cleanEnd: readOffset(r), offsetMapEnd: readOffset(r)}
	n := int(uint16(r.Int16()))
	if n*segmentKeyBytes > r.in.Remaining() {
		return nil, fmt.Errorf("%w: %d segments are replaced, but the entry has %d bytes",
			errInconsistentJournal, n, len(e.Body))
	}
	for range n {
		x.replaced = append(x.replaced, segmentKey{readOffset(r), uint32(r.Int32())})
	}
	if n > 0 {
		s := &logSegment{
			base: record.Offset(e.Base), end: record.Offset(e.End), generation: uint32(r.Int32()),
			size: uint32(r.Int32()),
		}
		s.firstTimestamp, s.maxTimestamp = r.Int64(), r.Int64()
		s.maxTimestampOffset, s.replacedTimestamp = readOffset(r), r.Int64()
		s.indexSums = indexSums{uint32(r.Int32()), uint32(r.Int32()), uint32(r.Int32()), uint32(r.Int32())}
		s.markCompacted()
		x.segment = s
	}
	for r.in.Remaining() > 0 && r.in.Err() == nil {
		x.removedAborts = append(x.removedAborts, readOffset(r))
	}
	return x, r.in.Done()
}

// markCompacted marks the segment as the output of compaction: sealed, durable, and with a
// generation in its file names.
func (s *logSegment) markCompacted() {
	s.syncedMaxTimestamp, s.syncedMaxTimestampOffset = s.maxTimestamp, s.maxTimestampOffset
	s.sealed, s.fileExists, s.hasGenerationName = true, true, true
}

// replace swaps a compacted segment into the log. The old files are deleted once a durable
// checkpoint refers to the new segment. It fails if the log does not have the replaced segments.
// Requires: they are synced.
func (lc *logCompaction) replace(r *replacement) error {
	l := lc.log
	if len(r.replaced) > 0 {
		at, ok := l.segments.find(r.replaced)
		if !ok || r.segment.end != l.segments[at+len(r.replaced)-1].end {
			return fmt.Errorf("%w: %s lacks the replaced segments starting at offset %d",
				errInconsistentJournal, l.Name, r.replaced[0].base)
		}
		end := at + len(r.replaced)
		l.guardRemoval(byReplacement, r.replaced[0].base, r.segment.end)
		l.syncer.markSyncedBelow(r.segment.end)
		for _, s := range l.segments[at:end] {
			l.discardReplaced(s)
		}
		l.segments = slices.Concat(l.segments[:at], []*logSegment{r.segment}, l.segments[end:])
		l.bytes += int64(r.segment.size)
		lc.generation = max(lc.generation, r.segment.generation)
		lc.swaps++
		l.corrupt = l.corrupt.Without(r.segment.base, r.segment.end)
		if s := r.segment; at == len(l.segments)-1 { // a repair has replaced the active segment
			s.sealed, s.indexSums, s.mustRoll = false, indexSums{}, true
			l.lastBlock.Release()
		}
		l.invalidate()
	}
	l.producers.AnchorTxns.RemoveAborted(r.removedAborts)
	l.producers.Txns.RemoveAborted(r.removedAborts)
	lc.cleanEnd = r.cleanEnd // only a repair lowers it
	lc.offsetMapEnd = max(lc.offsetMapEnd, r.offsetMapEnd)
	return nil
}

// markSyncedBelow treats the files as complete and synced below end, which is a segment boundary. A
// replacement proves that they are, although an older checkpoint may not record it.
func (sy *logSyncer) markSyncedBelow(end record.Offset) {
	l := sy.log
	if l.offsets.FileEnd() <= end {
		l.offsets.MarkWritten(end)
		l.lastBlock.DropWritten()
	}
	if l.offsets.SyncedEnd() <= end { // the stored last block belongs to a replaced file
		sy.advanceSyncedEnd(end, nil)
		l.lastBlock.DropSynced()
		for _, s := range l.segments {
			s.fileExists = s.fileExists || s.end <= end
		}
	}
	l.advanceAnchor(end, len(l.tail))
	n := 0
	for n < len(l.tail) && l.tail[n].end <= end { // through the tail, a reader would find removed records
		n++
	}
	l.tail = l.tail[n:]
	l.writeback.recountBacklog()
}

// replayReplaced replays a Replaced entry.
func (rp logReplayer) replayReplaced(e *journal.Entry) error {
	rp.log.directory.compactor.formatInUse = true
	r, err := decodeReplacement(e)
	if err != nil {
		return err
	}
	return rp.log.compaction.replace(r)
}

// truncatesCompacted reports whether truncating at end would remove records that have superseded
// older ones. The log would then have neither.
func (lc *logCompaction) truncatesCompacted(end record.Offset) bool {
	if mutant.On(mutant.CleanAboveCut) {
		return false
	}
	return end < lc.offsetMapEnd
}

// fields describes the replacement for Inspect.
func (r *replacement) fields() []Field {
	fields := []Field{{"clean", r.cleanEnd}, {"basis", r.offsetMapEnd}, {"replaced segments", len(r.replaced)}}
	if r.segment == nil {
		return fields
	}
	return append(fields, Field{"base", r.segment.base}, Field{"last", r.segment.end - 1}, Field{"bytes", r.segment.size},
		Field{"file", r.segment.fileName(segment.Log)})
}
