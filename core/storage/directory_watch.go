package storage

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

// dirCheckInterval is how often it is looked whether the directory is still there.
const dirCheckInterval = 5 * time.Second

// watchDir takes the directory offline when somebody has removed it. Files that are open take writes all the same, so records would be
// acknowledged that nobody finds again. It may be away for a moment: two looks must miss it.
func (d *Directory) watchDir(t *task.Task) {
	missed := false
	for !d.stopping && d.journal.Failure() == nil {
		file, err := d.env.Disk.Open(d.options.Dir+"/"+identityFile, env.OpenExisting).Wait(t)
		if err == nil {
			file.Close()
		}
		away := errors.Is(err, env.ErrNotExist)
		if away && missed {
			d.journal.Fail(fmt.Errorf("%s was removed, or moved away, while the broker runs: nothing that it takes would be found again: %w",
				d.options.Dir, err))
			break
		}
		if missed = away; !d.stopping {
			d.tasks.wakeDirWatcher.Wait(t, d.env.Loop.Now().Add(dirCheckInterval))
		}
	}
	d.tasks.done()
}

// checkDirExists returns the error that says that a file is missing if the whole directory is, and nil if not: it may come back, with all it
// had. Errors: also env.ErrTooManyFiles, when nobody can tell.
func (d *Directory) checkDirExists(t *task.Task, missing error) error {
	names, err := d.env.Disk.List(d.options.Dir).Wait(t)
	if errors.Is(err, env.ErrTooManyFiles) {
		return err
	}
	if err != nil || !slices.Contains(names, identityFile) {
		return missing
	}
	return nil
}
