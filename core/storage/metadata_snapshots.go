package storage

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/internal/ioclass"
	"barnabas/core/record"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// MetadataSnapshot identifies a snapshot of the metadata log.
type MetadataSnapshot = segment.MetadataSnapshot

// partialSuffix marks a snapshot file that is still being written, as in Kafka.
const partialSuffix = ".part"

// Snapshots lists the snapshots in the metadata log's directory, newest first. It omits those that
// writeback is about to remove with a directory that no checkpoint has recorded, except for a
// bootstrap snapshot. A log that was reset to one of them could never be opened again (rule S17).
func (l *Log) Snapshots(t *task.Task) (snapshots []MetadataSnapshot, err error) {
	isKept := l.dir.isKept()
	names, err := l.directory.env.Disk.List(l.dir.path()).Wait(t)
	if errors.Is(err, env.ErrNotExist) {
		return nil, nil
	}
	for _, name := range names {
		if s, ok := segment.ParseMetadataSnapshot(name); ok && (isKept || s.End == 0) {
			snapshots = append(snapshots, s)
		}
	}
	slices.Reverse(snapshots) // names sort by offset
	return snapshots, err
}

// SyncSnapshots makes the names of the snapshots durable. The previous process may have died
// between renaming one and syncing its directory. It returns an I/O error.
func (l *Log) SyncSnapshots(t *task.Task) error { return l.directory.syncDir(t, l.dir.path()) }

// ReadSnapshot returns the contents of a snapshot file, which are record batches. As in
// WriteSnapshot, there is no size limit.
func (l *Log) ReadSnapshot(t *task.Task, s MetadataSnapshot) ([]byte, error) {
	return readFileWithRetry(t, l.directory.env.Disk, l.dir.path()+"/"+s.String(), math.MaxInt64)
}

// WriteSnapshot writes a snapshot file and gives it its final name once it is complete and durable.
// Shutdown waits for it. It returns ErrStopping or an I/O error. A failed sync takes the directory
// offline, like any other (rule S15).
func (l *Log) WriteSnapshot(t *task.Task, s MetadataSnapshot, p []byte) error {
	d := l.directory
	if d.isDone() {
		return ErrStopping
	}
	d.tasks.running++
	defer d.tasks.done()
	err := l.dir.ensureForSnapshot(t)
	if err != nil {
		return err
	}
	path := l.dir.path() + "/" + s.String()
	if err = d.writeSnapshotFile(t, path+partialSuffix, p); err == nil {
		err = d.publishSnapshot(t, l.dir.path(), path, p)
	}
	switch {
	case errors.Is(err, errSync):
		d.journal.Fail(err)
	case err != nil:
		// A node that cannot store its leader's snapshot learns no more metadata, so the controller
		// must hear that its disk is full, and give it no leadership (rule S20).
		d.handleShortage(err)
		_, _ = d.remover().Remove(removal.Derived, path+partialSuffix).Wait(t) // if this fails, the next snapshot removes the file
	}
	return err
}

// publishSnapshot durably renames the partial file, whose contents are p. A rename that reports an I/O
// error may have taken effect, and the caller would then not know of a snapshot that exists.
func (d *Directory) publishSnapshot(t *task.Task, dir, path string, p []byte) error {
	if _, err := d.env.Disk.Rename(path+partialSuffix, path).Wait(t); err != nil {
		_, partialErr := fileSize(t, d.env.Disk, path+partialSuffix)
		if !errors.Is(err, env.ErrIO) || !errors.Is(partialErr, env.ErrNotExist) {
			return err
		}
		found, readErr := readFile(t, d.env.Disk, path, math.MaxInt64)
		if readErr != nil || !bytes.Equal(found, p) {
			return err
		}
	}
	return d.syncDir(t, dir)
}

// ensureForSnapshot creates the partition directory, or replaces one that was removed externally. It
// returns ErrStopping or an I/O error.
func (pd *partitionDir) ensureForSnapshot(t *task.Task) error {
	l, d := pd.log, pd.log.directory
	for !d.isDone() && !l.isDropped() {
		l.writeback.lockFiles(t)
		exists, err := pd.tryEnsureForSnapshot(t)
		l.writeback.unlockAndRequeue()
		if err != nil && !d.handleShortage(err) {
			d.journal.Fail(err) // same as when create fails for the log itself
		}
		if err != nil || exists {
			return err
		}
		t.Sleep(d.env.Loop.Now().Add(checkpointPollInterval))
	}
	return ErrStopping
}

// tryEnsureForSnapshot returns false while trash must be renamed first. The caller has locked the files.
func (pd *partitionDir) tryEnsureForSnapshot(t *task.Task) (exists bool, err error) {
	if !pd.isKept() && pd.awaitsTrashRename() {
		return false, nil // the rename of a dropped predecessor would take the new directory
	}
	err = pd.create(t)
	_, listErr := pd.log.directory.env.Disk.List(pd.path()).Wait(t)
	if ignoreMissing(err) == nil && errors.Is(listErr, env.ErrNotExist) {
		return pd.handleMissingFiles(t, listErr)
	}
	return true, err
}

// writeSnapshotFile writes a new file in chunks, so that a shutdown need not wait for all of it. It
// returns ErrStopping, errSync or an I/O error.
func (d *Directory) writeSnapshotFile(t *task.Task, path string, p []byte) error {
	defer ioclass.Enter(d.env.Loop, ioclass.Checkpoint).Leave()
	if _, err := d.remover().Remove(removal.Derived, path).Wait(t); err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	file, err := d.env.Disk.Open(path, env.OpenNew).Wait(t)
	if err != nil {
		return err
	}
	defer file.Close()
	at := int64(0)
	for piece := range slices.Chunk(p, d.writeback.writeBytes) {
		if d.isDone() {
			return ErrStopping
		}
		if _, err := file.WriteAt(piece, at).Wait(t); err != nil {
			return err
		}
		at += int64(len(piece))
	}
	if _, err := file.Sync().Wait(t); err != nil {
		return fmt.Errorf("%w: %w", errSync, err)
	}
	return nil
}

// checkpointFiles is the number of checkpoint files. Recovery may have to fall back to the older
// one.
const checkpointFiles = 2

// AwaitDirCheckpointed blocks until both checkpoints record that the log's partition directory
// exists. Recovery from a checkpoint without that record recreates the directory and so loses the
// snapshots in it (see partitionDir.create). Until then the log start offset must not advance.
// Errors: ErrStopping.
func (l *Log) AwaitDirCheckpointed(t *task.Task) error {
	d := l.directory
	assert.That(l.dir.durable, "a checkpointed partition directory is durable")
	if d.isDone() {
		return ErrStopping
	}
	d.tasks.running++
	defer d.tasks.done()
	for l.dir.checkpoints < checkpointFiles {
		if d.isDone() {
			return ErrStopping
		}
		d.checkpointer.dueForDir = true
		d.checkpointer.wake.Raise()
		t.Sleep(d.env.Loop.Now().Add(checkpointPollInterval))
	}
	return nil
}

// checkpointPollInterval is how often a waiter polls for a completed checkpoint.
const checkpointPollInterval = 20 * time.Millisecond

// DeleteSnapshots deletes the snapshots that end below the offset, and leftover partial snapshots.
// It returns ErrStopping or an I/O error.
func (l *Log) DeleteSnapshots(t *task.Task, before record.Offset) error {
	d := l.directory
	if d.isDone() {
		return ErrStopping
	}
	d.tasks.running++
	defer d.tasks.done()
	names, err := d.env.Disk.List(l.dir.path()).Wait(t)
	if err != nil {
		return err
	}
	for _, name := range names {
		whole := strings.TrimSuffix(strings.TrimSuffix(name, partialSuffix), deletedSuffix)
		if s, ok := segment.ParseMetadataSnapshot(whole); !ok || whole == name && s.End >= before {
			continue
		}
		path := l.dir.path() + "/" + name
		if _, err := d.remover().Remove(removal.Superseded, path).Wait(t); isRefusal(err) {
			d.warnNotRemoved(path, err) // the next snapshot retries
		} else if ignoreMissing(err) != nil {
			return err
		}
	}
	return nil
}

// LimitSegments sets when the log rolls a new segment. Only whole segments are deleted when the log
// start advances to a snapshot.
func (l *Log) LimitSegments(bytes int, age time.Duration) {
	c := l.config
	c.SegmentBytes, c.SegmentAge = bytes, age
	l.Configure(c)
}
