package storage

import (
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// Rebuilding the index of an active segment after a restart would read up to 1 GiB. So checkpoints
// append the entries below the high watermark to the index files as the segment grows, and record
// the checksums of that prefix in the segment's indexSums. A rebuild then reads only the batches
// after it (rule J19). The files are not synced: if they fail the checksums, all batches are read.

// asPrefix converts between the checksums of index entries and the form that marks them as a
// prefix. Older releases find a mismatch, and do not take the prefix for a complete index.
func (x indexSums) asPrefix() indexSums {
	x.offsetSum, x.timeSum = ^x.offsetSum, ^x.timeSum
	return x
}

// queuePrefix makes the next checkpoint extend the index prefix, if the appended batch
// completes a step of the segment's growth.
func (ix logIndexer) queuePrefix(s *logSegment, b *batchInfo) {
	l, w := ix.log, &ix.log.directory.writeback
	step := uint32(l.directory.knobs.indexPrefixBytes)
	if b.position/step == s.size/step || l.writeback.inIndexQueue {
		return
	}
	if s.index == nil && s.indexSums == (indexSums{}) && b.position >= 2*step {
		return // the checkpoint would have to wait for a scan of the whole segment
	}
	l.writeback.inIndexQueue = true
	w.indexQueue = append(w.indexQueue, l)
}

// extendIndexPrefixes extends the index prefixes of the queued logs. A prefix only saves time and
// memory, so a failure to extend it is ignored.
func (d *Directory) extendIndexPrefixes(t *task.Task) {
	logs := d.writeback.indexQueue
	d.writeback.indexQueue = nil
	_ = forEachParallel(t, "write index prefixes", concurrentScans, logs, func(t *task.Task, l *Log) error {
		l.writeback.inIndexQueue = false
		if n := len(l.segments); n > 0 && l.segments[n-1].fileExists && !l.isDropped() {
			_ = l.indexer().extendPrefix(t, l.segments[n-1])
		}
		return nil
	})
}

// extendPrefix appends the new entries below the high watermark and the synced end to the
// index files. It returns an I/O error or errStale.
func (ix logIndexer) extendPrefix(t *task.Task, s *logSegment) error {
	l := ix.log
	d, g := l.directory, l.guard()
	if err := ix.ensure(t, s); err != nil {
		return err
	}
	l.locks.sync.lock(t) // sealing rewrites the files
	defer l.locks.sync.unlock()
	if g.isStale() || s.sealed || s.index == nil || l.dir.awaitsTrashRename() {
		return errStale
	}
	d.trash.pinDir(l.Name)
	defer d.trash.unpinDir(l.Name)
	x := s.index
	prefix, old := *x, s.indexSums
	end := min(l.offsets.HighWatermark(), l.offsets.SyncedEnd())
	if mutant.On(mutant.IndexPrefixUncommitted) {
		end = l.offsets.SyncedEnd()
	}
	if !prefix.truncate(max(end, s.base)) {
		return nil
	}
	sums := indexSumsOf(&prefix)
	if sums.offsetEntries <= old.offsetEntries || sums.timeEntries < old.timeEntries {
		return nil
	}
	// A truncation may have discarded the prefix, but left the sampled entries in the files.
	old.offsetEntries = max(old.offsetEntries, x.sampled.offsetEntries)
	old.timeEntries = max(old.timeEntries, x.sampled.timeEntries)
	offsets, times := prefix.bytesFrom(old)
	err := d.writeIndexEntries(t, l.dir.filePath(s, segment.OffsetIndex), offsets, old.offsetEntries*segment.EntryBytes)
	if err == nil {
		err = d.writeIndexEntries(t, l.dir.filePath(s, segment.TimeIndex), times, old.timeEntries*segment.TimeEntryBytes)
	}
	if err == nil && !g.isStale() {
		s.indexSums = sums.asPrefix()
		l.markChanged()
		if s.index == x { // not dropped during the writes
			ix.sample(s, sums)
		}
	}
	return err
}

// writeIndexEntries writes into an index file, which it creates if needed.
func (d *Directory) writeIndexEntries(t *task.Task, path string, p []byte, position uint32) error {
	file, err := d.files.acquire(t, path, env.OpenCreate)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	if len(p) > 0 {
		_, err = file.WriteAt(p, int64(position)).Take(t)
	}
	return err
}
