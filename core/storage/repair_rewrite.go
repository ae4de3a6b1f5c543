package storage

import (
	"cmp"
	"errors"
	"slices"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
)

// segmentRewrite writes the segments that a merge changes, and swaps them in as compaction does.
// Each new segment has the offsets of the old one. Lost offsets become empty batches.
type segmentRewrite struct {
	*merge
	planned *mergePlan
	changed []plannedSegment
}

func (w *segmentRewrite) end() record.Offset { return w.changed[len(w.changed)-1].end }

// rewrite writes all new segments, and only then replaces the old ones.
func (m *merge) rewrite(t *task.Task, p *mergePlan) (err error) {
	w := &segmentRewrite{merge: m, planned: p}
	w.changed = slices.DeleteFunc(slices.Clone(p.segments), func(s plannedSegment) bool { return !s.isChanged || s.base == s.end })
	if len(w.changed) == 0 {
		return nil
	}
	if err := w.closeSegments(t); err != nil {
		return err
	}
	pass := &compactionPass{guard: w.guard, isRepair: true, offsets: &offsetMap{}, txns: m.txns.txnOutcomes}
	var writers []*segmentWriter
	for i := 0; i < len(w.changed) && err == nil; i++ {
		var out *segmentWriter
		if out, err = pass.newSegmentWriter([]*logSegment{w.changed[i].logSegment}); err == nil {
			writers = append(writers, out)
			err = w.copySegment(t, out, w.changed[i].digest)
		}
		if err == nil {
			err = w.setAsideUnplaced(t, w.changed[i].logSegment)
		}
	}
	if err == nil {
		err = w.holdSources(t)
	}
	// A log that was still being copied may have passed purged tombstones that the plan has not seen.
	if end := m.log.compaction.purgedEnd(); err == nil && m.logEnd < end && end <= m.log.End() {
		err = errSourceChanged
	}
	if err == nil {
		return w.swap(writers)
	}
	for _, out := range writers {
		out.removeFiles(t)
	}
	return err
}

// closeSegments waits until the segments may be replaced: they are closed, synced and committed.
func (w *segmentRewrite) closeSegments(t *task.Task) error {
	l, d := w.log, w.log.directory
	w.changed[len(w.changed)-1].mustRoll = true
	isReady := func() bool {
		// Followers cannot pass a lost range, so the high watermark may be waiting for this rewrite.
		isCommitted := l.KnownHighWatermark() >= w.end() || len(l.repairer().accepted) > 0
		return isCommitted && l.DurableEnd() >= w.end() && !l.compaction.inPass
	}
	if err := w.await(t, "the high watermark", isReady); err != nil {
		return err
	}
	for try := 0; !d.hasCompactionFormat() || l.offsets.SyncedEnd() < w.end(); try++ {
		if try == checkpointFiles {
			return errors.New("the segments are not written back yet")
		}
		d.compactor.formatRequested = true
		if err := w.checkpoint(t); err != nil {
			return err
		}
	}
	return cmp.Or(l.compaction.removeOrphanedFiles(t), w.checkStale())
}

// copySegment writes and syncs the files of one new segment. It fails unless the sources supply the
// planned batches, which they do not if more of them have turned out to be corrupt.
func (w *segmentRewrite) copySegment(t *task.Task, out *segmentWriter, want batchDigest) error {
	l, d, s := w.log, w.log.directory, out.segment
	out.fileCreated = true
	file, err := d.files.acquire(t, l.dir.segmentPath(s), env.OpenNew)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	c := &segmentCopy{segmentRewrite: w, out: out, file: file, markers: map[record.Offset]bool{}}
	if err := w.walk(t, s.base, s.end, c.add); err != nil {
		return err
	}
	if c.digest != want {
		return errSourceChanged
	}
	out.batchFilter.finish(s.end)
	if err := out.writeOutput(t, file); err != nil {
		return err
	}
	s.size = out.position
	for _, a := range l.producers.Txns.Aborted() {
		if s.base <= a.Marker && a.Marker < s.end && !c.markers[a.Marker] {
			out.removedAborts = append(out.removedAborts, a.Marker)
		}
	}
	if err := out.blocks.sync(t, file); err != nil {
		return err
	}
	return cmp.Or(out.finish(t), w.checkStale())
}

// segmentCopy is the state of copySegment.
type segmentCopy struct {
	*segmentRewrite
	out     *segmentWriter
	file    env.File
	digest  batchDigest
	markers map[record.Offset]bool // the offsets of the markers that were written
}

// add appends the next extent: its batch, or the markers that the plan has placed there.
func (c *segmentCopy) add(t *task.Task, e *choice) error {
	isPlanned := e.base < c.logEnd // the active segment may have grown since
	switch {
	case !isPlanned && e.candidates[0].kind == extentMissing:
		return errSourceChanged
	case !isPlanned:
		e.extent = e.candidates[0]
	case e.kind == extentBatch:
		c.digest.add(&e.header)
	}
	if e.kind == extentBatch {
		c.addBatch(&e.header, e.batch)
	} else {
		c.addMarkers(e.base, e.end)
	}
	if len(c.out.out) < c.log.directory.knobs.sequentialReadBytes {
		return nil
	}
	return c.out.writeOutput(t, c.file)
}

func (c *segmentCopy) addMarkers(base, end record.Offset) {
	for at, batch := range c.planned.markers.placed.All {
		if base <= at && at < end {
			h, _ := record.ParseHeader(batch)
			h.BaseOffset, h.LeaderEpoch = at, c.log.epochs.At(at)
			c.addBatch(&h, h.Append(nil, batch[record.HeaderBytes:]))
		}
	}
}

// addBatch appends a batch, after empty batches for the offsets that were skipped.
func (c *segmentCopy) addBatch(h *record.Header, batch []byte) {
	c.out.fillGap(h.BaseOffset, h.LeaderEpoch)
	c.out.batchFilter.write(h, batch)
	c.out.nextOffset = h.EndOffset()
	if h.Attributes.IsControl() {
		c.markers[h.BaseOffset] = true
	}
}

// purgedEnd returns the offset below which a follower cannot continue from the merged log (rule S33).
// That includes a loss, because the follower may have other previous values of the lost keys.
func (w *segmentRewrite) purgedEnd() (end record.Offset) {
	for _, s := range w.sources {
		end = max(end, s.state.purgedEnd)
	}
	for _, c := range w.planned.lost {
		end = max(end, c.End)
	}
	return min(end, w.logEnd)
}

// swap replaces the segments in one step. The corrupt ones are last: if a crash keeps only some of
// the entries, the log is still corrupt, and is rewritten again.
func (w *segmentRewrite) swap(writers []*segmentWriter) error {
	l, d := w.log, w.log.directory
	assert.AtMost(w.end(), min(l.offsets.SyncedEnd(), l.DurableEnd()), l.Name, "a repair replaces synced segments")
	logMatcher{l}.forgetCopiedCleanEnd()
	if w.isCompacted {
		l.compaction.recordPurge(w.purgedEnd())
	}
	// The new segments may be compacted less than the old ones, or more.
	progress := replacement{cleanEnd: w.planned.cleanEnd, offsetMapEnd: l.compaction.offsetMapEnd}
	l.compaction.lastPassEnd = min(l.compaction.lastPassEnd, progress.cleanEnd)
	for _, s := range w.sources {
		progress.offsetMapEnd = max(progress.offsetMapEnd, min(s.state.compactedEnd, l.KnownHighWatermark(), l.DurableEnd()))
	}
	var intact, corrupt []replacement
	for _, out := range writers {
		old, r := out.group[0], progress
		for ; len(out.removedAborts) > out.maxRemovedAborts; out.removedAborts = out.removedAborts[out.maxRemovedAborts:] {
			r.removedAborts = out.removedAborts[:out.maxRemovedAborts]
			intact = append(intact, r)
		}
		r.segment, r.replaced, r.removedAborts = out.segment, []segmentKey{{old.base, old.generation}}, out.removedAborts
		if l.corrupt.Overlaps(old.base, old.end) {
			corrupt = append(corrupt, r)
		} else {
			intact = append(intact, r)
		}
	}
	for _, r := range slices.Concat(intact, corrupt) {
		l.appendEntry(r.entry())
		if err := l.compaction.replace(&r); err != nil {
			return err
		}
		d.assignTrashSequence(l)
	}
	w.guard, l.repairer().located = l.guard(), nil
	l.repairer().rewrites++
	return nil
}
