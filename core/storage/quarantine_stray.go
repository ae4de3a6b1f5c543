package storage

import (
	"errors"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/internal/ioclass"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// A stray log stays in the directory until its files hold all its records. Only then is it dropped,
// with an entry that makes the trash rename its partition directory and keep it. Until that entry,
// a newer log of the same name keeps its records in the journal.

// dropKeepsDir is the Base of such a Drop entry.
const dropKeepsDir = 1

// MarkStray gives up a log that the metadata lacks, although no deletion is known. Its directory is
// renamed to end in -stray, in the background.
func (d *Directory) MarkStray(l *Log) {
	switch {
	case l.dir.isStray:
	case l.LocalStart() == l.End():
		d.drop(l, byStrayRename, false)
	default:
		l.dir.isStray, l.onDurable = true, nil
		l.config.Compact, l.config.Delete = false, false
		event.StorageStrayLog.Logf(d.env.Log,
			"STRAY: the metadata does not assign %s to this broker, which has seen no deletion; "+
				"offsets %d to %d are set aside in %s and are not served", l.Name, l.LocalStart(), l.End()-1, l.dir.strayName())
		d.startTask(ioclass.Repair, "set a stray log aside", func(t *task.Task) {
			l.dir.dropWhenWritten(t)
			d.tasks.done()
		})
	}
}

// Reclaim cancels MarkStray, because the partition was assigned to this broker again.
func (l *Log) Reclaim() { l.dir.isStray = false }

func (pd *partitionDir) dropWhenWritten(t *task.Task) {
	l, d := pd.log, pd.log.directory
	isPending := func() bool { return pd.isStray && !l.isDropped() && !d.isDone() }
	for ; isPending(); t.Sleep(d.env.Loop.Now().Add(retryDelay)) {
		// Without the checkpoints, replay could apply older trash entries to the directory.
		if l.offsets.SyncedEnd() < l.End() || l.changes.staleFiles > 0 || !l.writeback.canWrite() {
			if d.backpressure.shortage == nil { // otherwise the checkpointer retries on its own
				d.checkpointer.forced = true
				d.checkpointer.wake.Raise()
			}
			continue
		}
		switch err := l.syncer.completeLastFile(t); {
		case !isPending() || errors.Is(err, errStale):
		case err == nil || errors.Is(err, env.ErrNotExist):
			d.drop(l, byStrayRename, true)
		case !d.handleShortage(err):
			d.journal.Fail(err)
		}
	}
}

// completeLastFile makes the last segment file independent of the checkpoint, which has its size
// and its last block.
func (sy *logSyncer) completeLastFile(t *task.Task) error {
	l, d := sy.log, sy.log.directory
	l.locks.sync.lock(t)
	defer l.locks.sync.unlock()
	if len(l.segments) == 0 {
		return nil
	}
	d.trash.pinDir(l.Name)
	defer d.trash.unpinDir(l.Name)
	file, err := sy.openAndTrim(t, l.segments[len(l.segments)-1])
	if err != nil {
		return err
	}
	defer d.files.release(file)
	return d.files.sync(t, file)
}

func (pd *partitionDir) strayName() string {
	return pd.retiredName(segment.StrayPartition, pd.retiredID())
}

// hasPredecessor reports whether the directory with this log's name belongs to an older log.
func (pd *partitionDir) hasPredecessor() bool {
	l := pd.log
	numbers := l.directory.byName[l.directory.trash.dirKey(l.Name)]
	return len(numbers) > 0 && numbers[0] < l.Number
}
