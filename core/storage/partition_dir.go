package storage

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/env"
	"barnabas/core/storage/internal/epochs"
	"barnabas/core/storage/segment"
	"barnabas/core/task"
)

// partitionDir tracks the directory that holds a log's files.
//
// Invariant: syncedEnd passes into a new file only after the directory has been synced, so that
// the file's name is as durable as its contents.
type partitionDir struct {
	durable       bool   // the directory exists and its name is durable
	syncAll       uint64 // if not 0, the directory exists, and this sync of the file system makes it durable
	checkpoints   int    // how many checkpoints record that; counted for the metadata log only
	hasNewFiles   bool   // a file was created whose name may not be durable
	syncsInFlight int    // directory syncs for such files

	// the directory holds what a clean shutdown must leave, and the log is unchanged since
	exported       bool
	exportedEpochs epochs.Fingerprint // the leader epochs when the directory was exported

	isNew   bool // this process created the log
	isStray bool // see MarkStray

	lastPath cachedPath
}

// createDir makes sure that the partition directory exists, and that it is durable together with
// the log's deferred writes.
func (l *Log) createDir(t *task.Task) error {
	if err := l.createDirOnce(t, false); err != nil {
		return err
	}
	return l.syncDeferred(t, l.writeback.syncAll)
}

// createDirOnce creates the partition directory and its partition.metadata file, durably unless
// that is deferred to a sync of the file system. It runs at the first writeback rather than at log
// creation, so that creating a topic with 1,000 partitions takes one journal commit instead of
// 2,000 directory syncs. The checkpoint records which directories are durable, so a missing one is
// still detected.
//
// A leftover directory of the same name is recreated for the same reason as a leftover file (see
// openOrCreate), unless it belongs to another log.
func (l *Log) createDirOnce(t *task.Task, deferred bool) error {
	if l.dir.syncAll != 0 {
		return nil
	}
	if l.keepsDir() {
		l.setDirDurable(true)
		return nil
	}
	return l.recreateDir(t, deferred)
}

// keepsDir reports whether the partition directory is known to be durable. Otherwise the first
// writeback recreates it. A compacted segment implies a durable directory, although no checkpoint
// may record it yet. So does a metadata log that starts above 0, because it depends on a snapshot.
func (l *Log) keepsDir() bool {
	isCompacted := func(s *logSegment) bool { return s.generation > 0 && s.fileExists }
	return l.dir.durable || l.alwaysSync && l.start > 0 || slices.ContainsFunc(l.segments, isCompacted)
}

// recreateDir replaces whatever has the partition directory's name with an empty directory.
func (l *Log) recreateDir(t *task.Task, deferred bool) error {
	d := l.directory
	l.dir.syncAll = 0
	if err := l.clearDirName(t); err != nil {
		return err
	}
	if _, err := d.env.Disk.MakeFolder(l.dirPath()).Wait(t); err != nil {
		return err
	}
	path, metadata := l.dirPath()+"/"+segment.PartitionMetadataFile, segment.EncodePartitionMetadata(l.TopicID)
	if deferred {
		err := d.createUnsynced(t, path, metadata)
		if err == nil {
			l.dir.syncAll = l.deferSync()
			d.countAwaitingLog()
		}
		return err
	}
	if err := d.writeWholeFile(t, path, metadata); err != nil {
		return err
	}
	for _, dir := range []string{l.dirPath(), d.options.Dir} {
		if _, err := d.env.Disk.SyncDir(dir).Wait(t); err != nil {
			return err
		}
	}
	l.setDirDurable(true)
	return nil
}

func (l *Log) setDirDurable(durable bool) {
	if l.dir.durable != durable {
		l.dir.durable = durable
		l.markChanged()
	}
}

// clearDirName removes an existing directory with this log's name, or renames it if it is stray.
// Records that the log lacks are set aside.
func (l *Log) clearDirName(t *task.Task) error {
	names, err := l.directory.env.Disk.List(l.dirPath()).Wait(t)
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	if err == nil && slices.ContainsFunc(names, isSegmentFile) {
		err = l.renameStrayDir(t)
	}
	if err != nil {
		return err
	}
	for _, name := range names {
		if !HoldsRecords(name) {
			continue
		}
		if err := l.clearLeftover(t, l.dirPath()+"/"+name); err != nil && !errors.Is(err, env.ErrNotExist) {
			return err
		}
	}
	return l.directory.removeDir(t, l.dirPath(), neverAbort)
}

// renameStrayDir renames a directory that has this log's name but holds other records, for example
// after an operator copied it there. Kafka also calls such directories stray.
func (l *Log) renameStrayDir(t *task.Task) error {
	d := l.directory
	stray, err := l.isStrayDir(t)
	if !stray || err != nil {
		return err
	}
	f, err := segment.ParsePartitionDir(l.Name)
	if err != nil {
		return nil // not a valid partition directory name
	}
	f.State = segment.StrayPartition
	for n := 0; ; n++ {
		f.ID = fmt.Sprintf("%016x%016x", uint64(l.Number), n)
		_, err := d.env.Disk.Rename(l.dirPath(), d.options.Dir+"/"+f.String()).Wait(t)
		if err == nil {
			d.env.Talk.Say(fmt.Sprintf("STRAY: %s held records unknown to this broker; they were moved to %s and are not served",
				l.dirPath(), f))
			d.loadQuarantined(t, f.String())
		}
		if !errors.Is(err, env.ErrExist) {
			return err
		}
	}
}

// isStrayDir reports whether the directory with this log's name identifies itself as another log's.
// A directory that an earlier process left for this log at a power loss may lack any
// identification.
func (l *Log) isStrayDir(t *task.Task) (bool, error) {
	p, err := readFile(t, l.directory.env.Disk, l.dirPath()+"/"+segment.PartitionMetadataFile, maxSmallFileBytes)
	if errors.Is(err, env.ErrTooManyFiles) {
		return false, err
	}
	id, err := segment.DecodePartitionMetadata(p)
	return err == nil && id != l.TopicID, nil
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

func (l *Log) dirPath() string { return l.directory.options.Dir + "/" + l.Name }

// filePath returns the path of one of the segment's files.
func (l *Log) filePath(s *logSegment, kind segment.Kind) string {
	return l.dirPath() + "/" + s.fileName(kind)
}

// path returns the path of the segment's log file.
func (l *Log) path(s *logSegment) string {
	if l.dir.lastPath.segment != s {
		l.dir.lastPath = cachedPath{s, l.filePath(s, segment.Log)}
	}
	return l.dir.lastPath.path
}

// cachedPath caches the most recently requested file path, usually that of the segment being
// written back.
type cachedPath struct {
	segment *logSegment
	path    string
}
