package storage

import (
	"errors"
	"fmt"
	"math"

	"barnabas/core/env"
	"barnabas/core/storage/journal"
	"barnabas/core/task"
)

// maxWholeFileBytes limits the files in Kafka's formats that are written and read in one piece: indexes,
// producer snapshots, and the lists of epochs and offsets. It is the size of the largest Java
// array. writeWholeFile enforces it too, so the broker can read every file that it wrote.
const maxWholeFileBytes = math.MaxInt32

var errTooLarge = errors.New("the file is larger than it can be")

// readWholeFile reads a whole file. Errors: the disk's; errTooLarge.
func (d *Directory) readWholeFile(t *task.Task, path string, limit int) ([]byte, error) {
	file, err := d.files.acquire(t, path, env.OpenExisting)
	if err != nil {
		return nil, err
	}
	defer d.files.release(file)
	size, err := file.Size().Wait(t)
	if err != nil {
		return nil, err
	}
	if size > int64(limit) {
		return nil, fmt.Errorf("%s: %w: %d bytes", path, errTooLarge, size)
	}
	p := make([]byte, size)
	n, err := file.ReadAt(p, 0).Wait(t)
	return p[:n], err
}

// writeWholeFile has the file hold just p, durably but for its name.
func (d *Directory) writeWholeFile(t *task.Task, path string, p []byte) error {
	if len(p) > maxWholeFileBytes {
		return fmt.Errorf("%s: %w: %d bytes", path, errTooLarge, len(p))
	}
	file, err := d.files.acquire(t, path, env.OpenCreate)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	if _, err := file.Truncate(0).Wait(t); err != nil { // not len(p): that may mean to read a block, which may fail for good
		return err
	}
	if len(p) > 0 {
		if _, err := file.WriteAt(p, 0).Wait(t); err != nil {
			return err
		}
	}
	_, err = file.Sync().Wait(t)
	return err
}

// recreateFile is writeWholeFile with a new name: one that is there may be what a failed sync of the folder left in memory only.
func (d *Directory) recreateFile(t *task.Task, path string, p []byte) error {
	d.files.invalidate(path)
	if _, err := d.env.Disk.Remove(path).Wait(t); err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	return d.writeWholeFile(t, path, p)
}

// readFile reads a small file. Errors: the disk's; a file larger than most.
func readFile(t *task.Task, disk env.Disk, name string, limit int64) ([]byte, error) {
	file, err := disk.Open(name, env.OpenExisting).Wait(t)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	size, err := file.Size().Wait(t)
	if err != nil {
		return nil, err
	}
	if size > limit {
		return nil, fmt.Errorf("%s: %w: %d bytes", name, errTooLarge, size)
	}
	p := make([]byte, size)
	n, err := file.ReadAt(p, 0).Wait(t)
	return p[:n], err
}

func fileSize(t *task.Task, disk env.Disk, path string) (int64, error) {
	file, err := disk.Open(path, env.OpenExisting).Wait(t)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	return file.Size().Wait(t)
}

// maxReadRetries is how often a read that fails is tried again before its bytes count as damaged, each time after twice as long: three
// seconds in all.
const maxReadRetries = 5

// readWithRetry is ReadAt, and tries again: an error may pass, and what is put in doubt stays so.
func (d *Directory) readWithRetry(t *task.Task, file env.File, p []byte, at int64) (int, error) {
	for try := 0; ; try++ {
		n, err := file.ReadAt(p, at).Wait(t)
		if !errors.Is(err, env.ErrIO) || try == maxReadRetries {
			return n, err
		}
		t.Sleep(d.env.Loop.Now().Add(retryDelay << try))
	}
}

// errSync is a failed sync: whatever else it says, it is never tried again.
var errSync = journal.ErrSync

// syncDir makes the names in a folder durable. Errors: as of journal.SyncDir.
func (d *Directory) syncDir(t *task.Task, dir string) error {
	return d.files.retryWithEviction(t, func(t *task.Task) error { return journal.SyncDir(t, d.env.Disk, dir) })
}

func roundUp(n int) int { return (n + env.BlockBytes - 1) &^ (env.BlockBytes - 1) }
