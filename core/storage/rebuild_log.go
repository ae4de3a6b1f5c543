package storage

import (
	"bytes"
	"cmp"
	"errors"
	"math"
	"slices"
	"strings"

	"barnabas/core/env"
	"barnabas/core/internal/knob"
	"barnabas/core/record"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/storage/journal"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// logRebuilder plans and writes one log of a rebuild. Of the log's files it reads only the segments,
// because Kafka's other files are as old as the last clean stop (rule J16).
type logRebuilder struct {
	*rebuilder
	log       *Log
	journaled *journaledLog
	reader    abandonedTail // only reads batches

	hasDir      bool
	replacesDir bool // the directory with the log's name is another log's

	files    []*logSegment                    // each covers the consecutive intact batches at the start of its file
	rest     map[*logSegment][]abandonedBatch // the other intact batches of each file
	deleted  []string                         // the names of the files that await deletion
	spares   []abandonedBatch                 // by base offset: the batches that may continue a file
	knownEnd record.Offset                    // the log was at least this long
	snapshot MetadataSnapshot                 // the newest one, if this is the metadata log

	exportedEnd record.Offset // the log end offset at the clean shutdown, or 0 if it is unknown

	start, end record.Offset // of what is spliced so far
	lastGapEnd record.Offset // the end of the last segment that extends beyond its batches
	holes      corrupt.Ranges
	isCopied   map[batchFingerprint]bool // the batches of the planned segments
	aborted    []abandonedBatch          // of the transactions that the rebuild aborts
}

// plan adds the log to the directory, and its changes of files to the rebuild's writes.
func (x *logRebuilder) plan(t *task.Task) error {
	l, d := x.log, x.d
	l.dir.durable = true
	x.rest, x.isCopied = make(map[*logSegment][]abandonedBatch), make(map[batchFingerprint]bool)
	for _, step := range []func(*task.Task) error{x.readDir, x.readOrphanedBlock, x.findSpares, x.splice, x.planSetAside} {
		if err := step(t); err != nil {
			return err
		}
	}
	x.reader.window, x.spares, x.rest, x.isCopied = nil, nil, nil, nil
	for i, s := range l.segments {
		s.sealed = i < len(l.segments)-1
		s.mustRoll = !s.sealed && s.hasGenerationName && s.size > 0
		s.syncedMaxTimestamp, s.syncedMaxTimestampOffset = s.maxTimestamp, s.maxTimestampOffset
		l.bytes += int64(s.size)
	}
	l.epochs.TruncateStart(x.start)
	l.producers.AnchorTxns.AdvanceStart(x.start)
	l.compaction.offsetMapEnd = min(l.compaction.offsetMapEnd, x.end)
	d.compactor.formatInUse = d.compactor.formatInUse || l.compaction.generation > 0 || l.compaction.offsetMapEnd > 0
	x.addLog(l, x.start, x.end, x.start)
	x.writes = append(x.writes, x.write)
	return nil
}

// readDir finds the files with records, by base offset and generation, and measures them.
func (x *logRebuilder) readDir(t *task.Task) error {
	l := x.log
	if !x.hasDir {
		return nil
	}
	names, err := x.d.env.Disk.List(l.dir.path()).Wait(t)
	if err != nil {
		return err
	}
	for _, name := range names {
		// A clean shutdown leaves a producer snapshot that is named after the log end offset.
		n, ok := segment.ParseFileName(name)
		if x.isExported && ok && n.Kind == segment.ProducerSnapshot && n.Stage == segment.InUse {
			x.exportedEnd = max(x.exportedEnd, n.Offset)
		}
		switch snapshot, isSnapshot := segment.ParseMetadataSnapshot(name); {
		case strings.HasSuffix(name, deletedSuffix) && isPartitionFile(name):
			x.deleted = append(x.deleted, name)
		case isSnapshot && l.alwaysSync:
			x.snapshot = snapshot // the names sort by offset
		case HoldsRecords(name):
			s := segmentOfFile(name, &l.config)
			l.compaction.generation = max(l.compaction.generation, s.generation)
			x.files = append(x.files, s)
		}
	}
	slices.SortFunc(x.files, func(a, b *logSegment) int {
		return cmp.Or(cmp.Compare(a.base, b.base), cmp.Compare(a.generation, b.generation))
	})
	for i, s := range x.files {
		if err := x.measure(t, s, x.files[i+1:], x.gapsEnd(s)); err != nil {
			return err
		}
	}
	return nil
}

// gapsEnd returns the offset below which Apache Kafka may have compacted a file. An export also
// writes the cleaner's offset for this broker's compaction, which leaves no gaps, so the checkpoint
// takes precedence unless it no longer describes the file, or Kafka may have compacted since.
func (x *logRebuilder) gapsEnd(s *logSegment) record.Offset {
	path := x.log.Name + "/" + s.fileName(segment.Log)
	isReplaced := s.base < x.journaled.compactedEnd && slices.Contains(x.journaled.discardedFiles, path)
	if x.journaled.isCheckpointed && !isReplaced && !x.mayPredateKafka {
		return x.journaled.gapsEnd
	}
	return x.cleanedEnd()
}

// cleanedEnd returns the offset below which a file with Kafka's name may have been compacted, by either
// broker. The cleaner's offset may be that of a deleted topic with the same name, so it does not apply
// to the batches of the journal.
func (x *logRebuilder) cleanedEnd() record.Offset {
	dir, _ := segment.ParsePartitionDir(x.log.Name) // identifyLogs has checked the name
	end := x.cleanerOffsets[dir]
	if batches := x.journaled.batches; len(batches) > 0 {
		end = min(end, batches[0].base)
	}
	return max(end, x.journaled.gapsEnd)
}

// isTruncated reports whether a batch belongs to a suffix that the log has replaced.
func (x *logRebuilder) isTruncated(base record.Offset, epoch record.LeaderEpoch) bool {
	precedesSnapshot := x.snapshot.End > 0 && base >= x.snapshot.End && epoch < x.snapshot.Epoch
	return precedesSnapshot || epoch < x.journaled.epochFloor(base)
}

// isTruncatedFile reports whether a file has only batches of such a suffix.
func (x *logRebuilder) isTruncatedFile(s *logSegment) bool {
	isCurrent := func(b abandonedBatch) bool { return !x.isTruncated(b.base, b.epoch) }
	return s.size == 0 && len(x.rest[s]) > 0 && !slices.ContainsFunc(x.rest[s], isCurrent)
}

// measure extends an empty segment over the consecutive intact batches at the start of its file.
// Offsets may be missing only where Apache Kafka may have compacted, which is below gapsEnd.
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
	s.mayHaveGaps = s.base < gapsEnd && !s.hasGenerationName
	canFollow := func(base record.Offset) bool {
		return base == s.end || s.mayHaveGaps && s.end < base && base <= gapsEnd
	}
	readable, err := readablePrefix(t, file, size) // a batch may be intact with zeros for an unreadable block
	if err != nil {
		return err
	}
	var last measuredBatch
	err = eachIntactBatchIn(t, file, 0, size, func(h *record.Header, p []byte, at int64) {
		isNext := at == int64(s.size) && at+int64(len(p)) <= readable && canFollow(h.BaseOffset)
		if isNext && !x.isTruncated(h.BaseOffset, h.LeaderEpoch) {
			last = measuredBatch{batchInFile(s, h, p, at), s.end}
			s.size, s.end = s.size+uint32(len(p)), h.EndOffset()
		} else {
			x.rest[s] = append(x.rest[s], batchInFile(s, h, p, at))
		}
	})
	if err != nil {
		return err
	}
	last.hasCorruptBase, err = last.isShifted(t, file, readable, later)
	if err != nil {
		return err
	}
	if last.hasCorruptBase {
		s.size, s.end = last.position, last.previousEnd
		x.rest[s] = slices.Insert(x.rest[s], 0, last.abandonedBatch)
	}
	next := slices.IndexFunc(later, func(o *logSegment) bool { return o.base > s.base && o.base >= s.end })
	if next >= 0 && int64(s.size) == size && canFollow(later[next].base) {
		s.end = later[next].base
	}
	if s.hasGenerationName || s.base < x.cleanedEnd() {
		l.compaction.offsetMapEnd = max(l.compaction.offsetMapEnd, s.end)
	}
	return x.readTornBlock(t, s, file)
}

// readOrphanedBlock is readTornBlock for a file that is missing.
func (x *logRebuilder) readOrphanedBlock(t *task.Task) error {
	saved := x.journaled.lastBlock
	if slices.ContainsFunc(x.files, func(s *logSegment) bool { return s.base == saved.segmentBase }) {
		return nil
	}
	return x.readTornBlock(t, &logSegment{base: saved.segmentBase, size: saved.end - saved.size}, nil)
}

// readTornBlock adds the spares that are intact with the journal's copy of the file's last block. The
// file may be nil if the segment ends where that block begins.
func (x *logRebuilder) readTornBlock(t *task.Task, s *logSegment, file env.File) error {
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
	//core:task scanIntactBatches calls it before it returns
	read := func(p []byte, at int64) (err error) {
		if file != nil {
			err = readOrZero(t, file, p, at)
		}
		if blockStart < at+int64(len(p)) {
			copy(p[max(blockStart-at, 0):], saved.content[max(at-blockStart, 0):])
		}
		return err
	}
	// After missing or corrupt bytes, the scan can find a batch that is only a record's value. So a run of
	// adjacent batches must begin where the intact file ends, or be followed by the end of the file or by
	// the next batch's header. As in confirmedRest, consecutive offsets also confirm each other.
	var run []abandonedBatch
	runStart, runEnd := int64(s.size), int64(s.size)
	nextOffset, hasNeighbors := record.Offset(-1), false
	endRun := func() {
		rest := saved.content[max(runEnd-blockStart, 0):]
		next, err := record.ParseHeader(rest)
		isContinued := err == nil && next.BaseOffset == nextOffset
		extendsFile := runStart == int64(s.size) && (file != nil || s.size == 0)
		if extendsFile || len(rest) == 0 || isContinued || hasNeighbors {
			x.spares = append(x.spares, run...)
		}
	}
	err := scanIntactBatches(int64(s.size), int64(saved.end), read, func(h *record.Header, p []byte, at int64) error {
		if at != runEnd || h.BaseOffset < nextOffset {
			endRun()
			run, runStart, hasNeighbors = nil, at, false
		} else if h.BaseOffset == nextOffset {
			hasNeighbors = true
		}
		runEnd, nextOffset = at+int64(len(p)), h.EndOffset()
		if runEnd > blockStart && h.EndOffset() <= x.journaled.end {
			run = append(run, batchInMemory(h, p))
		}
		return nil
	})
	endRun()
	return err
}

// batchInMemory returns a batch with a copy of its bytes.
func batchInMemory(h *record.Header, p []byte) abandonedBatch {
	b := abandonedBatch{batchInfo: newBatchInfo(p, h, journal.Location{}), content: bytes.Clone(p)}
	b.crc = h.CRC
	return b
}

// findSpares collects the spares, and finds how long the log was.
func (x *logRebuilder) findSpares(*task.Task) error {
	// Below the compacted end, a copy could bring back a record whose tombstone or marker is purged.
	x.spares = slices.DeleteFunc(append(x.spares, x.journaled.copies()...), func(b abandonedBatch) bool {
		return b.base < max(x.log.compaction.offsetMapEnd, x.journaled.compactedEnd)
	})
	current := slices.DeleteFunc(slices.Clone(x.files), x.isTruncatedFile)
	x.knownEnd = max(x.journaled.end, x.exportedEnd)
	for _, s := range current {
		x.knownEnd = max(x.knownEnd, s.end)
	}
	for i, s := range current {
		limit := record.Offset(math.MaxInt64)
		isSuccessor := func(o *logSegment) bool { return o.base > s.base && o.base >= s.end && o.generation <= s.generation }
		if next := slices.IndexFunc(current[i:], isSuccessor); next >= 0 {
			limit = current[i+next].base
		}
		x.spares = append(x.spares, x.confirmedRest(s, limit)...)
	}
	x.sortSpares()
	return nil
}

// sortSpares also drops the truncated ones. Among copies of a batch, the earlier source stays first.
func (x *logRebuilder) sortSpares() {
	x.spares = slices.DeleteFunc(x.spares, func(b abandonedBatch) bool { return x.isTruncated(b.base, b.epoch) })
	slices.SortStableFunc(x.spares, func(a, b abandonedBatch) int { return cmp.Compare(a.base, b.base) })
}

// readablePrefix returns the position of a file's first unreadable block, or its size.
func readablePrefix(t *task.Task, file env.File, size int64) (int64, error) {
	p := make([]byte, min(size, int64(knob.ScanBytes.Of(nil))))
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

// longestChain returns the adjacent segments that reach furthest from the first offset, and the rest.
// Compaction's output coexists with its input, and either may be incomplete. If both reach equally
// far, it takes the output, because a later segment may no longer have the input's tombstones.
func longestChain(files []*logSegment) (chain, unused []*logSegment) {
	best, reach := make(map[record.Offset]*logSegment), make(map[record.Offset]record.Offset)
	for _, s := range slices.Backward(files) {
		if end := max(s.end, reach[s.end]); best[s.base] == nil || end > reach[s.base] {
			best[s.base], reach[s.base] = s, end
		}
	}
	for _, s := range files {
		if best[s.base] == s && (len(chain) == 0 || chain[len(chain)-1].end == s.base) {
			chain = append(chain, s)
		} else {
			unused = append(unused, s)
		}
	}
	return chain, unused
}
