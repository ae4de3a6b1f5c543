package storage

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"barnabas/core/event"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/journal"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// A single broker whose journal is ruined can rebuild it from the segment files. The operator
// consents by moving the journal away and creating rebuildFile. That file is removed last, and while
// it exists no journal is opened, so a broker never runs on half of a rebuild. Like an import, a
// rebuild checks everything before its first write (rule K3).

const rebuildFile = "rebuild-journal"

const rebuildLosses = "Whatever only the journal had is lost: the latest records, whose offsets are used again, and the " +
	"latest changes of topics, configs, users and ACLs. Deleted records may return, and transactions may be partial or hang"

var errRebuild = errors.New("cannot rebuild the journal")

// adviseRebuild adds the rebuild to an error about a damaged directory, unless the error has a
// lossless remedy, or a rebuild cannot help.
func adviseRebuild(err error) error {
	mentions := func(text string) bool { return strings.Contains(err.Error(), text) }
	isKafkas := errors.As(err, new(*ImportError)) && !mentions("journal-*") && !mentions(segment.CleanShutdownFile)
	if isKafkas || errors.Is(err, errRebuild) || mentions("move all journal-*") || mentions(identityFile) {
		return err
	}
	return fmt.Errorf("%w. A single broker can instead start from its partition logs: move the journal-* files to a new "+
		"directory, and create an empty file %s in their place. %s", err, rebuildFile, rebuildLosses)
}

// isRebuildRequested reports whether a directory with these files is to be rebuilt.
func (d *Directory) isRebuildRequested(names []string) bool {
	return slices.Contains(names, rebuildFile) && d.options.RebuildMetadata != nil
}

// beginRebuild creates logs from the segment files and sets IsRebuilt, if the operator has asked for that.
func (d *Directory) beginRebuild(t *task.Task) error {
	names, err := d.env.Disk.List(d.options.Dir).Wait(t)
	if err != nil || !d.isRebuildRequested(names) {
		return err
	}
	if slices.ContainsFunc(names, removal.IsJournalFile) {
		return fmt.Errorf("%s has both %s and a journal. To rebuild, or to repeat an interrupted rebuild, move the journal-* "+
			"files to a new directory. Otherwise remove %[2]s", d.options.Dir, rebuildFile)
	}
	d.IsRebuilt = true
	im := &importer{d: d}
	if err := im.readSegments(t, names); err != nil {
		return fmt.Errorf("%w of %s: %s. Nothing was changed; %s", errRebuild, d.options.Dir, err.Error(), journal.RestoreAdvice)
	}
	// The operator's file must be durable before the new journal is.
	if err := d.syncDir(t, d.options.Dir); err != nil {
		return err
	}
	for _, write := range im.writes {
		if err := write(t); err != nil {
			return fmt.Errorf("%w of %s: %w", errRebuild, d.options.Dir, err)
		}
	}
	return nil
}

// readSegments builds the state of all logs in memory, and validates it. It writes nothing.
func (im *importer) readSegments(t *task.Task, names []string) error {
	_ = im.readOffsets(t) // without the cleaner's offsets, a log ends at its first gap
	for _, name := range names {
		dir, err := segment.ParsePartitionDir(name)
		if err != nil {
			continue
		}
		read := im.importDir
		if dir.State == segment.Live {
			read = im.rebuildLog
		}
		if err := read(t, name, dir); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return im.d.options.ValidateImport(t, im.d)
}

// endRebuild completes a rebuild, once the directory is open.
func (d *Directory) endRebuild(t *task.Task) error {
	if err := d.options.RebuildMetadata(t, d.env, d); err != nil {
		return fmt.Errorf("%w of %s: %w", errRebuild, d.options.Dir, err)
	}
	if err := d.unlink(t, removal.Derived, d.options.Dir+"/"+rebuildFile); err != nil {
		return err
	}
	event.StorageJournalRebuilt.Logf(d.env.Talk, "DATA LOSS: the journal of %s was rebuilt from its partition logs. "+rebuildLosses,
		d.options.Dir)
	return d.syncDir(t, d.options.Dir)
}
