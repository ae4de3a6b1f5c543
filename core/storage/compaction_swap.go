package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// compactionState is what a log knows of its compaction.
type compactionState struct {
	clean      record.Offset // compaction is through with everything below: for each key there, nothing older is left
	basis      record.Offset // records may have gone because of newer ones, all of which lie below
	generation uint32        // of the segment that compaction wrote last
	either     bool          // files may have Kafka's names already, see names.go

	reached record.Offset // where the last pass of this life ended, whatever it had to leave alone
	holds   int           // of those who want it left alone for a while
	tidied  bool          // what an earlier life left is gone
	swaps   int           // replacements so far, in this life
	naming  int           // syncs of the folder that make other files' names durable
	gaveUp  string        // why the last pass that failed did
	keepsOf func() record.Offset
}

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
		for _, v := range []uint32{s.indexSums.offsetEntries, s.indexSums.timeEntries, s.indexSums.offsetSum, s.indexSums.timeSum} {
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
		return nil, fmt.Errorf("%w: %d segments are replaced, and the entry has %d bytes", errInconsistentJournal, n, len(e.Body))
	}
	for range n {
		x.replaced = append(x.replaced, segmentKey{readOffset(r), uint32(r.Int32())})
	}
	if n > 0 {
		s := &logSegment{base: record.Offset(e.Base), end: record.Offset(e.End), generation: uint32(r.Int32()), size: uint32(r.Int32())}
		s.firstTimestamp, s.maxTimestamp, s.maxTimestampOffset, s.replacedTimestamp = r.Int64(), r.Int64(), readOffset(r), r.Int64()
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

// findSegments returns where the segments stand that are to be replaced. ok is false when one of them does not any more.
func (l *Log) findSegments(replaced []segmentKey) (at int, ok bool) {
	at = slices.IndexFunc(l.segments, func(s *logSegment) bool { return s.base == replaced[0].base })
	if at < 0 || at+len(replaced) > len(l.segments) {
		return 0, false
	}
	for i, k := range replaced {
		if s := l.segments[at+i]; s.base != k.base || s.generation != k.generation {
			return 0, false
		}
	}
	return at, true
}

// replace puts a segment in the place of others. Their files go when a durable checkpoint names the new one. Errors: they do not
// stand there. Requires: files have all of them durably.
func (l *Log) replace(r *replacement) error {
	if len(r.replaced) > 0 {
		at, ok := l.findSegments(r.replaced)
		if !ok || r.segment.end != l.segments[at+len(r.replaced)-1].end {
			return fmt.Errorf("%w: %s has not the segments from offset %d on that were replaced", errInconsistentJournal, l.Name, r.replaced[0].base)
		}
		end := at + len(r.replaced)
		l.markSyncedBelow(r.segment.end)
		for _, s := range l.segments[at:end] {
			l.discardReplaced(s)
		}
		l.segments = slices.Concat(l.segments[:at], []*logSegment{r.segment}, l.segments[end:])
		l.bytes += int64(r.segment.size)
		l.generation = max(l.generation, r.segment.generation)
		l.swaps++
		l.base.Txns.RemoveAborted(r.removedAborts)
		l.producers.Txns.RemoveAborted(r.removedAborts)
		l.invalidate()
	}
	l.clean, l.basis = max(l.clean, r.cleanEnd), max(l.basis, r.offsetMapEnd)
	return nil
}

// markSyncedBelow has files count as complete and durable below the offset, where a segment ends. That is so when something there was replaced; a
// checkpoint from before need not know it yet.
func (l *Log) markSyncedBelow(end record.Offset) {
	if l.saved <= end { // the unfinished block that is kept was of a file that goes
		l.advanceSyncedEnd(end, nil)
		l.risky = false
		for _, s := range l.segments {
			s.fileExists = s.fileExists || s.end <= end
		}
	}
	if l.filled <= end {
		l.filled, l.block = end, nil
	}
	l.advanceAnchor(end, len(l.tail))
	n := 0
	for n < len(l.tail) && l.tail[n].end <= end { // a reader would find there what was removed
		n++
	}
	l.tail = l.tail[n:]
	l.recountBacklog()
}

// recountBacklog counts what the log's files lack.
func (l *Log) recountBacklog() {
	bytes := 0
	for i := l.row(l.filled); i < len(l.tail) && l.tail[i].base < l.journaledEnd(); i++ {
		bytes += int(l.tail[i].bytes)
	}
	l.lack(bytes)
}

// replayReplaced redoes an entry of that kind.
func (l *Log) replayReplaced(e *journal.Entry) error {
	l.directory.compacts = true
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
	return end < l.basis
}

// hasGaps says whether offsets may be missing between batches of some segment.
func (l *Log) hasGaps() bool {
	return slices.ContainsFunc(l.segments, func(s *logSegment) bool { return s.mayHaveGaps })
}

// stateVersion is that of the next checkpoint: what was never compacted, or never had transactions, stays as older versions read it.
func (d *Directory) stateVersion() uint16 {
	switch {
	case d.transacts:
		return stateVersionTransactions
	case d.compacts:
		return stateVersionCompaction
	}
	return stateVersionBase
}

// findInFilesWithRetry is findInFiles, and begins anew when a segment was replaced meanwhile, or the start of the log moved. Errors: as of
// FindTimestamp.
func (l *Log) findInFilesWithRetry(t *task.Task, timestamp int64, from, limit record.Offset) (Located, error) {
	return retryIfStale(t, l, func(t *task.Task) (Located, error) { return l.findInFiles(t, timestamp, max(from, l.start), limit) })
}

// retryIfStale looks for something in files of the log until none of them is replaced meanwhile.
func retryIfStale(t *task.Task, l *Log, find func(t *task.Task) (Located, error)) (Located, error) {
	for {
		swaps, cuts := l.swaps, l.version
		found, err := find(t)
		if !errors.Is(err, errStale) || l.swaps == swaps && l.version == cuts || l.directory.logs.At(l.Number) != l {
			return found, err
		}
	}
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
