package storage

import (
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/placement"
	"barnabas/core/task"
)

// withFiles calls do while no other task writes, syncs or renames the log's files.
func (r *repair) withFiles(t *task.Task, do func(*task.Task) error) error {
	l, d := r.log, r.log.directory
	if err := r.await(t, "the log's files", l.writeback.canWrite); err != nil {
		return err
	}
	if err := l.dir.setAsideUnjournaled(t); err != nil {
		return err
	}
	l.locks.sync.lock(t)
	defer l.locks.sync.unlock()
	l.writeback.lockFiles(t)
	defer l.writeback.unlockAndRequeue()
	if r.checkStale() != nil || !l.writeback.canWrite() {
		return errStale
	}
	d.trash.pinDir(l.Name)
	defer d.trash.unpinDir(l.Name)
	return do(t)
}

// ensureFile creates the segment's file durably if it was removed.
func (r *repair) ensureFile(t *task.Task, s *logSegment) (isCreated bool, err error) {
	l, d := r.log, r.log.directory
	err = r.withFiles(t, func(t *task.Task) error {
		if s.base >= l.offsets.SyncedEnd() {
			return nil // writeback creates it
		}
		_, err := fileSize(t, d.env.Disk, l.dir.segmentPath(s))
		if _, err = l.dir.handleMissingFiles(t, err); err != nil {
			return err
		}
		if r.guard = l.guard(); r.checkStale() != nil || l.segments.withBase(s.base) != s {
			return errStale
		}
		if s.fileExists {
			return nil
		}
		file, err := l.syncer.openForSync(t, s)
		if err != nil {
			return err
		}
		d.files.release(file)
		isCreated = true
		l.markChanged()
		return l.dir.syncNewFileNames(t)
	})
	if err == nil {
		err = r.checkStale()
	}
	return isCreated, err
}

// write puts a patch into the segment file durably, in whole blocks. Requires: withFiles.
func (r *repair) write(t *task.Task, s *logSegment, h hole, p *patch) error {
	l, d := r.log, r.log.directory
	file, err := l.dir.openSegment(t, s)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	if err := r.confirm(t, file, p); err != nil {
		return err
	}
	start := int64(p.position &^ (env.BlockBytes - 1))
	w := blockWrite{position: start, blocks: make([]byte, roundUp(int(p.endPosition()-start)))}
	for _, edge := range w.edges() {
		if err := r.readEdge(t, file, s, h, edge); err != nil {
			return err
		}
	}
	if err := r.checkStale(); err != nil {
		return err
	}
	overlay(w.blocks, start, p.bytes, int64(p.position))
	name := l.dir.segmentPath(s)[len(d.options.Dir)+1:]
	if err := d.writeWithSavedEdges(t, file, name, int64(l.writeback.fileBytes(s)), w); err != nil {
		return err
	}
	if err := r.checkStale(); err != nil {
		return err
	}
	patchCopy := func(end record.Offset) func([]byte) {
		owner, at := l.positionOf(end)
		if owner != s {
			return nil
		}
		return func(block []byte) { overlay(block, int64(at)-int64(len(block)), p.bytes, int64(p.position)) }
	}
	l.lastBlock.Patch(patchCopy(l.offsets.FileEnd()), patchCopy(l.offsets.SyncedEnd()))
	return nil
}

// readEdge reads a block that a patch may cover only in part. If an unreadable block has bytes outside
// the hole, the result is errOtherLayout, so that the segment is rewritten. A batch that has only zeros in
// that block passes its checksum, and never becomes part of the hole.
func (r *repair) readEdge(t *task.Task, file env.File, s *logSegment, h hole, edge blockWrite) error {
	l := r.log
	_, err := file.ReadCached(edge.blocks, edge.position).Wait(t)
	if stale := r.checkStale(); stale != nil {
		return stale
	}
	last, at := l.positionOf(l.offsets.FileEnd())
	hasCopy := last == s && len(l.lastBlock.Written()) > 0 && int64(at)-int64(len(l.lastBlock.Written())) == edge.position
	isInHole := edge.position >= int64(h.from) && min(edge.end(), int64(l.writeback.fileBytes(s))) <= int64(h.to)
	switch {
	case err == nil:
	case !errors.Is(err, env.ErrIO):
		return fmt.Errorf("%s, position %d: %w", l.dir.segmentPath(s), edge.position, err)
	case !hasCopy && !isInHole:
		return errOtherLayout
	default:
		clear(edge.blocks)
	}
	if hasCopy { // the file's version may be torn
		copy(edge.blocks, l.lastBlock.Written())
	}
	return nil
}

// overlay copies the part of src that overlaps dst. Each is at the given position of a file.
func overlay(dst []byte, dstAt int64, src []byte, srcAt int64) {
	if from := max(dstAt, srcAt); from < min(dstAt+int64(len(dst)), srcAt+int64(len(src))) {
		copy(dst[from-dstAt:], src[from-srcAt:])
	}
}

// reconcileChecksums voids the placement checksums that a written patch does not match. Another replica
// may have compacted its batches to other bytes of the same size.
func (r *repair) reconcileChecksums(t *task.Task, s *logSegment, p *patch) {
	cs, end := r.log.checksummer(), uint32(p.endPosition())
	cs.void(s, p.position, end) // first, so that a failed read leaves no checksum that could be wrong
	sc := &scanner{guard: r.guard, segment: s, skipRetries: true}
	sc.checksums.window, sc.checksums.windowAt = p.bytes, p.position
	position, isMatch := p.position, true
	for _, h := range p.headers {
		if _, err := sc.verdict(t, placedAt(position, &h)); err != nil { // restores a block that matches
			return
		}
		isMatch = isMatch && !s.checksums.IsVoid(placement.BlockOf(position))
		position += uint32(h.Length)
	}
	// The last batch may end in a block that has only the headers of later batches.
	if _, err := sc.verdict(t, placement.Batch{Position: end - record.HeaderBytes}); err != nil {
		return
	}
	if isMatch { // the blocks within large batches match too
		s.checksums.Restore(placement.BlockOf(p.position), placement.BlockOf(end))
	}
}
