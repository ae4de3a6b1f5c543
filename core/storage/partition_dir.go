package storage

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/storage/internal/epochs"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// partitionDir creates, names and discards the directory that holds a log's files.
//
// Invariant: syncedEnd passes into a new file only after the directory has been synced, so that
// the file's name is as durable as its contents.
type partitionDir struct {
	log *Log

	syncAll       uint64    // if not 0, the directory exists, and this sync of the file system makes it durable
	checkpoints   int32     // how many checkpoints record that it is durable; counted for the metadata log only
	syncsInFlight int32     // directory syncs for new files
	syncMutex     taskMutex // held to sync the directory, and by checkOwner
	lastPath      cachedPath
	pendingSearch *taskMutex // held during setAsideUnjournaled, and nil once that is done

	durable     bool // the directory exists and its name is durable
	hasNewFiles bool // a file was created whose name may not be durable
	isNew       bool // this process created the log
	isStray     bool // see MarkStray
	hasTopicID  bool // this process has written or checked partition.metadata
	isSwept     bool // see sweepLeftovers

	isOwnerChecked bool // see checkOwner

	// the directory holds what a clean shutdown must leave, and the log is unchanged since
	exported       bool
	exportedEpochs epochs.Fingerprint // the leader epochs when the directory was exported
}

// create makes sure that the partition directory exists, and that it is durable together with
// the log's deferred writes.
func (pd *partitionDir) create(t *task.Task) error {
	if err := pd.createOnce(t, false); err != nil {
		return err
	}
	return pd.log.syncer.syncDeferred(t, pd.log.syncer.syncAll)
}

// createOnce creates the partition directory and its partition.metadata file, durably unless
// that is deferred to a sync of the file system. It runs at the first writeback rather than at log
// creation, so that creating a topic with 1,000 partitions takes one journal commit instead of
// 2,000 directory syncs. The checkpoint records which directories are durable, so a missing one is
// still detected.
//
// A leftover directory of the same name is recreated for the same reason as a leftover file (see
// openOrCreate), unless it belongs to another log.
func (pd *partitionDir) createOnce(t *task.Task, deferred bool) error {
	if pd.syncAll != 0 {
		return nil
	}
	if !pd.isKept() {
		return pd.recreate(t, deferred)
	}
	if !pd.durable { // the replacement of a removed directory may have failed halfway
		if err := pd.ensureTopicID(t); err != nil {
			return err
		}
	}
	pd.setDurable(true)
	return nil
}

// isKept reports whether the partition directory is known to be durable. Otherwise the first
// writeback recreates it. A compacted segment implies a durable directory, although no checkpoint
// may record it yet. So does a metadata log that starts above 0, because it depends on a snapshot.
func (pd *partitionDir) isKept() bool {
	l := pd.log
	isCompacted := func(s *logSegment) bool { return s.generation > 0 && s.fileExists }
	return pd.durable || l.alwaysSync && l.LocalStart() > 0 || slices.ContainsFunc(l.segments, isCompacted)
}

// mayHaveFiles reports whether an earlier process may have written the log's files under its name.
// While the name belongs to an older log, this one has written nothing.
func (pd *partitionDir) mayHaveFiles() bool {
	return !pd.log.isDropped() && (pd.isKept() || !pd.awaitsTrashRename())
}

// hasSyncedFiles reports whether the log expects synced batches in the directory. A checkpoint that
// was taken during the replacement of a removed directory has such a log, but not the durable flag.
// Recovery keeps that directory, because a repair may have restored the files since.
func (pd *partitionDir) hasSyncedFiles() bool {
	l := pd.log
	return slices.ContainsFunc(l.segments, func(s *logSegment) bool { return s.fileExists && s.base < l.offsets.SyncedEnd() })
}

// recreate replaces whatever has the partition directory's name with an empty directory.
func (pd *partitionDir) recreate(t *task.Task, deferred bool) error {
	l, d := pd.log, pd.log.directory
	pd.syncAll, pd.hasTopicID = 0, false
	if err := pd.clearName(t); err != nil {
		return err
	}
	if _, err := d.env.Disk.MkdirAll(pd.path()).Wait(t); err != nil {
		return err
	}
	path, metadata := pd.path()+"/"+segment.PartitionMetadataFile, segment.EncodePartitionMetadata(l.TopicID)
	if deferred {
		err := d.createUnsynced(t, path, metadata)
		if err == nil {
			pd.syncAll, pd.hasTopicID = l.syncer.deferSync(), true
			d.countAwaitingLog()
		}
		return err
	}
	if err := d.writeWholeFile(t, path, metadata); err != nil {
		return err
	}
	for _, dir := range []string{pd.path(), d.options.Dir} {
		if _, err := d.env.Disk.SyncDir(dir).Wait(t); err != nil {
			return err
		}
	}
	pd.hasTopicID = true
	pd.setDurable(true)
	return nil
}

func (pd *partitionDir) setDurable(durable bool) {
	if pd.durable != durable {
		pd.durable = durable
		pd.log.markChanged()
	}
}

// clearName removes an existing directory with this log's name, or renames it if it is stray.
// Records that the log lacks are set aside. A directory with foreign files is kept, without the
// broker's files.
func (pd *partitionDir) clearName(t *task.Task) error {
	if err := pd.checkOwner(t); err != nil { // later, it could rename the new directory
		return err
	}
	if search := pd.pendingSearch; search != nil { // it would find the same batches
		search.lock(t)
		defer search.unlock()
	}
	names, err := pd.log.directory.env.Disk.List(pd.path()).Wait(t)
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	if err == nil && slices.ContainsFunc(names, isSegmentFile) {
		// The log has no files here, so a corrupt ID may as well be taken for another topic's.
		var id [16]byte
		var ok bool
		if id, ok, err = pd.log.directory.readTopicID(t, pd.log.Name); ok && id != pd.log.TopicID {
			err = pd.renameStray(t)
		}
	}
	if err != nil {
		return err
	}
	for _, name := range names {
		if !HoldsRecords(name) {
			continue
		}
		if err := pd.clearLeftover(t, pd.path()+"/"+name); err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
	}
	err = pd.log.directory.removeDir(t, removal.SetAside, pd.path(), neverAbort)
	if errors.Is(err, errForeignFiles) {
		return pd.relink(t)
	}
	return err
}

// relink renews the name of a directory that cannot be recreated, so that the next sync covers it. A
// crash meanwhile leaves the directory as a stray, which neither this broker nor Kafka deletes.
func (pd *partitionDir) relink(t *task.Task) error {
	d := pd.log.directory
	away := pd.retiredName(segment.StrayPartition, fmt.Sprintf("%016xffffffffffffffff", uint64(pd.log.Number)))
	_, err := relinkDir(t, d.env.Disk, pd.path(), d.options.Dir+"/"+away)
	return err
}

// renameStray renames a directory that has this log's name but holds other records, for example
// after an operator copied it there. Kafka also calls such directories stray.
func (pd *partitionDir) renameStray(t *task.Task) error {
	l, d := pd.log, pd.log.directory
	f, err := segment.ParsePartitionDir(l.Name)
	if err != nil {
		return nil // not a valid partition directory name
	}
	f.State = segment.StrayPartition
	for n := 0; ; n++ {
		f.ID = fmt.Sprintf("%016x%016x", uint64(l.Number), n)
		_, err := d.env.Disk.Rename(pd.path(), d.options.Dir+"/"+f.String()).Wait(t)
		if err == nil {
			event.StorageStrayDirectory.With(pd.log.Name).Logf(d.env.Log,
				"STRAY: %s held records unknown to this broker; they were moved to %s and are not served",
				pd.path(), f)
			d.loadQuarantined(t, f.String())
		}
		if !errors.Is(err, env.ErrExist) {
			return err
		}
	}
}

// isSegmentFile reports whether name is that of a segment's log file.
func isSegmentFile(name string) bool {
	f, ok := segment.ParseFileName(name)
	return ok && f.Kind == segment.Log && f.Stage == segment.InUse
}

// HoldsRecords reports whether name is that of a segment's log file, with or without a generation.
func HoldsRecords(name string) bool {
	f, ok := segment.ParseRewritten(name)
	return isSegmentFile(name) || ok && f.Kind == segment.Log && f.Stage == segment.InUse
}

func (pd *partitionDir) path() string { return pd.log.directory.options.Dir + "/" + pd.log.Name }

// filePath returns the path of one of the segment's files.
func (pd *partitionDir) filePath(s *logSegment, kind segment.Kind) string {
	return pd.path() + "/" + s.fileName(kind)
}

// segmentPath returns the path of the segment's log file.
func (pd *partitionDir) segmentPath(s *logSegment) string {
	if pd.lastPath.segment != s {
		pd.lastPath = cachedPath{s, pd.filePath(s, segment.Log)}
	}
	return pd.lastPath.path
}

// cachedPath caches the most recently requested file path, usually that of the segment being
// written back.
type cachedPath struct {
	segment *logSegment
	path    string
}
