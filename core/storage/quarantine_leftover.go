package storage

import (
	"errors"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/record"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// sweepLeftovers clears the segment files that an earlier process created, and that no log has. A large
// append creates its file before its journal entry (rule J13), so a crash can leave one that retention
// would never delete. It returns false if some log needs another attempt.
func (d *Directory) sweepLeftovers(t *task.Task) (isComplete bool) {
	isComplete = true
	w := d.iterateLogs(t)
	for l := w.next(); l != nil && !d.isDone(); l = w.next() {
		pd := &l.dir
		if pd.isSwept || pd.isNew || pd.exported && d.Recovered.Clean {
			continue
		}
		err := pd.sweep(t)
		if errors.Is(err, errSync) {
			d.journal.Fail(err) // the failed sync may have covered other files (rule S15)
		}
		pd.isSwept = err == nil || errors.Is(err, env.ErrNotExist)
		isComplete = isComplete && pd.isSwept
	}
	return isComplete
}

// sweep clears the log's leftover files, and checks its topic ID. Errors: errStale, I/O errors.
func (pd *partitionDir) sweep(t *task.Task) error {
	if err := pd.setAsideUnjournaled(t); err != nil {
		return err
	}
	names, err := pd.log.directory.env.Disk.List(pd.path()).Wait(t)
	for _, name := range names {
		if err == nil && pd.isLeftover(name) {
			err = pd.sweepFile(t, name)
		}
	}
	if err != nil {
		return err
	}
	pd.discardDeleted(names)
	return pd.sweepTopicID(t)
}

// isLeftover reports whether the file is one of a segment that neither the log nor the trash has.
// Compaction removes the leftovers that have a generation.
func (pd *partitionDir) isLeftover(name string) bool {
	l := pd.log
	f, ok := segment.ParseFileName(name)
	isOfSegment := f.Kind != segment.TxnIndex && f.Kind != segment.ProducerSnapshot
	if !ok || !isOfSegment || f.Stage != segment.InUse {
		return false
	}
	isNextSegment := len(l.segments) == 0 && f.Offset == l.End() // a clean shutdown creates it for Kafka
	return !isNextSegment && l.segments.withBase(f.Offset) == nil && !l.directory.trash.contains(l.Name+"/"+name)
}

// sweepFile clears one leftover file. Errors: errStale, I/O errors.
func (pd *partitionDir) sweepFile(t *task.Task, name string) error {
	l, d, path := pd.log, pd.log.directory, pd.path()+"/"+name
	// A segment may get this name during the wait for the lock. One that gets it later cannot create
	// its file until the lock is released.
	l.writeback.lockFiles(t)
	defer l.writeback.unlockAndRequeue()
	if d.isDone() || !l.writeback.canWrite() || !pd.isLeftover(name) {
		return errStale
	}
	d.trash.pinDir(l.Name)
	defer d.trash.unpinDir(l.Name)
	if isSegmentFile(name) {
		return pd.clearLeftover(t, path)
	}
	return d.unlink(t, removal.Derived, path)
}

// clearLeftover removes a segment file that no checkpoint records from the directory with this log's
// name. Usually a crash left it, and the journal has all its batches. If the log lacks any, the file
// moves to the quarantine.
func (pd *partitionDir) clearLeftover(t *task.Task, path string) error {
	l, d := pd.log, pd.log.directory
	item := l.newQuarantineItem(QuarantineTail, -1, -1)
	if pd.isNew { // not left by this log, so nothing is known about the records
		item.Kind = QuarantineCommitted
	}
	file, err := d.files.acquire(t, path, env.OpenExisting)
	if err != nil {
		return err
	}
	if err = pd.findUnknownBatches(t, file, &item); err == nil && item.Name != "" {
		err = d.files.sync(t, file)
	}
	d.files.release(file)
	if err == nil && item.Name != "" {
		event.StorageLeftoverSetAside.With(l.Name).Logf(d.env.Log,
			"%s has records that the log lacks, and is set aside as %s", path, item.Name)
		err = l.publishQuarantined(t, path, item)
	}
	if err != nil {
		return err
	}
	return d.unlink(t, removal.SetAside, path)
}

// findUnknownBatches sets the item's size, and its name and range if the file has intact batches
// that the log neither has nor has deleted.
func (pd *partitionDir) findUnknownBatches(t *task.Task, file env.File, item *QuarantineItem) (err error) {
	if item.Bytes, err = file.Size().Wait(t); err != nil {
		return err
	}
	crc := uint32(0)
	return eachIntactBatchIn(t, file, 0, item.Bytes, func(h *record.Header, p []byte, _ int64) {
		if h.BaseOffset >= 0 && h.EndOffset() > pd.log.LocalStart() && !pd.hasInTail(h) {
			if item.Base < 0 {
				item.Base = h.BaseOffset
			}
			item.End, crc = max(item.End, h.EndOffset()), record.UpdateChecksum(crc, p[:record.HeaderBytes])
			item.Name = item.fileName(crc)
		}
	})
}

func (pd *partitionDir) hasInTail(h *record.Header) bool {
	l, i := pd.log, pd.log.tail.search(h.BaseOffset)
	if i == len(l.tail) {
		return false
	}
	b := &l.tail[i]
	return !b.lost && b.base == h.BaseOffset && b.epoch == h.LeaderEpoch && int(b.bytes) == h.Length &&
		b.maxTimestamp == h.MaxTimestamp
}
