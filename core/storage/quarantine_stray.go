package storage

import (
	"encoding/binary"
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/storage/segment"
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
	case l.start == l.end:
		d.drop(l, byStrayRename, false)
	default:
		l.dir.isStray, l.onDurable = true, nil
		l.config.Compact, l.config.Delete = false, false
		d.env.Talk.Say(fmt.Sprintf("STRAY: the metadata does not assign %s to this broker, which has seen no deletion; "+
			"offsets %d to %d are set aside in %s and are not served", l.Name, l.start, l.end-1, l.strayName()))
		d.startTask("set a stray log aside", func(t *task.Task) {
			l.dropWhenWritten(t)
			d.tasks.done()
		})
	}
}

// Reclaim cancels MarkStray, because the partition was assigned to this broker again.
func (l *Log) Reclaim() { l.dir.isStray = false }

func (l *Log) dropWhenWritten(t *task.Task) {
	d := l.directory
	isPending := func() bool { return l.dir.isStray && !l.isDropped() && !d.isDone() }
	for ; isPending(); t.Sleep(d.env.Loop.Now().Add(retryDelay)) {
		// Without the checkpoints, replay could apply older trash entries to the directory.
		if l.writeback.syncedEnd < l.end || l.changes.staleFiles > 0 || !l.canWriteBack() {
			if d.backpressure.shortage == nil { // otherwise the checkpointer retries on its own
				d.checkpointer.forced = true
				d.checkpointer.wake.Raise()
			}
			continue
		}
		switch err := l.completeLastFile(t); {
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
func (l *Log) completeLastFile(t *task.Task) error {
	d := l.directory
	l.locks.sync.lock(t)
	defer l.locks.sync.unlock()
	if len(l.segments) == 0 {
		return nil
	}
	d.trash.pinDir(l.Name)
	defer d.trash.unpinDir(l.Name)
	file, err := l.openAndTrim(t, l.segments[len(l.segments)-1])
	if err != nil {
		return err
	}
	defer d.files.release(file)
	return d.files.sync(t, file)
}

func (l *Log) strayName() string {
	return l.retiredName(segment.StrayPartition, fmt.Sprintf("%016x%016x", binary.BigEndian.Uint64(l.TopicID[:]), uint64(l.Number)))
}

// hasPredecessor reports whether the directory with this log's name belongs to an older log.
func (l *Log) hasPredecessor() bool {
	numbers := l.directory.byName[l.directory.trash.dirKey(l.Name)]
	return len(numbers) > 0 && numbers[0] < l.Number
}
