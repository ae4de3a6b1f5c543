package storage

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
)

// errForeignFiles means that a partition directory has entries that no broker has created. They are
// never removed, so the directory remains too (rule J23).
var errForeignFiles = errors.New("the broker did not create it, and will not remove it")

// neverAbort is an abort callback that always returns false.
func neverAbort() bool { return false }

// removeDir deletes the broker's files in a partition directory, and then the directory. It stops
// early if the abort callback returns true. A file whose removal is refused does not keep the others
// from being deleted. Errors: errForeignFiles, if only foreign entries remain; disk errors.
func (d *Directory) removeDir(t *task.Task, a removal.Authority, path string, shouldAbort func() bool) (err error) {
	for range 3 { // a write in progress during the rename may have created another file
		var foreign string
		if foreign, err = d.removePartitionFiles(t, a, path, shouldAbort); err != nil {
			return ignoreMissing(err)
		}
		// If path is a symbolic link, the removal succeeds whatever its target still holds.
		if _, err = d.remover().Remove(a, path).Wait(t); !errors.Is(err, env.ErrExist) {
			return ignoreMissing(err)
		}
		if foreign != "" {
			err = fmt.Errorf("it holds %q: %w", foreign, errForeignFiles)
		}
	}
	if shouldAbort() {
		return nil
	}
	return err
}

// removePartitionFiles deletes the broker's files in a directory, and returns the name of one of the
// other entries, or "".
func (d *Directory) removePartitionFiles(
	t *task.Task, a removal.Authority, path string, shouldAbort func() bool,
) (foreign string, refusal error) {
	names, err := d.env.Disk.List(path).Wait(t)
	if err != nil {
		return "", err
	}
	for _, name := range names {
		if shouldAbort() {
			break
		}
		if !isPartitionFile(name) {
			foreign = name
			continue
		}
		switch err := d.removeFile(t, a, path+"/"+name, shouldAbort); {
		case isRefusal(err):
			refusal = err
		case err != nil:
			return "", err
		}
	}
	return foreign, refusal
}

// isPartitionFile reports whether this broker or Apache Kafka gives that name to a file in a
// partition directory.
func isPartitionFile(name string) bool {
	switch strings.TrimSuffix(name, ".tmp") { // Kafka writes these files under a temporary name
	case segment.PartitionMetadataFile, segment.LeaderEpochFile, segment.QuorumStateFile:
		return true
	}
	name = strings.TrimSuffix(name, deletedSuffix)
	_, isOfSegment := segment.ParseFileName(name)
	_, isRewritten := segment.ParseRewritten(name)
	_, isSnapshot := segment.ParseMetadataSnapshot(strings.TrimSuffix(name, partialSuffix))
	return isOfSegment || isRewritten || isSnapshot
}

// removeFile removes a name, if it exists. If that frees the file, removeFile first truncates it in
// small steps, because freeing a large file at once can stall every commit on the same file system
// for hundreds of milliseconds.
func (d *Directory) removeFile(t *task.Task, a removal.Authority, path string, shouldAbort func() bool) error {
	d.files.invalidate(path) // otherwise a new file of that name would be written through the old handle
	file, err := d.env.Disk.Open(path, env.OpenUnshared).Wait(t)
	if err == nil {
		err = d.truncateInSteps(t, a, path, file, shouldAbort)
		file.Close()
	}
	// The truncation is only an optimization. A file that is linked elsewhere or is not writable
	// just loses its name.
	if err != nil && !isRefusal(err) {
		return ignoreMissing(err)
	}
	if shouldAbort() {
		return nil
	}
	_, err = d.remover().Remove(a, path).Wait(t)
	return ignoreMissing(err)
}

// truncateInSteps truncates the file until at most one step is left.
func (d *Directory) truncateInSteps(
	t *task.Task, a removal.Authority, path string, file env.File, shouldAbort func() bool,
) error {
	size, err := file.Size().Wait(t)
	step := int64(roundUp(d.env.Knobs.Of(simhook.KnobRemoveStep)))
	for err == nil && !shouldAbort() {
		// Other callers than the trash may hold a lock that appends need.
		isPaced := a == removal.Trashed && d.paceDeletion(t, min(size, step))
		if size <= step {
			break
		}
		// truncate at block boundaries: a partial block must be read, which may fail permanently
		size = (size - 1) / step * step
		_, err = d.remover().Truncate(a, path, file, size).Wait(t)
		if err == nil && isPaced {
			// The file system frees and discards the blocks of all steps since its last commit at once.
			_, err = file.Sync().Take(t)
		} else if err == nil {
			t.Sleep(d.env.Loop.Now().Add(removePause))
		}
	}
	return err
}

const removePause = 2 * time.Millisecond
