package storage

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// MetadataSnapshot names a snapshot of the metadata log.
type MetadataSnapshot = segment.MetadataSnapshot

// partialSuffix is how the name of a snapshot ends that is being written, as Kafka has it.
const partialSuffix = ".part"

// Snapshots returns the snapshots in the metadata log's folder, the newest first. Errors: the disk's.
func (l *Log) Snapshots(t *task.Task) (snapshots []MetadataSnapshot, err error) {
	names, err := l.directory.env.Disk.List(l.dirPath()).Wait(t)
	if errors.Is(err, env.ErrNotExist) {
		return nil, nil
	}
	for _, name := range names {
		if s, ok := segment.ParseMetadataSnapshot(name); ok {
			snapshots = append(snapshots, s)
		}
	}
	slices.Reverse(snapshots) // names ascend as offsets do
	return snapshots, err
}

// ReadSnapshot returns the bytes of a snapshot's file: record batches. As in WriteSnapshot, its
// size is not limited. Errors: the disk's.
func (l *Log) ReadSnapshot(t *task.Task, s MetadataSnapshot) ([]byte, error) {
	return readFile(t, l.directory.env.Disk, l.dirPath()+"/"+s.String(), math.MaxInt64)
}

// WriteSnapshot writes a snapshot's file: it has its name when it is whole and durable. A stop waits for it.
// Errors: ErrStopping; the disk's. After a failed sync the directory is offline, as after any other (rule S15).
func (l *Log) WriteSnapshot(t *task.Task, s MetadataSnapshot, p []byte) error {
	d := l.directory
	if d.isDone() {
		return ErrStopping
	}
	d.tasks.running++
	defer d.tasks.done()
	l.lockFiles(t)
	err := l.createDir(t)
	l.unlockAndRequeue()
	if err != nil {
		if !d.handleShortage(err) {
			d.journal.Fail(err) // as where the folder is made for the log itself
		}
		return err
	}
	path := l.dirPath() + "/" + s.String()
	if err = d.writeThrottled(t, path+partialSuffix, p); err == nil {
		if _, err = d.env.Disk.Rename(path+partialSuffix, path).Wait(t); err == nil {
			err = d.syncDir(t, l.dirPath())
		}
	}
	switch {
	case errors.Is(err, errSync):
		d.journal.Fail(err)
	case err != nil:
		_, _ = d.env.Disk.Remove(path + partialSuffix).Wait(t) // the next one removes it, if that fails
	}
	return err
}

// writeThrottled writes a new file in pieces, so that commits need not wait for long (rule A2). Errors: ErrStopping; errSync; the disk's.
func (d *Directory) writeThrottled(t *task.Task, path string, p []byte) error {
	if _, err := d.env.Disk.Remove(path).Wait(t); err != nil && !errors.Is(err, env.ErrNotExist) {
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
		if at += int64(len(piece)); at < int64(len(p)) {
			d.throttleWriteback(t)
		}
	}
	if _, err := file.Sync().Wait(t); err != nil {
		return fmt.Errorf("%w: %w", errSync, err)
	}
	return nil
}

// checkpointFiles is how many there are: a start may have to go on from the older one.
const checkpointFiles = 2

// AwaitDirCheckpointed returns when both checkpoints say that the log's folder is there. A start whose checkpoint does not say so makes the
// folder anew, and without the snapshots in it (see makeFolder): until then the log must not begin behind its first record.
// Errors: ErrStopping.
func (l *Log) AwaitDirCheckpointed(t *task.Task) error {
	d := l.directory
	assert.That(l.dir.durable, "a folder that is secured was made")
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

// checkpointPollInterval is how often it is looked whether a checkpoint was written.
const checkpointPollInterval = 20 * time.Millisecond

// DeleteSnapshots removes the snapshots that end below the offset, and what is left of those that were never whole.
// Errors: ErrStopping; the disk's.
func (l *Log) DeleteSnapshots(t *task.Task, before record.Offset) error {
	d := l.directory
	if d.isDone() {
		return ErrStopping
	}
	d.tasks.running++
	defer d.tasks.done()
	names, err := d.env.Disk.List(l.dirPath()).Wait(t)
	if err != nil {
		return err
	}
	for _, name := range names {
		whole := strings.TrimSuffix(strings.TrimSuffix(name, partialSuffix), deletedSuffix)
		if s, ok := segment.ParseMetadataSnapshot(whole); !ok || whole == name && s.End >= before {
			continue
		}
		if _, err := d.env.Disk.Remove(l.dirPath() + "/" + name).Wait(t); err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
	}
	return nil
}

// LimitSegments says when the log begins a new segment: only whole ones go when the log is cut behind a snapshot.
func (l *Log) LimitSegments(bytes int, age time.Duration) {
	c := l.config
	c.SegmentBytes, c.SegmentAge = bytes, age
	l.Configure(c)
}
