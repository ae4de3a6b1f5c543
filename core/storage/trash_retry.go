package storage

import (
	"errors"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
)

// The file system may refuse to rename or remove one file although the disk is healthy: the file is
// immutable, belongs to another user or is a mount point, or a directory holds foreign files. The
// item then stays in the trash and is retried, and the other items proceed (rule J23).

const (
	// The delay before the next attempt doubles from minRemovalBackoff to maxRemovalBackoff.
	minRemovalBackoff = time.Second
	maxRemovalBackoff = time.Minute

	// In each removalWarningPeriod, up to maxRemovalWarnings paths get one warning each.
	removalWarningPeriod = 10 * time.Minute
	maxRemovalWarnings   = 10
)

// isRefusal reports whether the error of a rename or removal concerns only that existing file, and
// is no sign of a shortage, a failing disk or a bug. That includes errors without a class, such as
// EBUSY: no log depends on the operation, and a broken file system fails the next write too.
func isRefusal(err error) bool {
	others := []error{
		env.ErrNotExist, env.ErrNoSpace, env.ErrTooManyFiles, env.ErrIO, env.ErrReadOnly, errSync, removal.ErrNoAuthority,
	}
	return err != nil && !slices.ContainsFunc(others, func(other error) bool { return errors.Is(err, other) })
}

// removalWarnings limits the rate of the warnings about refused removals.
type removalWarnings struct {
	paths     []string // warned about in this period
	periodEnd task.Instant
}

// warnNotRemoved logs that the removal of a path was refused, within the rate limit.
func (d *Directory) warnNotRemoved(path string, err error) {
	w := &d.trash.warnings
	if now := d.env.Loop.Now(); now >= w.periodEnd {
		*w = removalWarnings{periodEnd: now.Add(removalWarningPeriod)}
	}
	if len(w.paths) == maxRemovalWarnings || slices.Contains(w.paths, path) {
		return
	}
	w.paths = append(w.paths, path)
	event.StorageRemovalFailed.Logf(d.env.Log, "cannot remove %s, and will retry: %v", path, err)
}

// retryLater schedules the next attempt after a refused rename or deletion.
func (d *Directory) retryLater(w *trashItem, err error) {
	name := w.to
	if !w.renamed {
		name = w.from
	}
	d.warnNotRemoved(d.options.Dir+"/"+name, err)
	w.backoff = min(max(2*w.backoff, minRemovalBackoff), maxRemovalBackoff)
	w.due = d.env.Loop.Now().Add(w.backoff)
}

// markStuck records that the item's rename was refused. A pending rename blocks the writeback of its
// whole partition directory, which would fill the journal if it lasted. A stuck file therefore
// blocks only a log that needs its name, see needsStuckName.
func (d *Directory) markStuck(w *trashItem) {
	if w.isStuck {
		return
	}
	w.isStuck = true
	if w.isDir {
		return
	}
	tr := &d.trash
	tr.removePendingRename(w)
	dir := tr.dirKey(w.partitionDir())
	tr.stuckFiles.Set(dir, append(tr.stuckFiles.At(dir), w))
	d.resumeWriteback()
}

// isStuckFile reports whether the item is in stuckFiles instead of pendingRenames.
func (w *trashItem) isStuckFile() bool { return w.isStuck && !w.isDir }

func (tr *trash) removeStuckFile(w *trashItem) {
	dir := tr.dirKey(w.partitionDir())
	left := slices.DeleteFunc(slices.Clone(tr.stuckFiles.At(dir)), func(other *trashItem) bool { return other == w })
	if len(left) == 0 {
		tr.stuckFiles.Delete(dir)
		return
	}
	tr.stuckFiles.Set(dir, left)
}

// needsStuckName reports whether one of the log's segments has the name of a stuck file, as it may
// after a truncation. The next attempt to rename that file would take the segment's.
func (pd *partitionDir) needsStuckName() bool {
	tr := &pd.log.directory.trash
	return tr.stuckFiles.Len() > 0 && slices.ContainsFunc(tr.stuckFiles.At(tr.dirKey(pd.log.Name)), pd.ownsFile)
}
