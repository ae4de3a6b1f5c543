package storage

import (
	"errors"
	"slices"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
)

// checkFileSizes finds the segment files that were removed or truncated. Recovery opens none (rule
// J11), and the scrub may take days to reach them.
func (d *Directory) checkFileSizes(t *task.Task) error {
	w := d.iterateLogs(t)
	for l := w.next(); l != nil && !d.isDone(); l = w.next() {
		for _, s := range slices.Clone(l.segments) {
			if err := ignoreStale(d.checkFileSize(t, l, s)); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkFileSize marks the synced batches as corrupt that a segment's file is too short for.
func (d *Directory) checkFileSize(t *task.Task, l *Log, s *logSegment) error {
	sc := &scanner{guard: l.guard(), segment: s, readSize: l.scanBytes(), nextOffset: s.base}
	if d.isDone() || l.isDropped() || l.segments.containing(s.base) != s ||
		s.base >= l.offsets.SyncedEnd() || l.corrupt.Overlaps(s.base, s.end) {
		return nil
	}
	_, want := l.positionOf(min(s.end, l.offsets.SyncedEnd()))
	size, err := fileSize(t, d.env.Disk, l.dir.segmentPath(s))
	isMissing := errors.Is(err, env.ErrNotExist) && d.checkDirExists(t, err) == nil
	if !isMissing && (err != nil || size >= int64(want)) || sc.checkStale() != nil {
		return nil // a reader reports other errors
	}
	if isMissing && s.fileExists {
		if err := l.dir.recreateIfMissing(t, err); err != nil {
			return err
		}
		sc.guard = l.guard()
	}
	last, _ := l.positionOf(l.offsets.FileEnd())
	scansOnlyFile := last != s || len(l.lastBlock.Written()) == 0
	if err := sc.scan(t, func(*record.Header, []byte) bool { return !d.stopping }, nil); err != nil {
		return err
	}
	r := &repair{guard: sc.guard}
	if isIntact := sc.position >= want && !l.corrupt.Overlaps(s.base, s.end); isIntact && scansOnlyFile && !isMissing {
		r.restoreZeros(t, s, hole{from: uint32(size), to: want})
		return nil
	}
	// The scan takes the last block from memory, so no repair would restore the batches in it.
	if last, _ := l.positionOf(l.offsets.FileEnd()); last != s || !l.writeback.canWrite() {
		return nil
	}
	return l.dir.recreateIfMissing(t, r.withFiles(t, func(t *task.Task) error {
		l.writeback.suspectLastBlock()
		if err := l.writeback.repairTornBlock(t); err != nil {
			return err
		}
		return l.dir.syncNewFileNames(t)
	}))
}

// restoreZeros extends a file that has lost only zeros, with which most batches end. Reads supply them,
// so no batch is corrupt, but Apache Kafka and a rebuild of the journal need the whole file. After
// a failure, the next pass of the scrub tries again. A failed sync also takes the directory offline.
func (r *repair) restoreZeros(t *task.Task, s *logSegment, h hole) {
	l := r.log
	if !l.writeback.canWrite() {
		return
	}
	_ = r.withFiles(t, func(t *task.Task) error {
		size, err := fileSize(t, l.directory.env.Disk, l.dir.segmentPath(s))
		if err != nil || size != int64(h.from) { // the file may have changed during the scan
			return err
		}
		return r.write(t, s, h, &patch{position: h.from, bytes: make([]byte, h.to-h.from)})
	})
}
