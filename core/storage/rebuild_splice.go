package storage

import (
	"cmp"
	"math"
	"slices"

	"barnabas/core/record"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/storage/internal/epochs"
	"barnabas/core/storage/internal/producers"
	"barnabas/core/task"
)

// A rebuilt log takes each offset from a segment file if it can, because the files may be newer than
// the journal, or compacted. Otherwise it takes a spare. Offsets without an intact copy are a hole:
//
//   - A hole becomes an empty batch, as an accepted loss does (rule S32), and the log continues. That
//     also holds at the start, because a higher log start offset would expire what is set aside.
//   - A transaction marker whose journal entry is intact is written again.
//   - A hole without entries may have held abort markers, and a later commit would then expose the
//     aborted records. So it ends the open transactions. Those whose outcome the checkpoint lacks are
//     aborted, and their batches are also set aside.
//   - The metadata log ends at a hole that no snapshot covers, because its records are changes that
//     depend on all earlier ones.

// splice builds the log's segments, epochs and producers, in offset order.
func (x *logRebuilder) splice(t *task.Task) error {
	x.findStart()
	for {
		before := x.end
		for _, extend := range []func(*task.Task) error{x.takeFiles, x.takeSpares, x.takeOverlappingFiles, x.fillHole} {
			if err := extend(t); err != nil {
				return err
			}
			if x.end > before {
				break
			}
		}
		if x.end == before {
			break
		}
	}
	// If the log has no batch, only the name of an empty file keeps its offset until the first checkpoint.
	// After a gap, Kafka and an import also need that name to find the log end offset.
	needsEmptyFile := len(x.log.segments) == 0 || x.lastGapEnd == x.end
	if i := slices.IndexFunc(x.files, func(s *logSegment) bool { return s.base == x.end }); i >= 0 && needsEmptyFile {
		x.log.segments = append(x.log.segments, x.files[i])
	}
	x.noteHoles()
	logRetention{x.log}.recordFileArrivals()
	return nil
}

// findStart sets the log start offset, and begins at the file or batch that contains it.
func (x *logRebuilder) findStart() {
	if x.log.alwaysSync {
		return // only a snapshot lets the metadata log start later
	}
	x.start = x.journaled.start
	if !x.journaled.knowsStart {
		x.start = x.nextBoundary(-1)
	}
	x.end = x.start
	for _, s := range x.files {
		if s.base < x.end && s.end > x.start {
			x.end = s.base
		}
	}
	for i := range x.spares {
		if b := &x.spares[i]; b.base < x.end && b.end > x.start {
			x.end = b.base
		}
	}
}

// nextBoundary returns the first offset after the given one at which a file or a known batch begins,
// or else the known end.
func (x *logRebuilder) nextBoundary(after record.Offset) record.Offset {
	next := min(x.knownEnd, x.nextFileBase(after))
	if i := slices.IndexFunc(x.spares, func(b abandonedBatch) bool { return b.base > after }); i >= 0 {
		next = min(next, x.spares[i].base)
	}
	entries := x.journaled.batches[x.journaled.batches.search(after):]
	if i := slices.IndexFunc(entries, func(b batchInfo) bool { return b.base > after }); i >= 0 {
		next = min(next, entries[i].base)
	}
	return next
}

func (x *logRebuilder) nextFileBase(after record.Offset) record.Offset {
	if i := slices.IndexFunc(x.files, func(s *logSegment) bool { return s.base > after }); i >= 0 {
		return x.files[i].base
	}
	return math.MaxInt64
}

// takeFiles appends the files that continue the log.
func (x *logRebuilder) takeFiles(t *task.Task) error {
	l := x.log
	first := slices.IndexFunc(x.files, func(s *logSegment) bool { return s.base == x.end })
	if first < 0 {
		return nil
	}
	chain, _ := longestChain(x.files[first:])
	for _, s := range chain {
		if s.end == s.base {
			break
		}
		x.end = s.end
		if err := l.importer().importFirstBatch(t, s); err != nil {
			return err
		}
		if _, reason, err := x.scanBatches(t, l, s, batchScan{end: s.end}); reason != nil || err != nil {
			return cmp.Or(err, reason)
		}
		if s.end < x.end {
			x.lastGapEnd = x.end
		}
		s.end, l.segments = x.end, append(l.segments, s)
	}
	return nil
}

// takeSpares appends the intact spares that continue the log, up to the next file.
func (x *logRebuilder) takeSpares(t *task.Task) error {
	nextFile := x.nextFileBase(x.end)
	for ; len(x.spares) > 0 && x.spares[0].base <= x.end && x.end < nextFile; x.spares = x.spares[1:] {
		b := &x.spares[0]
		if b.base < x.end || b.epoch < x.log.epochs.Latest() {
			continue
		}
		p, err := x.reader.read(t, b)
		if err != nil {
			return err
		}
		if h, err := record.ParseHeader(p); err == nil {
			x.appendPlanned(*b, &h, p)
		}
	}
	return nil
}

// takeOverlappingFiles continues in the middle of a file, such as the input of a compaction whose
// output is incomplete.
func (x *logRebuilder) takeOverlappingFiles(t *task.Task) error {
	found := abandonedTail{log: x.log}
	for _, s := range x.files {
		if s.base >= x.end || s.end <= x.end {
			continue
		}
		if err := found.addFromFile(t, s, 0, func(h *record.Header) bool { return h.BaseOffset >= x.end }); err != nil {
			return err
		}
	}
	if len(found.batches) == 0 {
		return nil
	}
	x.spares = append(x.spares, slices.DeleteFunc(found.batches, isInRest)...)
	x.sortSpares()
	return x.takeSpares(t)
}

// isInRest reports whether a batch of a file follows the consecutive intact ones.
func isInRest(b abandonedBatch) bool { return b.position >= b.segment.size }

// appendPlanned appends a batch to a segment that the rebuild will write. The segment gets a new
// generation, so that its name is free, and no file with the only copy of a batch is written to.
func (x *logRebuilder) appendPlanned(b abandonedBatch, h *record.Header, p []byte) {
	l := x.log
	var s *logSegment
	if n := len(l.segments); n > 0 {
		s = l.segments[n-1]
	}
	fits := x.planned[s] != nil && int(s.size)+len(p) <= l.config.SegmentBytes && h.EndOffset()-s.base <= math.MaxInt32
	if !fits {
		l.compaction.generation++
		s = newSegment(x.end, &l.config)
		s.generation, s.hasGenerationName, s.fileExists, s.index = l.compaction.generation, true, true, nil
		s.firstTimestamp, s.writeTimes.last = h.MaxTimestamp, int64(x.d.env.Clock.Wall())
		l.segments = append(l.segments, s)
	}
	l.importer().importBatch(s, p, h, 0)
	s.size += uint32(len(p))
	x.planned[s], x.end = append(x.planned[s], b), h.EndOffset()
	x.isCopied[batchFingerprint{h.BaseOffset, h.CRC}] = true
}

// appendFiller appends a batch that the rebuild has built.
func (x *logRebuilder) appendFiller(p []byte) {
	record.Patch(p, x.end, max(x.log.epochs.Latest(), x.journaled.epochFloor(x.end), 0))
	h, _ := record.ParseHeader(p) // the batch is well formed
	x.appendPlanned(batchInMemory(&h, p), &h, p)
}

// fillHole advances over offsets without a copy, unless the log ends here.
func (x *logRebuilder) fillHole(t *task.Task) (err error) {
	l, from, next := x.log, x.end, x.nextBoundary(x.end)
	entry := x.journaled.batches.withBase(from)
	if entry != nil && entry.epoch < l.epochs.Latest() {
		entry = nil // the journal is from another history than the files
	}
	switch {
	case next <= from:
	case l.alwaysSync:
		if from < x.snapshot.End {
			next = min(next, x.snapshot.End)
			l.segments, l.epochs, x.start, x.end = nil, epochs.Cache{}, next, next
		}
		return nil
	case entry != nil && entry.attributes.IsMarker():
		m := record.Marker{Committed: entry.attributes&producers.AbortMarker == 0, CoordinatorEpoch: entry.sequence}
		x.appendFiller(record.AppendMarker(nil, m, entry.producerID, entry.producerEpoch, entry.maxTimestamp))
		return nil
	case entry != nil:
		x.appendFiller(record.Empty(from, entry.end, 0))
	default:
		err = x.endOpenTransactions(t, next)
		if x.end < next {
			x.appendFiller(record.Empty(x.end, next, 0))
		}
	}
	from = max(from, x.start)
	if from < x.end {
		x.holes = x.holes.With(corrupt.Range{Base: from, End: x.end})
	}
	return err
}

// endOpenTransactions appends a marker for each transaction that may have ended in a hole. If the hole
// is too small for them, they displace the next batches, which are set aside.
func (x *logRebuilder) endOpenTransactions(t *task.Task, holeEnd record.Offset) error {
	l, from := x.log, x.end
	commits, undecided := make(map[int64]bool), make(map[int64]record.Offset) // by producer ID
	// The markers may extend the hole by one offset for each transaction.
	reach := x.end
	for range l.producers.AnchorTxns.Open {
		reach++
	}
	for id, first := range l.producers.AnchorTxns.Open {
		switch outcome, isKnown := x.journaled.outcomeBefore(max(holeEnd, reach), id, first); {
		case !isKnown:
			commits[id], undecided[id], from = false, first, min(from, first)
			x.notef("aborted, because its marker may be lost: the transaction of producer %d from offset %d of %s",
				id, first, l.Name)
		case outcome != staysOpen:
			commits[id] = outcome == endsCommitted
		}
	}
	err := l.ScanImported(t, from, x.end, func(p []byte) error {
		h, err := record.ParseHeader(p)
		if first, ok := undecided[h.ProducerID]; ok && h.BaseOffset >= first {
			x.aborted = append(x.aborted, batchInMemory(&h, p))
		}
		return err
	})
	var markers [][]byte // appending one changes the producers
	for id, p := range l.producers.AllAtAnchor {
		if isCommitted, ok := commits[id]; ok {
			m := record.Marker{Committed: isCommitted, CoordinatorEpoch: max(p.CoordinatorEpoch, 0)}
			markers = append(markers, record.AppendMarker(nil, m, id, p.Epoch, x.d.stampTime()))
		}
	}
	for _, marker := range markers {
		x.appendFiller(marker)
	}
	return err
}

func (x *logRebuilder) noteHoles() {
	for _, hole := range x.holes {
		x.notef("lost: offsets %d to %d of %s", hole.Base, hole.End-1, x.log.Name)
	}
	// A log whose records have all expired has no segment file, so only the journal had its offsets.
	isEndUnknown := x.lacksJournalEnd || x.journaled.name == ""
	lacksOffsets := x.hasDir && len(x.files) == 0 && isEndUnknown && !x.log.alwaysSync
	if lacksOffsets && x.exportedEnd > 0 {
		x.notef("lost: the segment files of %s, which ended at offset %d", x.log.Name, x.exportedEnd)
	} else if lacksOffsets {
		x.notef("lost: the end offset of %s, which has no segment file; it continues at offset %d, "+
			"so check the offsets of its consumer groups", x.log.Name, x.end)
	}
	if x.end < x.knownEnd {
		x.notef("lost: offsets %d to %d of %s, with the latest changes of topics, configs, users and ACLs",
			x.end, x.knownEnd-1, x.log.Name)
	}
}
