package storage

import (
	"errors"
	"slices"

	"barnabas/core/env"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
)

// Only the first import of a directory from Apache Kafka is rejected for having ACLs that no
// authorizer would enforce (see ReturnedFromKafka), so the broker must know whether it has owned
// the directory before.
//
// An existing journal is not proof of that: an import creates its journal before it has succeeded,
// and an interrupted import leaves it behind. A first import therefore creates a marker file
// before the journal, and removes it just before the directory changes owner. While the marker
// exists, the directory counts as never owned.

// firstTakeoverFile is the name of the marker file.
const firstTakeoverFile = "takeover-begun"

// ReturnedFromKafka reports whether the directory was imported from Apache Kafka and had belonged
// to this broker before that.
func (d *Directory) ReturnedFromKafka() bool { return d.returnedFromKafka }

// wasOwned reports whether this broker has owned the directory that has these files.
func wasOwned(names []string) bool {
	return slices.ContainsFunc(names, removal.IsJournalFile) && !slices.Contains(names, firstTakeoverFile)
}

// beginTakeover durably creates the marker file, unless this broker has owned the directory before.
func (d *Directory) beginTakeover(t *task.Task) error {
	if d.returnedFromKafka {
		return nil
	}
	file, err := d.env.Disk.Open(d.options.Dir+"/"+firstTakeoverFile, env.OpenCreate).Wait(t)
	if err != nil {
		return err
	}
	file.Close()
	_, err = d.env.Disk.SyncDir(d.options.Dir).Wait(t)
	return err
}

// endTakeover removes the marker file. The caller syncs the directory.
func (d *Directory) endTakeover(t *task.Task) error {
	_, err := d.remover().Remove(removal.Derived, d.options.Dir+"/"+firstTakeoverFile).Wait(t)
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	return err
}
