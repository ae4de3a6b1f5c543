package storage

import (
	"errors"

	"barnabas/core/env"
	"barnabas/core/task"
)

// The first import of a directory from Apache Kafka may be rejected for reasons that do not apply
// to later imports (see ReturnedFromKafka). A journal normally shows that this broker has owned the
// directory before. But an import creates its journal before it has succeeded, and a rejected or
// interrupted import leaves it behind. A marker file therefore records that the directory has never
// been ours, from before the journal is created until the import has been validated.

// firstTakeoverFile is the name of the marker file.
const firstTakeoverFile = "takeover-begun"

// ReturnedFromKafka reports whether the directory was imported from Apache Kafka and had belonged
// to this broker before that.
func (d *Directory) ReturnedFromKafka() bool { return d.returnedFromKafka }

// beginTakeover determines whether this broker has owned the directory before, and durably creates
// the marker file if not.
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

// endTakeover removes the marker file. The caller syncs the directory.
func (d *Directory) endTakeover(t *task.Task) error {
	_, err := d.env.Disk.Remove(d.options.Dir + "/" + firstTakeoverFile).Wait(t)
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	return err
}
