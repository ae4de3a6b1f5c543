package storage

import (
	"errors"

	"barnabas/core/env"
	"barnabas/core/task"
)

// Only the first import of a directory from Apache Kafka is rejected for having ACLs that no
// authorizer would enforce (see ReturnedFromKafka), so the broker must know whether it has owned
// the directory before.
//
// An existing journal is not proof of that: an import creates its journal before it has succeeded,
// and a rejected or interrupted import leaves it behind. A first import therefore creates a marker
// file before the journal, and removes it once the import has been validated. While the marker
// exists, the directory counts as never owned.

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
