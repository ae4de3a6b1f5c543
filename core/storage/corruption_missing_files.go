package storage

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// handleMissingFiles takes the outcome of work on the log's files. When they are gone, because somebody removed them, the log goes on with new ones,
// and the directory with it: what only they had is lost, and a reader finds that; what the journal has is filled anew, and again says
// that there is some. Requires: the caller has claimed the log.
func (l *Log) handleMissingFiles(t *task.Task, err error) (again bool, _ error) {
	d := l.directory
	if !errors.Is(err, env.ErrNotExist) {
		return false, err
	}
	if d.logs.At(l.Number) != l || l.awaitsTrashRename() {
		return false, nil // they were to go anyhow
	}
	d.trash.pinDir(l.Name)
	defer d.trash.unpinDir(l.Name)
	if err := d.checkDirExists(t, err); err != nil {
		return false, err
	}
	d.files.invalidateDir(l.dirPath()) // or what is written there next goes to a file that has no name any more
	names, failed := l.ensureDir(t)
	if failed != nil && !errors.Is(failed, env.ErrNotExist) { // else it is removed once more, and made with the next piece
		return false, failed
	}
	if l.markMissingFiles(names) {
		d.env.Talk.Say(fmt.Sprintf("MISSING: files of %s were removed (%v); it goes on with new ones, and what only those had is lost",
			l.dirPath(), err))
	}
	d.checkpointer.unblocked = true
	d.checkpointer.wake.Raise() // whoever waits for room waits for this log, too
	return true, nil
}

// markMissingFiles has the log know which of its files are not among the names in its folder, and fill them anew from what is saved on.
func (l *Log) markMissingFiles(names []string) (lost bool) {
	for _, s := range l.segments {
		if s.fileExists && !slices.Contains(names, s.fileName(segment.Log)) {
			s.fileExists, s.unsynced, s.sealed, s.indexSums, s.index, lost = false, false, false, indexSums{}, nil, true
		}
	}
	l.writeback.fileEnd, l.lastBlock.written = l.writeback.syncedEnd, l.lastBlock.synced
	l.recountBacklog()
	l.invalidate()
	return lost
}

// ensureDir makes the log's folder if it is gone, and returns the names in it.
func (l *Log) ensureDir(t *task.Task) ([]string, error) {
	d := l.directory
	names, err := d.env.Disk.List(l.dirPath()).Wait(t)
	if !errors.Is(err, env.ErrNotExist) {
		return names, err
	}
	l.dir.durable = false
	return nil, l.createDir(t)
}
