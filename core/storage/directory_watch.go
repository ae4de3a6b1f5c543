package storage

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

// dirCheckInterval is the interval between checks that the log directory still exists.
const dirCheckInterval = 5 * time.Second

// watchDir takes the directory offline if it is removed. Open files still accept writes, so the
// broker would otherwise acknowledge records that no restart could find. A brief absence is
// tolerated: two consecutive checks must fail.
func (d *Directory) watchDir(t *task.Task) {
	missed := false
	for !d.stopping && d.journal.Failure() == nil {
		file, err := d.env.Disk.Open(d.options.Dir+"/"+identityFile, env.OpenExisting).Wait(t)
		if err == nil {
			file.Close()
		}
		away := errors.Is(err, env.ErrNotExist)
		if away && missed {
			d.journal.Fail(fmt.Errorf("%s was removed or moved while the broker was running, so new records would be lost: %w",
				d.options.Dir, err))
			break
		}
		if missed = away; !d.stopping {
			d.tasks.wakeDirWatcher.Wait(t, d.env.Loop.Now().Add(dirCheckInterval))
		}
	}
	d.tasks.done()
}

// checkDirExists is called with the error for a missing file. It returns that error if the whole
// log directory is missing, because the directory may come back intact, and nil otherwise. It
// returns env.ErrTooManyFiles if it cannot tell.
func (d *Directory) checkDirExists(t *task.Task, missing error) error {
	names, err := d.env.Disk.List(d.options.Dir).Wait(t)
	if errors.Is(err, env.ErrTooManyFiles) {
		return err
	}
	if err != nil && !errors.Is(err, env.ErrNotExist) {
		return fmt.Errorf("%w (%s)", missing, err.Error()) // not wrapped: callers take env.ErrIO for a bad block
	}
	if !slices.Contains(names, identityFile) {
		return missing
	}
	return nil
}
