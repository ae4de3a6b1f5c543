package storage

import (
	"errors"
	"slices"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// logIndexer loads, rebuilds and writes the indexes of a log's segments.
type logIndexer struct{ log *Log }

func (l *Log) indexer() logIndexer { return logIndexer{l} }

// ensure loads the segment's index from its files if they match their checksums, and builds
// whatever they lack from the batches, verifying each. The index may be sampled (see segmentIndex).
// It returns an I/O error or errStale.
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

// load builds the index, and keeps a sample of the entries that need not stay in memory. It returns
// the same errors as logIndexer.ensure.
func (ix logIndexer) load(t *task.Task, s *logSegment, g guard) error {
	x, saved, err := ix.build(t, s, g)
	if err != nil || s.index != nil {
		return err
	}
	if s.sealed && saved == (indexSums{}) { // a rebuilt index serves only lookups
		saved = indexSumsOf(x)
	}
	s.index = x
	ix.sample(s, saved)
	return nil
}

// build reads or rebuilds the whole index. saved describes the entries that came from the index
// files. It returns the same errors as logIndexer.ensure.
func (ix logIndexer) build(t *task.Task, s *logSegment, g guard) (x *segmentIndex, saved indexSums, err error) {
	l := ix.log
	if x, saved, err = ix.read(t, s); err != nil {
		return nil, saved, err
	}
	if g.isChanged() {
		return nil, saved, errStale
	}
	ok := x != nil
	if ok {
		l.directory.env.Probe.Hit(simhook.ProbeIndexLoaded)
	} else if x = newIndexFor(s.base, int64(s.size), &l.config); !s.sealed && s.indexSums != (indexSums{}) {
		s.indexSums = indexSums{} // the prefix must be written again
		l.markChanged()
	}
	if ok && !s.sealed {
		l.directory.env.Probe.Hit(simhook.ProbeIndexPrefixLoaded)
	}
	if !ok || !s.sealed {
		if err := ix.complete(t, s, x, g); err != nil {
			return nil, saved, err
		}
	}
	if g.isChanged() || l.segments.withBase(s.base) != s {
		return nil, saved, errStale
	}
	return x, saved, nil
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

// read reads a segment's index files, or their prefix if it is not sealed. The index is nil if they
// are missing or fail their checksums, which loses nothing because indexes are derived data.
func (ix logIndexer) read(t *task.Task, s *logSegment) (*segmentIndex, indexSums, error) {
	l, want, isPrefix := ix.log, s.indexSums, !s.sealed
	if want == (indexSums{}) || s.sealed && l.writeback.fileBytes(s) < s.size {
		return nil, indexSums{}, nil
	}
	if isPrefix {
		want = want.asPrefix()
	}
	parts, ok, err := ix.readFiles(t, s, want, isPrefix)
	if !ok {
		return nil, indexSums{}, err
	}
	interval := l.config.indexIntervalFor(int64(s.size))
	parsed, err := segment.ParseIndex(s.base, interval, parts[0], parts[1])
	if err != nil {
		return nil, indexSums{}, nil //nolint:nilerr // the index is rebuilt
	}
	return &segmentIndex{Index: parsed, interval: interval}, want, nil
}

// readFiles returns the contents of the offset and time index files, or only their wanted prefix. ok
// is false if they are missing or fail their checksums.
func (ix logIndexer) readFiles(
	t *task.Task, s *logSegment, want indexSums, isPrefix bool,
) (parts [2][]byte, ok bool, err error) {
	l := ix.log
	for i, kind := range []segment.Kind{segment.OffsetIndex, segment.TimeIndex} {
		p, err := l.directory.readWholeFile(t, l.dir.filePath(s, kind), l.config.IndexBytesMax+1<<20)
		if errors.Is(err, env.ErrNotExist) || errors.Is(err, env.ErrIO) || errors.Is(err, errTooLarge) {
			return parts, false, nil
		}
		if err != nil {
			return parts, false, err
		}
		parts[i] = p
	}
	if isPrefix {
		parts[0] = parts[0][:min(len(parts[0]), int(want.offsetEntries)*segment.EntryBytes)]
		parts[1] = parts[1][:min(len(parts[1]), int(want.timeEntries)*segment.TimeEntryBytes)]
	}
	return parts, indexSums{}.extend(parts[0], parts[1]) == want, nil
}

// complete adds the batches from the index's last entry on, first those in the segment file
// and then those of the tail.
func (ix logIndexer) complete(t *task.Task, s *logSegment, x *segmentIndex, g guard) error {
	l := ix.log
	l.directory.env.Probe.Hit(simhook.ProbeIndexRebuilt)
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

// sealedBytes returns the contents of the index files for the segment as it is now. The entries that
// a sample omits come from the files or, if those fail their checksums, from the batches. It returns
// an I/O error or errStale.
func (ix logIndexer) sealedBytes(t *task.Task, s *logSegment) (offsets, times []byte, err error) {
	if err := ix.ensure(t, s); err != nil {
		return nil, nil, err
	}
	// The entries are copied before the next wait, during which the index may be dropped.
	x, g := s.index, ix.log.guard()
	x.Seal()
	if offsets, times = x.bytesFrom(x.sampled); !x.isSampled() {
		return offsets, times, nil
	}
	parts, ok, err := ix.readFiles(t, s, x.sampled, true)
	switch {
	case g.isChanged():
		return nil, nil, errStale
	case err != nil:
		return nil, nil, err
	case ok:
		return slices.Concat(parts[0], offsets), slices.Concat(parts[1], times), nil
	}
	s.index = nil
	if x, _, err = ix.build(t, s, g); err != nil {
		return nil, nil, err
	}
	x.Seal()
	return x.OffsetBytes(0), x.TimeBytes(0), nil
}

// write seals the segment's index and writes its files, and syncs them unless an export defers that.
// It returns an I/O error or errStale.
func (ix logIndexer) write(t *task.Task, s *logSegment) (indexSums, error) {
	l := ix.log
	offsets, times, err := ix.sealedBytes(t, s)
	if err != nil {
		return indexSums{}, err
	}
	sums := indexSums{}.extend(offsets, times)
	write := l.directory.writeWholeFile
	if l.directory.deferred.exporting && !s.sealed { // the next export would trust the files of a sealed segment
		write = l.directory.createUnsynced
	}
	if err := write(t, l.dir.filePath(s, segment.OffsetIndex), offsets); err != nil {
		return sums, err
	}
	return sums, write(t, l.dir.filePath(s, segment.TimeIndex), times)
}
