package storage

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/journal"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// If the donors' batches do not fit into a hole, new segments are written and swapped in as by
// compaction. There are two cases:
//
//   - The hole begins below the log start offset. Its segment is rewritten, from local batches
//     where they are intact.
//   - The logs are compacted differently. They must not be spliced, because one may have dropped a
//     tombstone or an abort marker whose records the other still has. All segments are copied from
//     one donor.

// segmentRewrite replaces consecutive segments, each by one with the same offsets.
type segmentRewrite struct {
	*repair
	segments []*logSegment
	sources  []*donor
	isWhole  bool     // all segments come from one donor
	stamp    [3]int64 // of that donor's first response
}

// rewrite repairs a segment whose holes cannot be patched.
func (r *repair) rewrite(t *task.Task, s *logSegment) error {
	l, err := r.log, errOtherLayout
	defer l.PauseCompaction()()
	if !r.mayBeCompacted(s) {
		local := &donor{send: func(t *task.Task, q []byte) ([]byte, error) { return l.directory.ServeRepair(t, q), nil }}
		w := &segmentRewrite{repair: r, segments: []*logSegment{s}, sources: append([]*donor{local}, r.donors...)}
		if err = w.run(t); !errors.Is(err, errOtherLayout) {
			return err
		}
	}
	for _, d := range r.donors {
		w := &segmentRewrite{repair: r, sources: []*donor{d}, isWhole: true}
		// Close the active segment only for a donor that has a chance.
		if _, err = w.fetchFrom(t, l.start, l.start+1); err == nil {
			w.segments = slices.DeleteFunc(slices.Clone(l.segments), func(s *logSegment) bool { return s.base == s.end })
			w.stamp = [3]int64{}
			err = w.run(t)
		}
		if err == nil || errors.Is(err, errStale) || errors.Is(err, errSync) {
			break
		}
	}
	return err
}

func (w *segmentRewrite) end() record.Offset { return w.segments[len(w.segments)-1].end }

// run writes all new segments, and only then replaces the old ones.
func (w *segmentRewrite) run(t *task.Task) (err error) {
	if err := w.closeSegments(t); err != nil {
		return err
	}
	l := w.log
	pass := &compactionPass{
		log: l, version: w.version, isRepair: true, offsets: &offsetMap{}, txns: l.txnOutcomesBelow(w.end()),
	}
	var writers []*segmentWriter
	for i := 0; i < len(w.segments) && err == nil; i++ {
		var out *segmentWriter
		if out, err = pass.newSegmentWriter(w.segments[i : i+1]); err == nil {
			writers = append(writers, out)
			err = w.copySegment(t, out)
		}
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
	w.segments[len(w.segments)-1].mustRoll = true
	isReady := func() bool { return min(l.KnownHighWatermark(), l.durableEnd) >= w.end() && !l.compaction.inPass }
	if err := w.await(t, "the high watermark", isReady); err != nil {
		return err
	}
	for try := 0; !d.compactor.formatInUse || !d.journal.Allows(journal.Replaced) || l.writeback.syncedEnd < w.end(); try++ {
		if try == checkpointFiles {
			return errors.New("the segments are not written back yet")
		}
		d.compactor.formatRequested = true
		if err := w.checkpoint(t); err != nil {
			return err
		}
	}
	return cmp.Or(l.removeOrphanedFiles(t), w.checkStale())
}

// fetchFrom returns at least one batch.
func (w *segmentRewrite) fetchFrom(t *task.Task, from, end record.Offset) (donation, error) {
	m, err := w.fetch(t, w.sources, repairRequest{from: from, end: end, isWhole: w.isWhole})
	switch {
	case err != nil:
		return m, err
	case len(m.headers) == 0:
		return m, cmp.Or(m.unknown, fmt.Errorf("the segments must be rewritten, but another replica lacks offset %d", from))
	case w.isWhole && w.stamp != [3]int64{} && w.stamp != m.stamp:
		return m, errors.New("another replica's log changed while it was copied")
	}
	w.stamp = m.stamp
	return m, nil
}

// copySegment writes and syncs the files of one new segment.
func (w *segmentRewrite) copySegment(t *task.Task, out *segmentWriter) error {
	l, d, s := w.log, w.log.directory, out.segment
	out.fileCreated = true
	file, err := d.files.acquire(t, l.path(s), env.OpenNew)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	markers := map[record.Offset]bool{}
	for max(out.nextOffset, l.start) < s.end {
		from := max(out.nextOffset, l.start)
		end := s.end
		if w.isWhole {
			end = w.end() // the donor must know the outcomes of the transactions up to there
		} else if c := l.corrupt.at(from); c != nil {
			end = min(end, c.end)
		}
		m, err := w.fetchFrom(t, from, end)
		if err == nil {
			err = w.copyBatches(out, &m, markers)
		}
		if err == nil {
			err = out.writeOutput(t, file)
		}
		if err != nil {
			return err
		}
	}
	out.batchFilter.finish(s.end)
	if err := out.writeOutput(t, file); err != nil {
		return err
	}
	s.size = out.position
	for _, a := range l.producers.Txns.Aborted() {
		if s.base <= a.Marker && a.Marker < s.end && !markers[a.Marker] {
			out.removedAborts = append(out.removedAborts, a.Marker)
		}
	}
	if _, err := file.Sync().Take(t); err != nil {
		return err
	}
	return cmp.Or(out.finish(t), w.checkStale())
}

// copyBatches appends the batches that belong to the new segment, and records its markers.
func (w *segmentRewrite) copyBatches(out *segmentWriter, m *donation, markers map[record.Offset]bool) error {
	end := out.segment.end
	for h, p := range m.each {
		if !w.isWhole && (!hasAllRecords(h) || h.BaseOffset > max(out.nextOffset, w.log.start)) {
			return errOtherLayout
		}
		if out.fillGap(min(h.BaseOffset, end), h.LeaderEpoch); out.nextOffset == end {
			break
		}
		straddles := h.BaseOffset < out.nextOffset || h.EndOffset() > end
		switch {
		case straddles && h.Count > 0:
			return fmt.Errorf("another replica has other batch boundaries at offset %d", h.BaseOffset)
		case straddles || w.isForgottenAbort(out.txns, m.aborted, h):
			out.fillGap(min(h.EndOffset(), end), h.LeaderEpoch)
		default:
			out.batchFilter.write(h, p)
			if out.nextOffset = h.EndOffset(); h.Attributes.IsControl() {
				markers[h.BaseOffset] = true
			}
		}
	}
	return nil
}

// isForgottenAbort reports whether a batch belongs to an aborted transaction that compaction has
// removed from this log. The log no longer lists it, so consumers would take it for committed.
func (w *segmentRewrite) isForgottenAbort(local *txnOutcomes, aborted []segment.Aborted, h *record.Header) bool {
	if _, isListed := local.findAborted(h.ProducerID, h.BaseOffset); isListed || !h.Attributes.IsTransactional() {
		return false
	}
	return slices.ContainsFunc(aborted, func(a segment.Aborted) bool {
		return a.Producer == h.ProducerID && a.First <= h.BaseOffset && h.BaseOffset <= a.Marker && a.Marker < w.end()
	})
}

// swap replaces the segments in one step. The corrupt ones are last: if a crash keeps only some of
// the entries, the log is still corrupt, and is rewritten again.
func (w *segmentRewrite) swap(writers []*segmentWriter) error {
	l, d := w.log, w.log.directory
	progress := replacement{cleanEnd: l.compaction.cleanEnd, offsetMapEnd: l.compaction.offsetMapEnd}
	if w.isWhole { // the donor may have compacted less, or more
		progress.cleanEnd, progress.offsetMapEnd, l.compaction.lastPassEnd = l.start, w.end(), l.start
	}
	var intact, corrupt []replacement
	for _, out := range writers {
		old, r := out.group[0], progress
		for ; len(out.removedAborts) > out.maxRemovedAborts; out.removedAborts = out.removedAborts[out.maxRemovedAborts:] {
			r.removedAborts = out.removedAborts[:out.maxRemovedAborts]
			intact = append(intact, r)
		}
		r.segment, r.replaced, r.removedAborts = out.segment, []segmentKey{{old.base, old.generation}}, out.removedAborts
		if l.corrupt.overlaps(old) {
			corrupt = append(corrupt, r)
		} else {
			intact = append(intact, r)
		}
	}
	for _, r := range slices.Concat(intact, corrupt) {
		l.appendEntry(r.entry())
		if err := l.replace(&r); err != nil {
			return err
		}
		d.assignTrashSequence(l)
	}
	w.version, l.repair.located = l.version, nil
	l.repair.rewrites++
	return nil
}
