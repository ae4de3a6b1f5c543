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
	durable       bool // the directory exists and its name is durable
	checkpoints   int  // how many checkpoints record that; counted for the metadata log only
	hasNewFiles   bool // a file was created whose name may not be durable
	syncsInFlight int  // directory syncs for such files

	exported       bool               // the directory holds what a clean shutdown must leave, and the log is unchanged since
	exportedEpochs epochs.Fingerprint // the leader epochs at that time

	lastPath cachedPath
}

// createDir makes the log's folder durable, with the file that names the topic. It is called when the log is first written to files, and
// not when it is created: a topic of 1,000 partitions then takes one commit, and not 2,000 syncs of folders. The checkpoint says which
// folders are durable, so one that is missing is noticed all the same. One that is there already is worth as little
// as a file, see openOrCreate, unless it is somebody else's.
func (l *Log) createDir(t *task.Task) error {
	if l.dir.durable {
		return nil
	}
	d := l.directory
	if err := l.renameStrayDir(t); err != nil {
		return err
	}
	if err := d.removeDir(t, l.dirPath(), neverAbort); err != nil {
		return err
	}
	if _, err := d.env.Disk.MakeFolder(l.dirPath()).Wait(t); err != nil {
		return err
	}
	if err := d.writeWholeFile(t, l.dirPath()+"/"+segment.PartitionMetadataFile,
		segment.EncodePartitionMetadata(l.TopicID)); err != nil {
		return err
	}
	for _, dir := range []string{l.dirPath(), d.options.Dir} {
		if _, err := d.env.Disk.SyncDir(dir).Wait(t); err != nil {
			return err
		}
	}
	l.dir.durable = true
	return nil
}

// renameStrayDir gives a folder that stands where the log's is to be another name, if it holds records that are not the log's: somebody put
// them there, as from a copy. Kafka calls such folders stray, too.
func (l *Log) renameStrayDir(t *task.Task) error {
	d := l.directory
	stray, err := l.isStrayDir(t)
	if !stray || err != nil {
		return err
	}
	f, err := segment.ParsePartitionDir(l.Name)
	if err != nil {
		return nil // it is named like no topic's
	}
	f.State = segment.StrayPartition
	for n := 0; ; n++ {
		f.ID = fmt.Sprintf("%016x%016x", uint64(l.Number), n)
		_, err := d.env.Disk.Rename(l.dirPath(), d.options.Dir+"/"+f.String()).Wait(t)
		if err == nil {
			d.env.Talk.Say(fmt.Sprintf("STRAY: %s held records that this broker knows nothing of; they are in %s now, and not served",
				l.dirPath(), f))
		}
		if !errors.Is(err, env.ErrExist) {
			return err
		}
	}
}

// isStrayDir says whether the folder of the log's name holds records of something else, and says so: what an earlier life of the log left
// when the power went need not tell whose it is.
func (l *Log) isStrayDir(t *task.Task) (bool, error) {
	d := l.directory
	names, err := d.env.Disk.List(l.dirPath()).Wait(t)
	if errors.Is(err, env.ErrNotExist) {
		return false, nil
	}
	if err != nil || !slices.ContainsFunc(names, isSegmentFile) {
		return false, err
	}
	p, err := readFile(t, d.env.Disk, l.dirPath()+"/"+segment.PartitionMetadataFile, maxSmallFileBytes)
	if errors.Is(err, env.ErrTooManyFiles) {
		return false, err
	}
	id, err := segment.DecodePartitionMetadata(p)
	return err == nil && id != l.TopicID, nil
}

// isSegmentFile says whether a file of that name holds records.
func isSegmentFile(name string) bool {
	f, ok := segment.ParseFileName(name)
	return ok && f.Kind == segment.Log && f.Stage == segment.InUse
}

func (l *Log) dirPath() string { return l.directory.options.Dir + "/" + l.Name }

// filePath returns the path of one of the segment's files.
func (l *Log) filePath(s *logSegment, kind segment.Kind) string {
	return l.dirPath() + "/" + s.fileName(kind)
}

// path returns the path of the file with the segment's batches.
func (l *Log) path(s *logSegment) string {
	if l.dir.lastPath.segment != s {
		l.dir.lastPath = cachedPath{s, l.filePath(s, segment.Log)}
	}
	return l.dir.lastPath.path
}

// cachedPath is the path of the file that was wanted last: mostly of the segment that is filled.
type cachedPath struct {
	segment *logSegment
	path    string
}
