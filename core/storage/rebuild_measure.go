package storage

import (
	"errors"
	"math"
	"slices"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/locate"
	"barnabas/core/storage/internal/producers"
	"barnabas/core/task"
)

// measure extends an empty segment over the consecutive confirmed batches at the start of its file.
// Offsets may be missing only where Apache Kafka may have compacted, which is below gapsEnd.
// Requires: the later files are measured.
func (x *logRebuilder) measure(t *task.Task, s *logSegment, later []*logSegment, gapsEnd record.Offset) error {
	l := x.log
	file, err := x.d.env.Disk.Open(l.dir.segmentPath(s), env.OpenExisting).Wait(t)
	if err != nil {
		return err
	}
	defer file.Close()
	size, err := file.Size().Wait(t)
	if err != nil {
		return err
	}
	readable, err := readablePrefix(t, file, size) // a batch may be intact with zeros for an unreadable block
	if err != nil {
		return err
	}
	f := fileWithZeros(t, file, size)
	f.End, f.Known = x.offsetLimit(s, later), x.knownIn(f)
	s.mayHaveGaps = s.base < gapsEnd && !s.hasGenerationName
	if s.mayHaveGaps {
		f.GapsEnd = gapsEnd
	}
	canFollow := func(base record.Offset) bool { return base == s.end || s.end < base && base <= f.GapsEnd }
	unconfirmed, err := placeBatches(f, s, func(span *locate.Span) {
		b := batchInFile(s, &span.Header, span.Bytes, span.Position)
		if b.position != s.size || int64(b.position+b.bytes) > readable || !canFollow(b.base) {
			x.resumed[s] = append(x.resumed[s], b)
			return
		}
		s.size, s.end = s.size+b.bytes, b.end
		if s.end > f.End { // the file overlaps that one, as the output of a compaction does
			f.End = x.offsetLimit(s, later)
		}
	})
	if err != nil {
		return err
	}
	x.rest[s] = slices.Concat(x.resumed[s], unconfirmed)
	if err := x.readTornBlock(t, s, f); err != nil {
		return err
	}
	next := slices.IndexFunc(later, func(o *logSegment) bool { return o.base > s.base && o.base >= s.end })
	// The offsets that a shortened file lacks at its end are lost, and no gap.
	isShortened := !x.mayPredateKafka && size < x.journaled.sizesWithGaps[s.base]
	if next >= 0 && int64(s.size) == size && !isShortened && canFollow(later[next].base) {
		s.end = later[next].base
	}
	if s.hasGenerationName || s.base < x.cleanedEnd() {
		l.compaction.offsetMapEnd = max(l.compaction.offsetMapEnd, s.end)
	}
	return nil
}

// offsetLimit returns the base offset of the file that continues a segment, or math.MaxInt64.
func (x *logRebuilder) offsetLimit(s *logSegment, later []*logSegment) record.Offset {
	for _, o := range later {
		if o.base > s.base && o.base >= s.end && o.generation <= s.generation && !x.isTruncatedFile(o) {
			return o.base
		}
	}
	return math.MaxInt64
}

// knownIn returns what the damaged journal and the next file say about the batches of a file. They
// know no positions, and batches often have equal sizes, so they confirm nothing by themselves.
func (x *logRebuilder) knownIn(f *locate.File) func(*locate.Span) locate.Evidence {
	return func(span *locate.Span) locate.Evidence {
		b := newBatchInfo(span.Bytes, &span.Header, journal.Location{})
		entry := x.journaled.batches.withBase(b.base)
		isComparable := entry != nil && entry.epoch == b.epoch && span.Header.Count > 0
		switch {
		case x.isTruncated(b.base, b.epoch):
			return locate.Contradicts
		case isComparable && (entry.producerID != b.producerID || (entry.attributes^b.attributes)&producers.AbortMarker != 0):
			return locate.Disputes
		case entry != nil && entry.end == b.end && entry.bytes == b.bytes, b.end == f.End, b.end == x.journaled.end:
			return locate.Allows
		}
		return locate.Silent
	}
}

// readOrphanedBlock is readTornBlock for a file that is missing.
func (x *logRebuilder) readOrphanedBlock(t *task.Task) error {
	saved := x.journaled.lastBlock
	if slices.ContainsFunc(x.files, func(s *logSegment) bool { return s.base == saved.segmentBase }) {
		return nil
	}
	f := &locate.File{
		Read: func([]byte, int64) error { return nil }, ReadBytes: env.BlockBytes,
		Start: int64(saved.end - saved.size), End: math.MaxInt64,
	}
	return x.readTornBlock(t, &logSegment{base: saved.segmentBase, end: saved.segmentBase}, f)
}

// readTornBlock adds the spares that are confirmed once the journal's copy replaces the last block of
// a measured file.
func (x *logRebuilder) readTornBlock(t *task.Task, s *logSegment, torn *locate.File) error {
	saved := x.journaled.lastBlock
	if saved.size == 0 || saved.segmentBase != s.base || saved.end <= s.size {
		return nil
	}
	if source := x.d.journalFile(saved.location); saved.content == nil && source != nil {
		saved.content = make([]byte, saved.size)
		if err := readOrZero(t, source, saved.content, int64(saved.location.Position)); err != nil {
			return err
		}
	}
	blockStart := int64(saved.end) - int64(len(saved.content))
	f := *torn
	f.Size = int64(saved.end)
	f.Read = func(p []byte, at int64) error {
		err := torn.Read(p, at)
		overlay(p, at, saved.content, blockStart)
		return err
	}
	known := x.knownIn(&f)
	f.Known = func(span *locate.Span) locate.Evidence {
		evidence := known(span)
		if evidence == locate.Silent && span.Position >= blockStart && span.Position+int64(len(span.Bytes)) == f.Size {
			return locate.Allows // the journal has the whole batch, as the last one of the file
		}
		return evidence
	}
	return f.Walk(locate.Cursor{Position: int64(s.size), Offset: s.end}, func(span *locate.Span) bool {
		isInBlock := span.Position+int64(len(span.Bytes)) > blockStart
		if span.Kind == locate.Confirmed && isInBlock && span.Header.EndOffset() <= x.journaled.end {
			x.spares = append(x.spares, batchInMemory(&span.Header, span.Bytes))
		}
		return true
	})
}

// readablePrefix returns the position of a file's first unreadable block, or its size.
func readablePrefix(t *task.Task, file env.File, size int64) (int64, error) {
	p := make([]byte, min(size, int64(simhook.KnobScanBytes.Default())))
	for at := int64(0); at < size; {
		_, err := file.ReadAt(p, at).Wait(t)
		switch {
		case err == nil:
			at += int64(len(p))
		case !errors.Is(err, env.ErrIO):
			return 0, err
		case len(p) > env.BlockBytes:
			p = p[:env.BlockBytes]
		default:
			return at, nil
		}
	}
	return size, nil
}
