package storage

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
)

// Rebuild number N renames each file of the damaged journal to rebuild-N.NAME, and never changes or
// removes it. Two empty files tell the next start how far an interrupted rebuild has come:
const (
	rebuildMoving = "moving" // the damaged journal's files have either name
	rebuildMoved  = "moved"  // they have the new names, and any journal-* file is disposable
)

// oldJournal is the files of the damaged journal.
type oldJournal struct {
	d       *Directory
	prefix  string
	unmoved []string
	files   ordered.Map[string, env.File] // by their original names
}

// rebuildNumber returns the number of the interrupted rebuild, or else the first unused one.
func rebuildNumber(names []string) (number int, isInterrupted bool) {
	for _, name := range names {
		rest, hasPrefix := strings.CutPrefix(name, "rebuild-")
		digits, rest, _ := strings.Cut(rest, ".")
		switch n, err := strconv.Atoi(digits); {
		case !hasPrefix || err != nil:
		case rest == rebuildMoving || rest == rebuildMoved:
			return n, true
		case removal.IsJournalFile(rest):
			number = max(number, n)
		}
	}
	return number + 1, false
}

// read opens the files, and returns what is intact in them. names are the directory's entries.
func (o *oldJournal) read(t *task.Task, d *Directory, names []string) (journal.Remains, error) {
	number, _ := rebuildNumber(names)
	o.d, o.prefix = d, fmt.Sprintf("rebuild-%d.", number)
	isMoved := slices.Contains(names, o.prefix+rebuildMoved)
	var originals []string
	for _, name := range names {
		original, isRenamed := strings.CutPrefix(name, o.prefix)
		if !removal.IsJournalFile(original) || !isRenamed && (isMoved || slices.Contains(names, o.prefix+name)) {
			continue
		}
		file, err := d.env.Disk.Open(d.options.Dir+"/"+name, env.OpenExisting).Wait(t)
		if err != nil {
			return journal.Remains{}, err
		}
		o.files.Set(original, file)
		originals = append(originals, original)
		if !isRenamed {
			o.unmoved = append(o.unmoved, name)
		}
	}
	slices.Sort(originals)
	return journal.ReadRemains(t, d.Identity.Directory, originals, o.readFile)
}

// readFile returns a whole file, with zeros for unreadable blocks.
func (o *oldJournal) readFile(t *task.Task, name string) ([]byte, error) {
	file := o.files.At(name)
	size, err := file.Size().Wait(t)
	if err != nil || size == 0 {
		return nil, err
	}
	p := make([]byte, size)
	return p, readOrZero(t, file, p, 0)
}

func (o *oldJournal) close() {
	for _, file := range o.files.All {
		file.Close()
	}
}

// journalFile returns the journal segment that holds a location, or nil.
func (d *Directory) journalFile(at journal.Location) env.File {
	if d.journal == nil {
		return d.rebuild.old.files.At(journal.SegmentName(at.Segment))
	}
	return d.journal.File(at)
}

// retire makes way for a new journal. Each step is durable before the next one, and a file loses its
// old name last, because a power loss may keep only half of a rename.
func (o *oldJournal) retire(t *task.Task) error {
	d, root := o.d, o.d.options.Dir+"/"
	if err := o.createMarker(t, rebuildMoving); err != nil {
		return err
	}
	if mutant.On(mutant.DamagedJournalRemoved) {
		o.unmoved = nil
	}
	for _, name := range o.unmoved {
		if _, err := d.env.Disk.Link(root+name, root+o.prefix+name).Wait(t); err != nil && !errors.Is(err, env.ErrExist) {
			return err
		}
	}
	if err := d.syncDir(t, d.options.Dir); err != nil {
		return err
	}
	if err := o.createMarker(t, rebuildMoved); err != nil {
		return err
	}
	return d.removeOldJournal(t)
}

func (o *oldJournal) createMarker(t *task.Task, marker string) error {
	file, err := o.d.env.Disk.Open(o.d.options.Dir+"/"+o.prefix+marker, env.OpenCreate).Wait(t)
	if err != nil {
		return err
	}
	file.Close()
	return o.d.syncDir(t, o.d.options.Dir)
}

// commit makes the new journal the directory's own. rebuildMoved goes last: with only one of the
// other files, the next start would take the new journal for the damaged one.
func (o *oldJournal) commit(t *task.Task) error {
	for _, name := range []string{o.prefix + rebuildMoving, rebuildFile, o.prefix + rebuildMoved} {
		if err := o.d.unlink(t, removal.Derived, o.d.options.Dir+"/"+name); err != nil {
			return err
		}
		if err := o.d.syncDir(t, o.d.options.Dir); err != nil {
			return err
		}
	}
	return nil
}
