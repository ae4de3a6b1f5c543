package storage

import (
	"errors"

	"barnabas/core/env"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// A directory that the log keeps may have no valid partition.metadata: the file was damaged, or a
// crash or a full disk interrupted the replacement of a removed directory. The broker does not need
// the file, but Apache Kafka and a rebuild of the journal do. So each process checks it once.

// readTopicID returns the topic ID in a partition directory. ok is false if it is missing or corrupt.
func (d *Directory) readTopicID(t *task.Task, dir string) (id [16]byte, ok bool, err error) {
	p, err := readFile(t, d.env.Disk, d.options.Dir+"/"+dir+"/"+segment.PartitionMetadataFile, maxSmallFileBytes)
	if ignoreMissing(err) != nil && !errors.Is(err, env.ErrIO) && !errors.Is(err, errTooLarge) {
		return id, false, err
	}
	id, err = segment.DecodePartitionMetadata(p)
	return id, err == nil, nil
}

// ensureTopicID durably writes partition.metadata, unless it is valid. Requires: no other task
// creates or renames the directory.
func (pd *partitionDir) ensureTopicID(t *task.Task) error {
	if pd.hasTopicID {
		return nil
	}
	_, ok, err := pd.log.directory.readTopicID(t, pd.log.Name)
	if err == nil && !ok {
		err = pd.writeTopicID(t)
	}
	pd.hasTopicID = err == nil
	return err
}

// writeTopicID writes partition.metadata, and makes it durable together with the directory's name.
func (pd *partitionDir) writeTopicID(t *task.Task) error {
	d, path := pd.log.directory, pd.path()+"/"+segment.PartitionMetadataFile
	if err := d.recreateFile(t, path, segment.EncodePartitionMetadata(pd.log.TopicID)); err != nil {
		return err
	}
	if err := d.syncDir(t, pd.path()); err != nil {
		return err
	}
	return d.syncDir(t, d.options.Dir)
}

// sweepTopicID is ensureTopicID beside the log's other tasks. Errors: errStale, I/O errors.
func (pd *partitionDir) sweepTopicID(t *task.Task) error {
	l, d := pd.log, pd.log.directory
	if pd.hasTopicID || !pd.isKept() {
		return nil
	}
	l.writeback.lockFiles(t)
	defer l.writeback.unlockAndRequeue()
	if d.isDone() || l.isDropped() || pd.awaitsTrashRename() {
		return errStale
	}
	d.trash.pinDir(l.Name)
	defer d.trash.unpinDir(l.Name)
	return pd.ensureTopicID(t)
}
