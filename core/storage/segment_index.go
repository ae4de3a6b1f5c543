package storage

import (
	"errors"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// logIndexer loads, rebuilds and writes the indexes of a log's segments.
type logIndexer struct{ log *Log }

func (l *Log) indexer() logIndexer { return logIndexer{l} }

// ensure loads the segment's index from its files if they match their checksums, and builds
// whatever they lack from the batches, verifying each. It returns an I/O error or errStale.
func (ix logIndexer) ensure(t *task.Task, s *logSegment) error {
	g := ix.log.guard()
	for s.index == nil && s.loadingIndex { // a rebuild reads the whole segment, so concurrent readers share one
		done := task.NewPending[task.Done](t.Loop())
		s.indexWaiters = append(s.indexWaiters, done)
		if _, _ = done.Wait(t); g.isChanged() || ix.log.segments.withBase(s.base) != s {
			return errStale
		}
	}
	if s.index != nil {
		return nil
	}
	s.loadingIndex = true
	err := ix.load(t, s, g)
	waiters := s.indexWaiters
	s.loadingIndex, s.indexWaiters = false, nil
	for _, done := range waiters {
		done.Complete(task.Done{}, nil)
	}
	return err
}

// load reads or rebuilds the index. It returns the same errors as logIndexer.ensure.
func (ix logIndexer) load(t *task.Task, s *logSegment, g guard) error {
	l := ix.log
	x, ok, err := ix.read(t, s)
	if err != nil {
		return err
	}
	if g.isChanged() {
		return errStale
	}
	if ok {
		l.directory.env.Probe.Sometimes(env.ProbeIndexLoaded)
	} else if x = newIndexFor(s.base, int64(s.size), &l.config); !s.sealed && s.indexSums != (indexSums{}) {
		s.indexSums = indexSums{} // the prefix must be written again
		l.markChanged()
	}
	if ok && !s.sealed {
		l.directory.env.Probe.Sometimes(env.ProbeIndexPrefixLoaded)
	}
	if !ok || !s.sealed {
		if err := ix.complete(t, s, x, g); err != nil {
			return err
		}
	}
	if g.isChanged() || l.segments.withBase(s.base) != s {
		return errStale
	}
	if s.index == nil {
		s.index = x
	}
	return nil
}

// activeTailBatch returns the tail batch that contains the offset, if s is the active segment and
// the batch is still in the tail.
func (ix logIndexer) activeTailBatch(s *logSegment, offset record.Offset) *batchInfo {
	l, i := ix.log, ix.log.tail.search(offset)
	if n := len(l.segments); n == 0 || s != l.segments[n-1] || i == len(l.tail) ||
		l.tail[i].base > offset || l.tail[i].lost {
		return nil
	}
	return &l.tail[i]
}

// read reads a segment's index files, or their prefix if it is not sealed. ok is false if they
// are missing or fail their checksums, which loses nothing because indexes are derived data.
func (ix logIndexer) read(t *task.Task, s *logSegment) (x *segment.Index, ok bool, err error) {
	l, want := ix.log, s.indexSums
	if want == (indexSums{}) || s.sealed && l.writeback.fileBytes(s) < s.size {
		return nil, false, nil
	}
	var parts [2][]byte
	for i, kind := range []segment.Kind{segment.OffsetIndex, segment.TimeIndex} {
		p, err := l.directory.readWholeFile(t, l.dir.filePath(s, kind), l.config.IndexBytesMax+1<<20)
		if errors.Is(err, env.ErrNotExist) || errors.Is(err, env.ErrIO) || errors.Is(err, errTooLarge) {
			return nil, false, nil
		}
		if err != nil {
			return nil, false, err
		}
		parts[i] = p
	}
	if !s.sealed {
		want = want.asPrefix()
		parts[0] = parts[0][:min(len(parts[0]), int(want.offsetEntries)*segment.EntryBytes)]
		parts[1] = parts[1][:min(len(parts[1]), int(want.timeEntries)*segment.TimeEntryBytes)]
	}
	parsed, err := segment.ParseIndex(s.base, l.config.indexIntervalFor(int64(s.size)), parts[0], parts[1])
	if err != nil || indexSumsOf(&parsed) != want {
		return nil, false, nil //nolint:nilerr // the index is rebuilt
	}
	return &parsed, true, nil
}

func indexSumsOf(x *segment.Index) indexSums {
	offsets, times := x.Len()
	offsetSum, timeSum := x.Sums()
	return indexSums{uint32(offsets), uint32(times), offsetSum, timeSum}
}

// complete adds the batches from the index's last entry on, first those in the segment file
// and then those of the tail.
func (ix logIndexer) complete(t *task.Task, s *logSegment, x *segment.Index, g guard) error {
	l := ix.log
	l.directory.env.Probe.Sometimes(env.ProbeIndexRebuilt)
	sc := &scanner{guard: g, segment: s, readSize: l.scanBytes()}
	// Reads of intact offsets wait for the index, and commits may wait for those (rule S34). A corrupt
	// segment needs no retries here, because its repair reads the marked ranges again (rule S12).
	sc.skipRetries = l.corrupt.Overlaps(s.base, s.end)
	sc.nextOffset = s.base
	if position, last, ok := x.Lookup(s.end); ok {
		sc.position, sc.nextOffset = position, -1-last // see seek
	}
	err := sc.scan(t, func(h *record.Header, _ []byte) bool {
		if ix.activeTailBatch(s, h.BaseOffset) != nil {
			return false // the tail describes the rest, and the file may grow faster than it is read
		}
		ix.addStored(x, h.LastOffset(), sc.position, h.MaxTimestamp)
		return true
	}, nil)
	if err != nil {
		return err
	}
	if g.isChanged() {
		return errStale
	}
	for i := range l.tail {
		if b := &l.tail[i]; b.base >= s.base && b.end <= s.end && b.position >= sc.position && !b.lost {
			ix.addStored(x, b.end-1, b.position, b.maxTimestamp)
		}
	}
	return nil
}

// write writes the segment's index files, and syncs them unless an export defers that. It
// returns an I/O error or errStale.
func (ix logIndexer) write(t *task.Task, s *logSegment, sealed bool) (indexSums, error) {
	l := ix.log
	if err := ix.ensure(t, s); err != nil {
		return indexSums{}, err
	}
	if sealed {
		s.index.Seal()
	}
	sums := indexSumsOf(s.index)
	offsets, times := s.index.OffsetBytes(0), s.index.TimeBytes(0)
	write := l.directory.writeWholeFile
	if l.directory.deferred.exporting && !s.sealed { // the next export would trust the files of a sealed segment
		write = l.directory.createUnsynced
	}
	if err := write(t, l.dir.filePath(s, segment.OffsetIndex), offsets); err != nil {
		return sums, err
	}
	return sums, write(t, l.dir.filePath(s, segment.TimeIndex), times)
}
