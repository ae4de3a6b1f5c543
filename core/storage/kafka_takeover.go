package storage

import (
	"errors"

	"barnabas/core/env"
	"barnabas/core/task"
)

// The first takeover of a directory from Apache Kafka may be refused for reasons that do not count later, see Returns. The journal tells
// that a directory was ours before. But a takeover has a journal before it has succeeded, and one that was refused or cut off leaves it
// there. So a file says that the directory has never been ours, from before that journal until nothing speaks against the takeover.

// firstTakeoverFile is its name.
const firstTakeoverFile = "takeover-begun"

// ReturnedFromKafka says whether Apache Kafka got the directory from us, and we have it back.
func (d *Directory) ReturnedFromKafka() bool { return d.returnedFromKafka }

// beginTakeover finds out whether the directory was ours before, and notes durably if it was not.
func (d *Directory) beginTakeover(t *task.Task) error {
	journals, err := d.journalFiles(t)
	if err != nil {
		return err
	}
	name := d.options.Dir + "/" + firstTakeoverFile
	file, err := d.env.Disk.Open(name, env.OpenExisting).Wait(t)
	switch {
	case err == nil:
		file.Close()
		return nil
	case !errors.Is(err, env.ErrNotExist):
		return err
	case len(journals) > 0:
		d.returnedFromKafka = true
		return nil
	}
	if file, err = d.env.Disk.Open(name, env.OpenCreate).Wait(t); err != nil {
		return err
	}
	file.Close()
	_, err = d.env.Disk.SyncDir(d.options.Dir).Wait(t)
	return err
}

// endTakeover says that the directory may be ours. The caller makes that durable.
func (d *Directory) endTakeover(t *task.Task) error {
	_, err := d.env.Disk.Remove(d.options.Dir + "/" + firstTakeoverFile).Wait(t)
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	return err
}
