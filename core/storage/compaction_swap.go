package storage

import (
	"encoding/binary"
	"fmt"
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
	"barnabas/core/storage/segment"
)

// replacement is one segment that compaction wrote, and the segments whose place it takes. Without any it says no more than how
// far compaction came.
type replacement struct {
	segment       *logSegment
	replaced      []segmentKey
	cleanEnd      record.Offset // see compactionState
	offsetMapEnd  record.Offset
	removedAborts []record.Offset // markers of aborted transactions of which nothing is left
}

// segmentKey names one segment for ever: another one that begins at its offset has another generation, or came after the log was
// cut there.
type segmentKey struct {
	base       record.Offset
	generation uint32
}

// The body of the entry: clean int64, basis int64, replaced: count uint16, each base int64, generation uint32. If there are any, the
// new segment, whose offsets the entry itself has: generation uint32, bytes uint32, timestamp of the first batch int64, max
// timestamp int64, max offset int64, greatest timestamp of what it replaces int64; index files: offset entries uint32, time
// entries uint32, offset sum uint32, time sum uint32. Then the forgotten markers, each int64.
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
		for _, at := range r.removedAborts {
			p = be.AppendUint64(p, uint64(at))
		}
	}
	e.Body = p
	return e
}

// decodeReplacement reads what entry has written. Errors: it is none.
func decodeReplacement(e *journal.Entry) (*replacement, error) {
	r := &stateReader{}
	r.in.Reset(e.Body, len(e.Body))
	x := &replacement{cleanEnd: readOffset(r), offsetMapEnd: readOffset(r)}
	n := int(uint16(r.Int16()))
	if n*segmentKeyBytes > r.in.Remaining() {
		return nil, fmt.Errorf("%w: %d segments are replaced, and the entry has %d bytes",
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
		for r.in.Remaining() > 0 && r.in.Err() == nil {
			x.removedAborts = append(x.removedAborts, readOffset(r))
		}
	}
	return x, r.in.Done()
}

// markCompacted has the segment be what compaction leaves: complete, durable, and under names of its own.
func (s *logSegment) markCompacted() {
	s.syncedMaxTimestamp, s.syncedMaxTimestampOffset = s.maxTimestamp, s.maxTimestampOffset
	s.sealed, s.fileExists, s.hasGenerationName = true, true, true
}

// replace puts a segment in the place of others. Their files go when a durable checkpoint names the new one. Errors: they do not
// stand there. Requires: files have all of them durably.
func (l *Log) replace(r *replacement) error {
	if len(r.replaced) > 0 {
		at, ok := l.segments.find(r.replaced)
		if !ok || r.segment.end != l.segments[at+len(r.replaced)-1].end {
			return fmt.Errorf("%w: %s has not the segments from offset %d on that were replaced",
				errInconsistentJournal, l.Name, r.replaced[0].base)
		}
		end := at + len(r.replaced)
		l.markSyncedBelow(r.segment.end)
		for _, s := range l.segments[at:end] {
			l.discardReplaced(s)
		}
		l.segments = slices.Concat(l.segments[:at], []*logSegment{r.segment}, l.segments[end:])
		l.bytes += int64(r.segment.size)
		l.compaction.generation = max(l.compaction.generation, r.segment.generation)
		l.compaction.swaps++
		l.anchor.producers.Txns.RemoveAborted(r.removedAborts)
		l.producers.Txns.RemoveAborted(r.removedAborts)
		l.invalidate()
	}
	l.compaction.cleanEnd = max(l.compaction.cleanEnd, r.cleanEnd)
	l.compaction.offsetMapEnd = max(l.compaction.offsetMapEnd, r.offsetMapEnd)
	return nil
}

// markSyncedBelow has files count as complete and durable below the offset, where a segment ends. That is so when something there was replaced; a
// checkpoint from before need not know it yet.
func (l *Log) markSyncedBelow(end record.Offset) {
	if l.writeback.syncedEnd <= end { // the unfinished block that is kept was of a file that goes
		l.advanceSyncedEnd(end, nil)
		l.lastBlock.blocksWriteback = false
		for _, s := range l.segments {
			s.fileExists = s.fileExists || s.end <= end
		}
	}
	if l.writeback.fileEnd <= end {
		l.writeback.fileEnd, l.lastBlock.written = end, nil
	}
	l.advanceAnchor(end, len(l.tail))
	n := 0
	for n < len(l.tail) && l.tail[n].end <= end { // a reader would find there what was removed
		n++
	}
	l.tail = l.tail[n:]
	l.recountBacklog()
}

// replayReplaced redoes an entry of that kind.
func (l *Log) replayReplaced(e *journal.Entry) error {
	l.directory.compactor.formatInUse = true
	r, err := decodeReplacement(e)
	if err != nil {
		return err
	}
	return l.replace(r)
}

// truncatesCompacted says whether a cut at the offset takes records for whose sake older ones are gone. What is left would lack both.
func (l *Log) truncatesCompacted(end record.Offset) bool {
	if mutant.On(mutant.CleanAboveCut) {
		return false
	}
	return end < l.compaction.offsetMapEnd
}

// fields say what was replaced by what.
func (r *replacement) fields() []Field {
	fields := []Field{{"clean", r.cleanEnd}, {"basis", r.offsetMapEnd}, {"replaced segments", len(r.replaced)}}
	if r.segment == nil {
		return fields
	}
	return append(fields, Field{"base", r.segment.base}, Field{"last", r.segment.end - 1}, Field{"bytes", r.segment.size},
		Field{"file", r.segment.fileName(segment.Log)})
}
