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
	if err := sc.scan(t, func(*record.Header, []byte) bool { return !d.stopping }, nil); err != nil {
		return err
	}
	// The scan takes the last block from memory, so no repair would restore the batches in it.
	if last, _ := l.positionOf(l.offsets.FileEnd()); last != s || !l.writeback.canWrite() {
		return nil
	}
	r := &repair{guard: sc.guard}
	return l.dir.recreateIfMissing(t, r.withFiles(t, func(t *task.Task) error {
		l.writeback.suspectLastBlock()
		if err := l.writeback.repairTornBlock(t); err != nil {
			return err
		}
		return l.dir.syncNewFileNames(t)
	}))
}
