package storage

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/internal/ioclass"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// trashItem is a file or directory that no longer belongs to a log and awaits deletion. It is
// renamed first, so that a successor can use its name, and deleted incrementally after a delay.
type trashItem struct {
	log      LogNumber
	from, to string // relative to the log directory
	isDir    bool
	sequence uint64 // the commit that removes it from the log, which must be durable first (rules J10, J12)
	renamed  bool
	// replaced by compaction: held until a durable checkpoint lists its successor, see
	// releaseReplaced
	replaced bool
	due      task.Instant // deletion time or, if isStuck, the time of the next rename
	delay    time.Duration
	isStuck  bool          // the rename was refused, see markStuck
	backoff  time.Duration // after the last refusal
	isOwnDir bool          // a directory whose partition.metadata this process has written or checked
}

// trash is the directory's list of pending deletions. It is part of the checkpoint, so it survives
// a crash.
type trash struct {
	items          []*trashItem
	pendingRenames map[string]int                    // partition directories with items that are not yet renamed
	inUse          ordered.Map[string, int]          // partition directories being written to, in which nothing may be renamed
	stuckFiles     ordered.Map[string, []*trashItem] // by partition directory, see markStuck
	warnings       removalWarnings
	wake           *task.Signal
	foldsCase      bool         // the file system is case-insensitive; see dirKey
	isDeleting     bool         // a task is in runTrashDeletion
	closeDeadline  task.Instant // when Close stops deleting
	deletingDue    task.Instant // the due time of the item that is being deleted

	// The last attempt ran out of disk space or file descriptors.
	renameHitShortage, deletionHitShortage bool
}

// dirKey returns the key of a partition directory in maps. Names that denote one directory have one
// key, so that a log waits for a deleted predecessor whose name differs only in case.
func (tr *trash) dirKey(dir string) string {
	if tr.foldsCase {
		return strings.ToLower(dir)
	}
	return dir
}

// pinDir postpones renames in a partition directory until it is unpinned, because a concurrent
// writer would recreate the old names.
func (tr *trash) pinDir(dir string) {
	dir = tr.dirKey(dir)
	tr.inUse.Set(dir, tr.inUse.At(dir)+1)
}

func (tr *trash) unpinDir(dir string) {
	dir = tr.dirKey(dir)
	if n := tr.inUse.At(dir) - 1; n > 0 {
		tr.inUse.Set(dir, n)
		return
	}
	tr.inUse.Delete(dir)
	if tr.blocks(dir) {
		tr.wake.Raise()
	}
}

// pendingSequence is the sequence of an item whose entry is not yet journaled.
const pendingSequence = ^uint64(0)

// blocks reports whether pending renames forbid creating the partition directory or files in it.
func (tr *trash) blocks(dir string) bool { return tr.pendingRenames[tr.dirKey(dir)] > 0 }

func (tr *trash) add(w *trashItem) {
	tr.items = append(tr.items, w)
	if !w.renamed && !w.replaced {
		tr.addPendingRename(w)
	}
}

func (tr *trash) addPendingRename(w *trashItem) {
	if tr.pendingRenames == nil {
		tr.pendingRenames = make(map[string]int)
	}
	tr.pendingRenames[tr.dirKey(w.partitionDir())]++
}

func (tr *trash) markRenamed(w *trashItem) {
	if w.isStuckFile() {
		tr.removeStuckFile(w)
	} else {
		tr.removePendingRename(w)
	}
	w.renamed, w.isStuck, w.backoff = true, false, 0
}

func (tr *trash) removePendingRename(w *trashItem) {
	dir := tr.dirKey(w.partitionDir())
	if tr.pendingRenames[dir]--; tr.pendingRenames[dir] <= 0 {
		delete(tr.pendingRenames, dir)
	}
}

// discardSegment removes the segment from the log and moves its files to the trash. That includes
// files that are not known to exist, because a write in progress, a failed write or an earlier
// process may have created them.
func (l *Log) discardSegment(s *logSegment) {
	l.bytes -= int64(s.size)
	for _, kind := range segmentKinds {
		l.dir.discardFile(s, kind, false)
	}
}

// discardFile moves one file of a segment to the trash.
func (pd *partitionDir) discardFile(s *logSegment, kind segment.Kind, replaced bool) {
	l := pd.log
	if pd.hasPredecessor() || !pd.mayHaveFile(s, kind) {
		return
	}
	d := l.directory
	sequence := pendingSequence
	if d.recovery.active {
		sequence = 0
	}
	for _, name := range l.compaction.fileNames(s, kind) {
		from := l.Name + "/" + name
		d.trash.add(&trashItem{
			log: l.Number, from: from, to: from + deletedSuffix, sequence: sequence, replaced: replaced,
			delay: l.config.FileDeleteDelay,
		})
	}
}

// deletedSuffix marks files that await deletion, as in Kafka.
const deletedSuffix = ".deleted"

// discardDeleted moves those of the directory's files to the trash that were renamed for deletion, but
// are not in it. Apache Kafka leaves such files. So does a power loss, if a failed directory sync has
// dropped their removal. Requires: the directory is the log's own, see checkOwner.
func (pd *partitionDir) discardDeleted(names []string) {
	l, d := pd.log, pd.log.directory
	isDeleted := func(name string) bool { return strings.HasSuffix(name, deletedSuffix) && isPartitionFile(name) }
	if !slices.ContainsFunc(names, isDeleted) {
		return
	}
	isInTrash := make(map[string]bool)
	for _, w := range d.trash.items {
		if w.log == l.Number {
			isInTrash[w.to] = true
		}
	}
	for _, name := range names {
		if isDeleted(name) && !isInTrash[l.Name+"/"+name] {
			path := l.Name + "/" + name
			d.trash.add(&trashItem{log: l.Number, from: path, to: path, renamed: true, due: d.env.Loop.Now()})
			d.trash.wake.Raise()
		}
	}
}

// retiredID identifies the log in the name of its deleted or stray directory. It begins with
// topicIDPrefix, so that a trash item knows its topic, see isOfOtherTopic.
func (pd *partitionDir) retiredID() string {
	return fmt.Sprintf("%s%016x", topicIDPrefix(pd.log.TopicID), uint64(pd.log.Number))
}

func topicIDPrefix(id [16]byte) string { return fmt.Sprintf("%x", id[:8]) }

// retiredName returns the name for the partition directory in a state other than live.
func (pd *partitionDir) retiredName(state segment.DirState, id string) string {
	f, err := segment.ParsePartitionDir(pd.log.Name)
	if err != nil {
		f = segment.PartitionDir{Topic: pd.log.Name}
	}
	f.State, f.ID = state, id
	return f.String()
}

// isStray reports whether the item is a stray directory, which is renamed but not deleted.
func (w *trashItem) isStray() bool { return w.isDir && strings.HasSuffix(w.to, "-stray") }

// discard moves the partition directory of a dropped log to the trash.
func (pd *partitionDir) discard(sequence uint64, isStray bool) {
	l := pd.log
	if pd.hasPredecessor() {
		return
	}
	to := pd.retiredName(segment.Deleting, pd.retiredID())
	if isStray {
		to = pd.strayName()
	}
	l.directory.trash.add(&trashItem{
		log: l.Number, from: l.Name, to: to, isDir: true, sequence: sequence, delay: l.config.FileDeleteDelay,
		isOwnDir: pd.hasTopicID,
	})
}

// assignTrashSequence makes the log's new trash items wait for the commit of the latest entry.
func (d *Directory) assignTrashSequence(l *Log) {
	for i := len(d.trash.items) - 1; i >= 0 && d.trash.items[i].sequence == pendingSequence; i-- {
		// all pending items are this log's, because every call assigns them all
		d.trash.items[i].sequence = d.journal.LastSequence()
	}
	d.trash.wake.Raise()
}

// runTrashCollector renames trash items and starts their deletion as they become due, until the
// directory fails or closes.
func (d *Directory) runTrashCollector(t *task.Task) {
	for !d.stopping && d.journal.Failure() == nil {
		next, err := d.collectTrash(t)
		d.trash.renameHitShortage = err != nil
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

// collectTrash makes one pass over the trash and returns the time of the next pass.
func (d *Directory) collectTrash(t *task.Task) (next task.Instant, err error) {
	// A deletion may free the space that a rename lacks.
	err = d.renameTrash(t)
	if d.stopping || err != nil && !lacksSpace(err) {
		return task.Never, err
	}
	// For the other items, a durable commit, an unpinned directory or the end of the deletion in
	// progress wakes the collector.
	now, nextRename, nextDeletion := d.env.Loop.Now(), task.Never, task.Never
	isFull := d.IsFull()
	for _, w := range d.trash.items {
		if isFull && w.renamed && w.backoff == 0 { // producers wait for the space
			w.due = min(w.due, now)
		}
		if w.isStuck {
			nextRename = min(nextRename, max(w.due, now.Add(retryDelay)))
		} else if w.renamed && !d.trash.isDeleting {
			nextDeletion = min(nextDeletion, w.due)
		}
	}
	if nextDeletion > now {
		return min(nextRename, nextDeletion), err
	}
	d.trash.isDeleting = true
	d.startTask(ioclass.Checkpoint, "delete renamed files", d.runTrashDeletion)
	return nextRename, err
}

// runTrashDeletion deletes the items that are due, and then wakes the collector. It is a separate
// task because deletion is throttled and can take minutes, whereas a pending rename blocks the
// writeback of its log, and therefore the recycling of the journal.
func (d *Directory) runTrashDeletion(t *task.Task) {
	err := d.deleteTrash(t, d.env.Loop.Now())
	d.trash.deletionHitShortage = err != nil
	switch {
	case err == nil:
	case d.handleShortage(err):
		t.Sleep(d.env.Loop.Now().Add(retryDelay))
	default:
		d.journal.Fail(err)
	}
	d.trash.isDeleting = false
	d.trash.wake.Raise()
	d.tasks.done()
}

// deleteTrash deletes the renamed items that are due by the given time. An item stays in the trash
// until its deletion is complete and synced, because recovery does not search for leftover files.
func (d *Directory) deleteTrash(t *task.Task, dueBy task.Instant) error {
	var deleted []*trashItem
	for _, w := range slices.Clone(d.trash.items) {
		if !w.renamed || w.due > dueBy || d.mustStopDeleting() || d.journal.Failure() != nil {
			continue
		}
		d.trash.deletingDue = w.due
		switch err := d.deleteTrashItem(t, w); {
		case err == nil:
			deleted = append(deleted, w)
		case isRefusal(err):
			d.retryLater(w, err)
		default:
			return err
		}
	}
	if d.mustStopDeleting() { // a deletion may have been interrupted; Close or the next start repeats them
		return nil
	}
	if err := d.syncParentDirs(t, deleted); err != nil {
		return err
	}
	d.trash.remove(deleted)
	return nil
}

// syncParentDirs syncs each directory that contains one of the items, if it still exists.
func (d *Directory) syncParentDirs(t *task.Task, items []*trashItem) error {
	var parents []string
	for _, w := range items {
		parents = append(parents, w.parentDir(d.options.Dir))
	}
	slices.Sort(parents)
	for _, parent := range slices.Compact(parents) {
		if err := d.syncDir(t, parent); err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
	}
	return nil
}

// renameTrash renames the eligible items and syncs the renames, one directory at a time. If a rename
// lacks space, its error is returned after the other partition directories are done.
func (d *Directory) renameTrash(t *task.Task) error {
	var noSpace error
	var moved []*trashItem
	// Later items with the name of a directory that is not renamed are those of its successors. They
	// wait, because they would take the files of a directory that may have to be kept as a stray.
	stuckDirs := make(map[string]bool)
	for _, w := range slices.Clone(d.trash.items) {
		if w.renamed {
			continue
		}
		dir := d.trash.dirKey(w.partitionDir())
		if !stuckDirs[dir] && d.canRename(w) {
			err := d.renameTrashItem(t, w)
			if err == nil {
				moved = d.appendMoved(t, moved, w)
				continue
			}
			if lacksSpace(err) {
				noSpace, stuckDirs[dir] = err, true
				continue
			}
			if !isRefusal(err) {
				return err
			}
			d.retryLater(w, err)
			d.markStuck(w)
		}
		if w.isDir {
			stuckDirs[dir] = true
		}
	}
	if err := d.syncParentDirs(t, moved); err != nil {
		return err
	}
	for _, w := range moved {
		if !w.renamed { // a stuck file may be listed twice, see appendMoved
			d.trash.markRenamed(w)
			w.due = d.env.Loop.Now().Add(w.delay)
		}
	}
	if len(moved) > 0 {
		d.resumeWriteback()
	}
	return noSpace
}

// canRename reports whether the item's rename may be attempted now.
func (d *Directory) canRename(w *trashItem) bool {
	// No writer has used the name of a stuck file since the first attempt.
	isInUse := !w.isStuckFile() && d.trash.inUse.At(d.trash.dirKey(w.partitionDir())) > 0
	isBackingOff := w.isStuck && w.due > d.env.Loop.Now() && !d.closing
	if mutant.On(mutant.RenamedBeforeEntry) {
		return !w.replaced && w.sequence != pendingSequence && !isInUse && !isBackingOff && !d.mustYieldToClose()
	}
	return !w.replaced && w.sequence <= d.journal.Marks().Durable && !isInUse && !isBackingOff && !d.mustYieldToClose()
}

// appendMoved appends an item that was just renamed. A directory takes its stuck files along, so
// their names are free too.
func (d *Directory) appendMoved(t *task.Task, moved []*trashItem, w *trashItem) []*trashItem {
	if w.isStray() {
		d.loadQuarantined(t, w.to)
	}
	if w.isDir {
		moved = append(moved, d.trash.stuckFiles.At(d.trash.dirKey(w.from))...)
	}
	return append(moved, w)
}

// resumeWriteback tells the checkpointer that fewer renames block writeback.
func (d *Directory) resumeWriteback() {
	d.checkpointer.unblocked = true
	d.checkpointer.wake.Raise()
}

// partitionDir returns the partition directory that contains the item or is the item.
func (w *trashItem) partitionDir() string {
	dir, _, _ := strings.Cut(w.from, "/")
	return dir
}

// parentDir returns the directory that contains the item.
func (w *trashItem) parentDir(root string) string {
	if w.isDir {
		return root
	}
	return root + "/" + w.from[:strings.LastIndexByte(w.from, '/')]
}

func (tr *trash) remove(items []*trashItem) {
	isRemoved := make(map[*trashItem]bool, len(items))
	for _, w := range items {
		isRemoved[w] = true
	}
	tr.items = slices.DeleteFunc(tr.items, func(w *trashItem) bool { return isRemoved[w] })
}

// renameTrashItem renames the item. If it is missing, an earlier process already renamed it.
func (d *Directory) renameTrashItem(t *task.Task, w *trashItem) error {
	root := d.options.Dir + "/"
	// Recovery lists items again that an earlier process has already removed. If a live log has the old
	// name by now, the rename would put its records into the trash.
	if d.isNameReused(w) {
		return nil
	}
	// The journal may have lost the commits that show the reuse, so the directory itself is checked too.
	isOfOtherTopic, err := d.isOfOtherTopic(t, w)
	if isOfOtherTopic || err != nil {
		return err
	}
	// Open files follow a rename, so a successor with the old name would write into the trash.
	if w.isDir {
		d.files.invalidateDir(root + w.from)
	} else {
		d.files.invalidate(root + w.from)
	}
	_, err = d.env.Disk.Rename(root+w.from, root+w.to).Wait(t)
	if errors.Is(err, env.ErrNotExist) && w.sequence == 0 && !w.isDir {
		// The earlier process's rename may never become durable, and the old name could then return
		// after a power loss, in place of a successor's file.
		// A directory is left alone: its successors share the old name, and it may be a stray.
		err = d.repeatRename(t, root+w.from, root+w.to)
	}
	if !w.isDir && (err == nil || lacksSpace(err)) {
		// A crash during a rename can leave both names linked to one file. And a file whose new name
		// does not fit on a full disk is deleted without its delay, because that is what frees space.
		_, err = d.remover().Remove(removal.SecondName, root+w.from).Wait(t)
	}
	// The error stays, so that the rename is retried. A stray's files are records that were set aside,
	// and are never deleted to make room.
	if w.isDir && !w.isStray() && lacksSpace(err) {
		return cmp.Or(d.freeSpaceForRename(t, root+w.from, root+w.to), err)
	}
	if errors.Is(err, env.ErrNotExist) || w.isDir && errors.Is(err, env.ErrExist) {
		return nil // an earlier process renamed it, so a directory with the old name is its successor's
	}
	return err
}

// freeSpaceForRename deletes one file of a deleted partition's directory, whose new name did not fit
// on a full disk. It deletes no more than that, because all other renames wait meanwhile.
func (d *Directory) freeSpaceForRename(t *task.Task, from, to string) error {
	if _, err := d.env.Disk.List(to).Wait(t); !errors.Is(err, env.ErrNotExist) {
		return err // if the new name exists, the old one is a successor's
	}
	names, err := d.env.Disk.List(from).Wait(t)
	if i := slices.IndexFunc(names, HoldsRecords); i >= 0 {
		return d.removeFile(t, removal.Unreferenced, from+"/"+names[i], d.mustYieldToClose)
	}
	return ignoreMissing(err)
}

// repeatRename undoes and repeats the rename of an earlier process. If that process's sync failed,
// no later one covers its rename (rule S15).
func (d *Directory) repeatRename(t *task.Task, from, to string) error {
	_, err := d.env.Disk.Rename(to, from).Wait(t)
	if errors.Is(err, env.ErrNotExist) || isDiskFailure(err) {
		return err
	}
	_, err = d.env.Disk.Rename(from, to).Wait(t) // even a failed undo may have taken effect
	return err
}

// isNameReused reports whether the item's old name now belongs to a live log. No file is created
// under that name, or in that directory, before the item is renamed. So an earlier process renamed
// the item and may have deleted it. The live file must be kept, because it may hold the only copy
// of large appends.
func (d *Directory) isNameReused(w *trashItem) bool {
	if w.sequence > 0 { // discarded by this process
		return false
	}
	for _, number := range d.byName[d.trash.dirKey(w.partitionDir())] {
		l := d.logs.At(number)
		usesName := func(s *logSegment) bool { return s.fileExists && (w.isDir || l.dir.isFileOf(s, w)) }
		if slices.ContainsFunc(l.segments, usesName) {
			return true
		}
	}
	return false
}

// isFileOf reports whether the item has the name of one of the segment's files.
func (pd *partitionDir) isFileOf(s *logSegment, w *trashItem) bool {
	for _, kind := range segmentKinds {
		if strings.EqualFold(w.from, pd.log.Name+"/"+s.fileName(kind)) { // the caller has matched the directory
			return true
		}
	}
	return false
}

// deleteTrashItem deletes the item from disk.
func (d *Directory) deleteTrashItem(t *task.Task, w *trashItem) error {
	if w.isStray() {
		return nil
	}
	path := d.options.Dir + "/" + w.to
	if !w.isDir {
		d.env.Probe.Hit(simhook.ProbeSegmentDeleted)
		return d.removeFile(t, removal.Trashed, path, d.mustStopDeleting)
	}
	d.env.Probe.Hit(simhook.ProbeLogDropped)
	if mutant.On(mutant.DeletedDirectoryKept) {
		return nil
	}
	if name, err := segment.ParsePartitionDir(w.to); err == nil && w.sequence == 0 {
		// Replay names the directory again, and release 0.9 may have renamed it without the topic ID.
		name.ID = fmt.Sprintf("%032x", uint64(w.log))
		if err := d.removeDir(t, removal.Trashed, d.options.Dir+"/"+name.String(), d.mustStopDeleting); err != nil {
			return err
		}
	}
	return d.removeDir(t, removal.Trashed, path, d.mustStopDeleting)
}

// exportBlocker returns an item that keeps the directory from being exported, or nil. Apache Kafka
// deletes what has been renamed for deletion, but does not start if it cannot delete such a file.
func (tr *trash) exportBlocker() *trashItem {
	for _, w := range tr.items {
		if !w.renamed || !w.isDir && w.backoff > 0 {
			return w
		}
	}
	return nil
}

// closeDeletionTime is how long Close deletes files. The next start deletes the others.
const closeDeletionTime = time.Second

// mustStopDeleting reports whether deletions must end, so that they do not delay Close.
func (d *Directory) mustStopDeleting() bool {
	return d.mustYieldToClose() || d.closing && d.env.Loop.Now() >= d.trash.closeDeadline
}

// emptyTrash renames all trash items, and deletes them for closeDeletionTime, ignoring their delays.
func (d *Directory) emptyTrash(t *task.Task) error {
	if err := d.renameTrash(t); err != nil {
		return err
	}
	d.trash.closeDeadline = d.env.Loop.Now().Add(closeDeletionTime)
	return d.deleteTrash(t, task.Never)
}
