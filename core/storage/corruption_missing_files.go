package storage

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// survive takes the outcome of work on the log's files. When they are gone, because somebody removed them, the log goes on with new ones,
// and the directory with it: what only they had is lost, and a reader finds that; what the journal has is filled anew, and again says
// that there is some. Requires: the caller has claimed the log.
func (l *Log) survive(t *task.Task, err error) (again bool, _ error) {
	d := l.directory
	if !errors.Is(err, env.ErrNotExist) {
		return false, err
	}
	if d.logs.At(l.Number) != l || l.isBlocked() {
		return false, nil // they were to go anyhow
	}
	d.trash.use(l.Name)
	defer d.trash.leave(l.Name)
	if err := d.ifAway(t, err); err != nil {
		return false, err
	}
	d.files.forgetUnder(l.folderPath()) // or what is written there next goes to a file that has no name any more
	names, failed := l.keepFolder(t)
	if failed != nil && !errors.Is(failed, env.ErrNotExist) { // else it is removed once more, and made with the next piece
		return false, failed
	}
	if l.forgetMissing(names) {
		d.env.Talk.Say(fmt.Sprintf("MISSING: files of %s were removed (%v); it goes on with new ones, and what only those had is lost",
			l.folderPath(), err))
	}
	d.eased = true
	d.work.Raise() // whoever waits for room waits for this log, too
	return true, nil
}

// forgetMissing has the log know which of its files are not among the names in its folder, and fill them anew from what is saved on.
func (l *Log) forgetMissing(names []string) (lost bool) {
	for _, s := range l.segments {
		if s.made && !slices.Contains(names, s.fileName(segment.Log)) {
			s.made, s.unsynced, s.sealed, s.indexes, s.index, lost = false, false, false, indexSums{}, nil, true
		}
	}
	l.filled, l.block = l.saved, l.safe
	l.countUnfilled()
	l.changed()
	return lost
}

// keepFolder makes the log's folder if it is gone, and returns the names in it.
func (l *Log) keepFolder(t *task.Task) ([]string, error) {
	d := l.directory
	names, err := d.env.Disk.List(l.folderPath()).Wait(t)
	if !errors.Is(err, env.ErrNotExist) {
		return names, err
	}
	l.folder = false
	return nil, l.makeFolder(t)
}
