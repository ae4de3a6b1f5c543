package storage

import (
	"errors"
	"fmt"
	"math"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// segmentWriter writes the segment that will replace a group of segments. Its files coexist with
// theirs, and become part of the log only through a journal entry.
type segmentWriter struct {
	*batchFilter
	blocks      blockWriter
	pass        *compactionPass
	group       []*logSegment
	segment     *logSegment
	fileCreated bool // the file may exist
}

// newSegmentWriter returns a writer for the replacement of a group.
func (p *compactionPass) newSegmentWriter(group []*logSegment) (*segmentWriter, error) {
	l := p.log
	l.compaction.generation++ // even if the pass is abandoned: a file name is never reused
	l.markChanged()
	first, last := group[0], group[len(group)-1]
	s := &logSegment{
		base: first.base, end: last.end, generation: l.compaction.generation, hasGenerationName: true,
		firstTimestamp: first.firstTimestamp, maxTimestamp: -1, syncedMaxTimestamp: -1,
	}
	horizon, now := l.compaction.tombstoneTimes()
	var bytes int64
	for _, x := range group {
		s.replacedTimestamp = max(s.replacedTimestamp, l.retentionTimestamp(x))
		bytes += int64(x.size)
	}
	s.index = newIndexFor(s.base, bytes, &l.config)
	retainFrom := min(p.cleanEnd, p.offsets.end)
	if l.compaction.retainTombstonesFrom != nil {
		retainFrom = min(retainFrom, l.compaction.retainTombstonesFrom())
	}
	if l.HasRemote() { // the topic was tiered, and its remote records are not compacted
		retainFrom = 0
	}
	w := &segmentWriter{pass: p, group: group, segment: s, batchFilter: &batchFilter{
		offsets: p.offsets, epochs: l.epochs.Clone(), producerLastOffsets: l.producers.LastOffsets(last.end),
		now: now, deleteHorizon: horizon, retainTombstonesFrom: retainFrom, txns: p.txns,
		nextOffset: first.base, changed: len(group) > 1,
		maxRemovedAborts: l.directory.env.Knobs.Of(simhook.KnobForgottenAborts),
	}}
	return w, nil
}

// write filters the group into the new segment file. Errors: errStale if the log was changed or
// compaction was paused meanwhile; errCorruptSegment; errUnreadable; I/O errors.
func (w *segmentWriter) write(t *task.Task) error {
	l, d := w.pass.log, w.pass.log.directory
	path := l.dir.segmentPath(w.segment)
	for _, s := range w.group {
		if l.corrupt.Overlaps(s.base, s.end) {
			return errCorruptSegment
		}
	}
	w.fileCreated = true
	file, err := d.files.acquire(t, path, env.OpenNew)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	out := &segmentOutput{w, file, d.knobs.sequentialReadBytes}
	for _, s := range w.group {
		var failed error
		err := w.pass.readSegment(t, s, out, func(x *filterScratch, batch []byte, h *record.Header) bool {
			failed = w.filterBatch(x, batch, h)
			return failed == nil
		})
		if err = errors.Join(err, failed); err != nil {
			return err
		}
		if w.nextOffset < s.end {
			w.fillGap(s.end, l.epochs.Latest())
		}
		if err := w.writeOutput(t, file); err != nil {
			return err
		}
	}
	w.batchFilter.finish(w.segment.end)
	if err := w.writeOutput(t, file); err != nil {
		return err
	}
	w.segment.size = w.position
	if !w.hasChanges() {
		return nil
	}
	return w.blocks.sync(t, file)
}

// segmentOutput bounds the output that a writer holds in memory (rule A8).
type segmentOutput struct {
	writer   *segmentWriter
	file     env.File
	maxBytes int
}

func (o *segmentOutput) isFull() bool {
	if mutant.On(mutant.CompactionBuffersSegment) {
		return false
	}
	return o != nil && len(o.writer.out) > o.maxBytes
}

// writeOutput writes the filter's pending output to the file.
func (w *segmentWriter) writeOutput(t *task.Task, file env.File) error {
	if len(w.out) == 0 {
		return nil
	}
	if int64(w.position)+int64(len(w.out)) > math.MaxInt32 {
		return fmt.Errorf("%w: the segment at offset %d would be too large after recompression",
			errUnreadable, w.segment.base)
	}
	for i := range w.outBatches {
		b, s := &w.outBatches[i], w.segment
		w.pass.log.indexer().addStored(s.index, b.end-1, b.position, b.maxTimestamp)
		w.pass.log.checksummer().add(s, b)
		if b.maxTimestamp > s.maxTimestamp && !b.lost {
			s.maxTimestamp, s.maxTimestampOffset = b.maxTimestamp, b.end-1
		}
	}
	err := w.blocks.write(t, w.pass.log, file, w.out)
	w.position += uint32(len(w.out))
	w.pass.throttle(t, int64(len(w.out)))
	w.out, w.outBatches = w.out[:0], w.outBatches[:0]
	if err == nil {
		err = w.pass.checkStale()
	}
	return err
}

// hasChanges reports whether the new segment differs from the group.
func (w *segmentWriter) hasChanges() bool { return w.changed }

// finish writes the index files and makes all file names durable. Errors: errSync if a failed sync
// also covered other files; I/O errors.
func (w *segmentWriter) finish(t *task.Task) error {
	l, d, s := w.pass.log, w.pass.log.directory, w.segment
	s.index.Seal()
	s.indexSums = indexSumsOf(s.index)
	for _, kind := range indexKinds {
		p := s.index.OffsetBytes(0)
		if kind == segment.TimeIndex {
			p = s.index.TimeBytes(0)
		}
		if err := d.writeWholeFile(t, l.dir.filePath(s, kind), p); err != nil {
			return err
		}
	}
	s.index = nil
	s.markCompacted()
	return w.syncNames(t)
}

// errDirBusy means that another task is renaming files in the partition directory or syncing it.
var errDirBusy = errors.New("the partition directory is busy")

// busyDirDelay is the interval between attempts to sync a busy partition directory.
const busyDirDelay = 10 * time.Millisecond

// syncNames syncs the partition directory, once it is not busy. The pass itself makes it busy: a
// checkpoint releases the files that the pass has replaced so far. Abandoning the pass then could
// leave the rest of the log below the dirty ratio.
func (w *segmentWriter) syncNames(t *task.Task) error {
	for {
		if err := w.trySyncNames(t); !errors.Is(err, errDirBusy) {
			return err
		}
		t.Sleep(t.Loop().Now().Add(busyDirDelay))
		if err := w.pass.checkStale(); err != nil {
			return err
		}
	}
}

// trySyncNames syncs the partition directory, or returns errDirBusy. No other task creates or
// renames files in it meanwhile, because a failed sync leaves every name that it covered undefined,
// and should affect only this pass.
func (w *segmentWriter) trySyncNames(t *task.Task) error {
	l, d := w.pass.log, w.pass.log.directory
	l.locks.sync.lock(t) // sealing a segment creates index files, which must not happen meanwhile
	defer l.locks.sync.unlock()
	l.writeback.lockFiles(t)
	defer l.writeback.unlockAndRequeue()
	if d.trash.blocks(l.Name) || l.dir.syncsInFlight > 0 {
		return errDirBusy
	}
	d.trash.pinDir(l.Name)
	defer d.trash.unpinDir(l.Name)
	noOtherNewFiles := !l.dir.hasNewFiles
	_, err := d.env.Disk.SyncDir(l.dir.path()).Take(t)
	if err == nil || errors.Is(err, env.ErrTooManyFiles) || errors.Is(err, env.ErrNotExist) ||
		noOtherNewFiles && !l.dir.hasNewFiles && l.dir.syncsInFlight == 0 {
		return err
	}
	return fmt.Errorf("%w: %w", errSync, err)
}

// removeFiles removes the files of an abandoned rewrite. Files that cannot be removed now are
// removed before the next pass.
func (w *segmentWriter) removeFiles(t *task.Task) {
	l, d := w.pass.log, w.pass.log.directory
	if !w.fileCreated || l.isDropped() {
		return
	}
	for _, kind := range kafkaKinds {
		path := l.dir.filePath(w.segment, kind)
		d.files.invalidate(path)
		if err := d.removeFile(t, removal.Unreferenced, path, d.mustYieldToClose); err != nil {
			l.compaction.orphansRemoved = false
		}
	}
}
