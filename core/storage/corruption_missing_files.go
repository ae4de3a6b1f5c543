package storage

import (
	"errors"
	"slices"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/internal/ioclass"
	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// handleMissingFiles handles the error of an operation on the log's files. If the files were
// deleted externally, the log continues with new ones and the directory stays online. Batches that
// only those files held become corrupt ranges. Batches that the journal still has must be
// written back again, which the result again reports. Requires: the caller holds the files lock.
func (pd *partitionDir) handleMissingFiles(t *task.Task, err error) (again bool, _ error) {
	l, d := pd.log, pd.log.directory
	if !errors.Is(err, env.ErrNotExist) {
		return false, err
	}
	if l.isDropped() || pd.awaitsTrashRename() {
		return false, nil // the files were due for deletion anyway
	}
	d.trash.pinDir(l.Name)
	defer d.trash.unpinDir(l.Name)
	if err := d.checkDirExists(t, err); err != nil {
		return false, err
	}
	d.files.invalidateDir(pd.path()) // otherwise later writes would go to unlinked files
	names, failed := pd.ensure(t)
	if failed != nil && !errors.Is(failed, env.ErrNotExist) { // if it was removed again, the next write recreates it
		return false, failed
	}
	if lost := pd.markMissingFiles(names); len(lost) > 0 {
		if !d.isDone() && !l.large.verifying {
			d.startTask(ioclass.Repair, "find the missing batches", func(t *task.Task) { pd.scanMissing(t, lost) })
		}
		event.StorageFilesMissing.With(l.Name).Logf(d.env.Log,
			"MISSING: files of %s were removed (%v); the log continues with new files, and records that were only in the removed ones are offline unless another replica has them",
			pd.path(), err)
	}
	d.checkpointer.unblocked = true
	d.checkpointer.wake.Raise() // appends that wait for capacity depend on this log too
	return true, nil
}

// markMissingFiles marks the segments whose files are not among names as missing, and restarts
// writeback at the synced end.
func (pd *partitionDir) markMissingFiles(names []string) (lost []*logSegment) {
	l := pd.log
	for _, s := range l.segments {
		if s.fileExists && !slices.Contains(names, s.fileName(segment.Log)) {
			s.fileExists, s.unsynced, s.sealed, s.indexSums, s.index = false, false, false, indexSums{}, nil
			lost = append(lost, s)
		}
	}
	l.offsets.RestartFiles(l.offsets.SyncedEnd())
	l.lastBlock.Rewind()
	l.writeback.recountBacklog()
	l.invalidate()
	return lost
}

// scanMissing marks the batches of removed files as corrupt, so that their repair waits for no
// reader. After an error, a reader or the scrub finds the rest.
func (pd *partitionDir) scanMissing(t *task.Task, segments []*logSegment) {
	l, d := pd.log, pd.log.directory
	defer d.tasks.done()
	for _, s := range segments {
		for err := errStale; errors.Is(err, errStale); {
			sc := &scanner{guard: l.guard(), segment: s, readSize: l.scanBytes(), nextOffset: s.base}
			if d.isDone() || sc.checkStale() != nil || l.corrupt.Overlaps(s.base, s.end) {
				break
			}
			err = sc.scan(t, func(*record.Header, []byte) bool { return false }, nil)
		}
	}
}

// ensure recreates the partition directory if it is missing, and returns its file names.
func (pd *partitionDir) ensure(t *task.Task) ([]string, error) {
	d := pd.log.directory
	names, err := d.env.Disk.List(pd.path()).Wait(t)
	if !errors.Is(err, env.ErrNotExist) {
		return names, err
	}
	pd.setDurable(false)
	return nil, pd.recreate(t, false)
}
