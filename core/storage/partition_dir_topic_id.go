package storage

import (
	"encoding/hex"
	"errors"
	"slices"

	"barnabas/core/env"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// A directory that the log keeps may have no valid partition.metadata: the file was damaged, or a
// crash or a full disk interrupted the replacement of a removed directory. The broker does not need
// the file, but Apache Kafka and a rebuild of the journal do. So each process checks it once.
//
// The file may also name another topic, if the journal has lost the commits that gave the name to
// that topic, or if an operator copied the directory. It can then have the only copy of that
// topic's records, so the log does not read, change or delete them (rule S26).

// isOtherTopic reports whether id, from partition.metadata, is not that of the topic whose ID begins
// with prefix. The file has no checksum, and a few corrupt characters must not take a log offline.
// Topic IDs are random, so two of them differ in nearly every byte.
func isOtherTopic(id [16]byte, prefix []byte) bool {
	differing := 0
	for i, b := range prefix {
		if id[i] != b {
			differing++
		}
	}
	return differing > len(prefix)/2
}

// checkOwner renames the log's directory to a stray if it is another topic's, before this process
// first uses a segment file. The log then finds its own files missing. Errors: I/O errors.
func (pd *partitionDir) checkOwner(t *task.Task) error {
	l, d := pd.log, pd.log.directory
	if pd.isOwnerChecked || pd.hasTopicID || pd.isNew || l.alwaysSync {
		return nil
	}
	pd.syncMutex.lock(t)
	defer pd.syncMutex.unlock()
	if pd.isOwnerChecked || !pd.mayHaveFiles() {
		pd.isOwnerChecked = true
		return nil
	}
	d.trash.pinDir(l.Name)
	defer d.trash.unpinDir(l.Name)
	err := ignoreMissing(d.files.retryWithEviction(t, pd.setAsideIfOtherTopic))
	pd.isOwnerChecked = err == nil
	return err
}

// setAsideIfOtherTopic is one attempt of checkOwner.
func (pd *partitionDir) setAsideIfOtherTopic(t *task.Task) error {
	l, d := pd.log, pd.log.directory
	id, ok, err := d.readTopicID(t, l.Name)
	if !ok || !isOtherTopic(id, l.TopicID[:]) {
		pd.hasTopicID = pd.hasTopicID || ok && id == l.TopicID && pd.isKept()
		return err
	}
	pd.exported = false
	defer d.files.invalidateDir(pd.path()) // open index files follow the rename
	return pd.renameStray(t)
}

// openSegment opens a segment's existing log file. Errors: as for fileCache.acquire.
func (pd *partitionDir) openSegment(t *task.Task, s *logSegment) (*openFile, error) {
	if err := pd.checkOwner(t); err != nil {
		return nil, err
	}
	return pd.log.directory.files.acquire(t, pd.segmentPath(s), env.OpenExisting)
}

// isOfOtherTopic reports whether a trash item's old name is in, or is, the directory of another
// topic than its log's. Errors: those of readTopicID.
func (d *Directory) isOfOtherTopic(t *task.Task, w *trashItem) (bool, error) {
	prefix := d.uncheckedTopicID(w)
	if prefix == nil {
		return false, nil
	}
	id, ok, err := d.readTopicID(t, w.partitionDir())
	return ok && isOtherTopic(id, prefix), err
}

// uncheckedTopicID returns the first bytes of the ID of the item's topic. It returns nil if they are
// unknown, or if the directory is known to be that topic's.
func (d *Directory) uncheckedTopicID(w *trashItem) []byte {
	if l := d.logs.At(w.log); l != nil {
		if l.dir.hasTopicID {
			return nil
		}
		return l.TopicID[:]
	}
	dir := w
	if !w.isDir {
		i := slices.IndexFunc(d.trash.items, func(o *trashItem) bool { return o.isDir && o.log == w.log })
		if i < 0 {
			return nil
		}
		dir = d.trash.items[i]
	}
	name, err := segment.ParsePartitionDir(dir.to)
	unknown := topicIDPrefix([16]byte{}) // earlier releases have zeros in place of the topic ID
	if dir.isOwnDir || err != nil || len(name.ID) < len(unknown) || name.ID[:len(unknown)] == unknown {
		return nil
	}
	prefix, _ := hex.DecodeString(name.ID[:len(unknown)])
	return prefix
}

// readTopicID returns the topic ID in a partition directory. ok is false if it is missing or corrupt.
func (d *Directory) readTopicID(t *task.Task, dir string) (id [16]byte, ok bool, err error) {
	path := d.options.Dir + "/" + dir + "/" + segment.PartitionMetadataFile
	p, err := readFileWithRetry(t, d.env.Disk, path, maxSmallFileBytes)
	if ignoreMissing(err) != nil && !errors.Is(err, env.ErrIO) && !errors.Is(err, errTooLarge) {
		return id, false, err
	}
	id, err = segment.DecodePartitionMetadata(p)
	return id, err == nil, nil
}

// ensureTopicID durably writes partition.metadata, unless it is right or another topic's. Requires:
// no other task creates or renames the directory.
func (pd *partitionDir) ensureTopicID(t *task.Task) error {
	if pd.hasTopicID {
		return nil
	}
	id, ok, err := pd.log.directory.readTopicID(t, pd.log.Name)
	if ok && isOtherTopic(id, pd.log.TopicID[:]) {
		return nil // checkOwner precedes any use of the segments
	}
	if err == nil && (!ok || id != pd.log.TopicID) {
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
