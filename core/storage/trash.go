package storage

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/ordered"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// trashItem is a file or folder that is out of its log and will be removed: it first gets another name, so that its successor may
// have the old one, and goes after a delay, in small steps.
type trashItem struct {
	log      LogNumber
	from, to string // in the directory
	isDir    bool
	sequence uint64 // the commit that takes it out of the log; nothing happens before that is durable (rules J10, J12)
	renamed  bool
	replaced bool         // by compaction: nothing happens before a durable checkpoint names its successor, see releaseReplaced
	due      task.Instant // when it goes
	delay    time.Duration
}

// trash is what a directory will remove. It is part of the checkpoint, so a crash forgets none of it.
type trash struct {
	items          []*trashItem
	pendingRenames ordered.Map[string, int] // folders with wastes that have not got their new name yet
	inUse          ordered.Map[string, int] // folders that are being written to: nothing gets a new name there meanwhile
	wake           *task.Signal
	hitShortage    bool // for space or descriptors, when last tried
}

// pinDir keeps wastes of the folder from getting new names until leave: who writes there would make the old ones anew.
func (tr *trash) pinDir(dir string) { tr.inUse.Set(dir, tr.inUse.At(dir)+1) }

func (tr *trash) unpinDir(dir string) {
	if n := tr.inUse.At(dir) - 1; n > 0 {
		tr.inUse.Set(dir, n)
		return
	}
	tr.inUse.Delete(dir)
	if tr.blocks(dir) {
		tr.wake.Raise()
	}
}

// pendingSequence is the sequence of a waste whose entry is not journalled yet.
const pendingSequence = ^uint64(0)

// blocks says whether files must not be made in the folder yet, nor the folder itself.
func (tr *trash) blocks(dir string) bool { return tr.pendingRenames.At(dir) > 0 }

func (tr *trash) add(w *trashItem) {
	tr.items = append(tr.items, w)
	if !w.renamed && !w.replaced {
		tr.pendingRenames.Set(w.partitionDir(), tr.pendingRenames.At(w.partitionDir())+1)
	}
}

func (tr *trash) markRenamed(w *trashItem) {
	w.renamed = true
	dir := w.partitionDir()
	if n := tr.pendingRenames.At(dir) - 1; n > 0 {
		tr.pendingRenames.Set(dir, n)
	} else {
		tr.pendingRenames.Delete(dir)
	}
}

// discardSegment takes the segment out of the log and its files to the trash.
func (l *Log) discardSegment(s *logSegment) {
	d := l.directory
	l.bytes -= int64(s.size)
	if !s.fileExists && !d.recovery.active {
		return
	}
	for _, kind := range segmentKinds {
		if kind != segment.Log && !s.sealed && s.indexSums == (indexSums{}) && !d.recovery.active {
			continue
		}
		l.discardFile(s, kind, false)
	}
}

// discardFile takes one file of a segment to the trash.
func (l *Log) discardFile(s *logSegment, kind segment.Kind, replaced bool) {
	d := l.directory
	sequence := pendingSequence
	if d.recovery.active {
		sequence = 0
	}
	for _, name := range l.fileNames(s, kind) {
		from := l.Name + "/" + name
		d.trash.add(&trashItem{
			log: l.Number, from: from, to: from + deletedSuffix, sequence: sequence, replaced: replaced,
			delay: l.config.FileDeleteDelay,
		})
	}
}

// deletedSuffix is how the names of files end that are out of their log, here as in Kafka.
const deletedSuffix = ".deleted"

// discardDir takes the whole folder of a dropped log to the trash.
func (l *Log) discardDir(sequence uint64) {
	to := l.Name + fmt.Sprintf(".%032x-delete", uint64(l.Number))
	if f, err := segment.ParsePartitionDir(l.Name); err == nil {
		f.State, f.ID = segment.Deleting, fmt.Sprintf("%032x", uint64(l.Number))
		to = f.String()
	}
	l.directory.trash.add(&trashItem{
		log: l.Number, from: l.Name, to: to, isDir: true, sequence: sequence, delay: l.config.FileDeleteDelay,
	})
}

// assignTrashSequence lets the log's new wastes wait for the commit of the last entry.
func (d *Directory) assignTrashSequence(l *Log) {
	for i := len(d.trash.items) - 1; i >= 0 && d.trash.items[i].sequence == pendingSequence; i-- {
		d.trash.items[i].sequence = d.journal.LastSequence() // they are this log's: no call leaves any behind
	}
	d.trash.wake.Raise()
}

// runTrashCollector renames and removes what may go, until the directory fails or closes.
func (d *Directory) runTrashCollector(t *task.Task) {
	for !d.stopping && d.journal.Failure() == nil {
		next, err := d.collectTrash(t)
		d.trash.hitShortage = err != nil
		switch {
		case err == nil:
		case d.handleShortage(err):
			next = d.env.Loop.Now().Add(retryDelay)
		default:
			d.journal.Fail(err)
		}
		if d.stopping || d.journal.Failure() != nil {
			break
		}
		d.trash.wake.Wait(t, next)
	}
	d.tasks.done()
}

// collectTrash goes through the trash once and returns when to look again.
func (d *Directory) collectTrash(t *task.Task) (next task.Instant, err error) {
	if err := d.renameTrash(t); err != nil {
		return task.Never, err
	}
	next = task.Never
	for _, w := range append([]*trashItem(nil), d.trash.items...) {
		if d.stopping || d.journal.Failure() != nil {
			return next, nil
		}
		if !w.renamed {
			continue // whoever moves the marks, or leaves the folder, wakes us
		}
		if d.env.Loop.Now() < w.due {
			next = min(next, w.due)
			continue
		}
		if err := d.deleteTrashItem(t, w); err != nil {
			return next, err
		}
		d.trash.remove(w)
	}
	return next, nil
}

// renameTrash gives the wastes that may have them their new names, and makes those durable, folder by folder.
func (d *Directory) renameTrash(t *task.Task) error {
	var moved []*trashItem
	var parents ordered.Map[string, bool]
	for _, w := range append([]*trashItem(nil), d.trash.items...) {
		if w.renamed || w.replaced || w.sequence > d.journal.Marks().Durable ||
			d.trash.inUse.At(w.partitionDir()) > 0 || d.mustYieldToClose() {
			continue
		}
		if err := d.renameTrashItem(t, w); err != nil {
			return err
		}
		moved = append(moved, w)
		parents.Set(w.parentDir(d.options.Dir), true)
	}
	for parent := range parents.All {
		if err := d.syncDir(t, parent); err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
	}
	for _, w := range moved {
		d.trash.markRenamed(w)
		w.due = d.env.Loop.Now().Add(w.delay)
	}
	if len(moved) > 0 {
		d.checkpointer.unblocked = true // logs may be filled again
		d.checkpointer.wake.Raise()
	}
	return nil
}

// partitionDir is the partition's folder that the waste is in, or is.
func (w *trashItem) partitionDir() string {
	dir, _, _ := strings.Cut(w.from, "/")
	return dir
}

// parentDir is the folder that has the waste's name.
func (w *trashItem) parentDir(root string) string {
	if w.isDir {
		return root
	}
	return root + "/" + w.from[:strings.LastIndexByte(w.from, '/')]
}

func (tr *trash) remove(w *trashItem) {
	for i, x := range tr.items {
		if x == w {
			tr.items = append(tr.items[:i:i], tr.items[i+1:]...)
			return
		}
	}
}

// renameTrashItem gives the waste its new name. What is not there any more was renamed in an earlier life.
func (d *Directory) renameTrashItem(t *task.Task, w *trashItem) error {
	root := d.options.Dir + "/"
	if d.isNameReused(w) {
		return nil
	}
	if w.isDir {
		d.files.invalidateDir(root + w.from)
	} else {
		d.files.invalidate(root + w.from)
	}
	_, err := d.env.Disk.Rename(root+w.from, root+w.to).Wait(t)
	if err == nil && !w.isDir {
		// After a crash in the middle of a rename both names may stand for one file; it must not keep the old one.
		_, err = d.env.Disk.Remove(root + w.from).Wait(t)
	}
	if errors.Is(err, env.ErrNotExist) || w.isDir && errors.Is(err, env.ErrExist) {
		return nil // renamed in an earlier life; a folder of the old name is its successor's then
	}
	return err
}

// isNameReused says whether what has the waste's name belongs to a log in use. Nobody makes a file of that name, or in that folder, before the
// waste has its new one. So it got that in an earlier life, and may be removed by now. Large appends are in their file alone.
func (d *Directory) isNameReused(w *trashItem) bool {
	if w.sequence > 0 { // it is of this life
		return false
	}
	for _, l := range d.logs.All {
		usesName := func(s *logSegment) bool { return s.fileExists && (w.isDir || l.isFileOf(s, w)) }
		if l.Name == w.partitionDir() && slices.ContainsFunc(l.segments, usesName) {
			return true
		}
	}
	return false
}

// isFileOf says whether the waste has the name of one of the segment's files.
func (l *Log) isFileOf(s *logSegment, w *trashItem) bool {
	for _, kind := range segmentKinds {
		if w.from == l.Name+"/"+s.fileName(kind) {
			return true
		}
	}
	return false
}

// deleteTrashItem removes the waste for good.
func (d *Directory) deleteTrashItem(t *task.Task, w *trashItem) error {
	path := d.options.Dir + "/" + w.to
	if !w.isDir {
		d.env.Probe.Sometimes(env.ProbeSegmentDeleted)
		return d.removeFile(t, path, d.mustYieldToClose)
	}
	d.env.Probe.Sometimes(env.ProbeLogDropped)
	return d.removeDir(t, path, d.mustYieldToClose)
}

// neverAbort never hurries.
func neverAbort() bool { return false }

// removeDir removes a folder and the files in it, or leaves what is left when there is hurry.
func (d *Directory) removeDir(t *task.Task, path string, shouldAbort func() bool) error {
	for range 3 { // who wrote there when it was renamed may have left one more file
		names, err := d.env.Disk.List(path).Wait(t)
		if errors.Is(err, env.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		for _, name := range names {
			if err := d.removeFile(t, path+"/"+name, shouldAbort); err != nil {
				return err
			}
		}
		if _, err = d.env.Disk.Remove(path).Wait(t); err == nil || errors.Is(err, env.ErrNotExist) {
			return nil
		}
		if !errors.Is(err, env.ErrExist) {
			return err
		}
	}
	return nil
}

// removeFile truncates the file in small steps and then removes it. Freeing a large file at once can
// stall every commit on the same file system for hundreds of milliseconds.
func (d *Directory) removeFile(t *task.Task, path string, shouldAbort func() bool) error {
	file, err := d.env.Disk.Open(path, env.OpenExisting).Wait(t)
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	size, err := file.Size().Wait(t)
	step := int64(roundUp(d.env.Limits.Of(env.LimitRemoveStep)))
	for err == nil && size > step && !shouldAbort() {
		size = (size - 1) / step * step // whole blocks: to cut within one means to read it, which may fail for good
		if _, err = file.Truncate(size).Wait(t); err == nil {
			t.Sleep(d.env.Loop.Now().Add(removePause))
		}
	}
	file.Close()
	if err != nil || shouldAbort() {
		return err
	}
	_, err = d.env.Disk.Remove(path).Wait(t)
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	return err
}

const removePause = 2 * time.Millisecond

// emptyTrash removes what waits to be removed, whatever its delay.
func (d *Directory) emptyTrash(t *task.Task) error {
	if err := d.renameTrash(t); err != nil {
		return err
	}
	for _, w := range append([]*trashItem(nil), d.trash.items...) {
		if !w.renamed {
			continue
		}
		if err := d.deleteTrashItem(t, w); err != nil {
			return err
		}
		d.trash.remove(w)
	}
	return nil
}
