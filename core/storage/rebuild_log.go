package storage

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"barnabas/core/record"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/segment"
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
	resumed  map[*logSegment][]abandonedBatch // those of the rest that are confirmed (rule J43)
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
	l := x.log
	l.dir.durable = true
	x.rest, x.isCopied = make(map[*logSegment][]abandonedBatch), make(map[batchFingerprint]bool)
	x.resumed = make(map[*logSegment][]abandonedBatch)
	for _, step := range []func(*task.Task) error{x.readDir, x.readOrphanedBlock, x.findSpares, x.splice, x.planSetAside} {
		if err := step(t); err != nil {
			return err
		}
	}
	x.reader.window, x.spares, x.rest, x.resumed, x.isCopied = nil, nil, nil, nil, nil
	for i, s := range l.segments {
		s.sealed = i < len(l.segments)-1
		s.mustRoll = !s.sealed && s.hasGenerationName && s.size > 0
		s.syncedMaxTimestamp, s.syncedMaxTimestampOffset = s.maxTimestamp, s.maxTimestampOffset
		l.bytes += int64(s.size)
	}
	l.epochs.TruncateStart(x.start)
	l.producers.AnchorTxns.AdvanceStart(x.start)
	l.compaction.offsetMapEnd = min(l.compaction.offsetMapEnd, x.end)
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
	for i, s := range slices.Backward(x.files) { // a file's offsets end where a current, later one begins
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

// compactedEnd returns the offset below which the log may have been compacted. Requires: readDir.
func (x *logRebuilder) compactedEnd() record.Offset {
	return max(x.log.compaction.offsetMapEnd, x.journaled.compactedEnd)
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
		return b.base < x.compactedEnd()
	})
	x.knownEnd = max(x.journaled.end, x.exportedEnd)
	for _, s := range x.files {
		if !x.isTruncatedFile(s) {
			x.knownEnd = max(x.knownEnd, s.end)
		}
	}
	for i, s := range x.files {
		x.spares = append(x.spares, x.boundedRuns(x.resumed[s], x.offsetLimit(s, x.files[i+1:]))...)
	}
	x.sortSpares()
	return nil
}

// boundedRuns returns the runs of consecutive batches that begin at or below the known end, and end
// at or below the limit. Nothing shows that the log had the others.
func (x *logRebuilder) boundedRuns(batches []abandonedBatch, limit record.Offset) (kept []abandonedBatch) {
	for len(batches) > 0 {
		n := 1
		for n < len(batches) && batches[n-1].end == batches[n].base {
			n++
		}
		if batches[0].base <= x.knownEnd && batches[n-1].end <= limit {
			kept = append(kept, batches[:n]...)
		}
		batches = batches[n:]
	}
	return kept
}

// sortSpares also drops the truncated ones. Among copies of a batch, the earlier source stays first.
func (x *logRebuilder) sortSpares() {
	x.spares = slices.DeleteFunc(x.spares, func(b abandonedBatch) bool { return x.isTruncated(b.base, b.epoch) })
	slices.SortStableFunc(x.spares, func(a, b abandonedBatch) int { return cmp.Compare(a.base, b.base) })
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
