package storage

import (
	"errors"
	"fmt"
	"math"

	"barnabas/core/env"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
)

// maxWholeFileBytes limits the files in Kafka's formats that are written and read in one piece:
// indexes, producer snapshots, and the lists of epochs and offsets. It is the size of the largest
// Java array. writeWholeFile enforces it too, so the broker can read every file that it wrote.
const maxWholeFileBytes = math.MaxInt32

var errTooLarge = errors.New("the file is too large")

// readWholeFile reads a whole file through the file cache. Errors: errTooLarge, I/O errors.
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

// writeWholeFile replaces the contents of a file and syncs it. It does not sync the directory.
func (d *Directory) writeWholeFile(t *task.Task, path string, p []byte) error {
	return d.overwriteFile(t, removal.Derived, path, p)
}

// overwriteFile is writeWholeFile under another authority.
func (d *Directory) overwriteFile(t *task.Task, a removal.Authority, path string, p []byte) error {
	if len(p) > maxWholeFileBytes {
		return fmt.Errorf("%s: %w: %d bytes", path, errTooLarge, len(p))
	}
	file, err := d.files.acquire(t, path, env.OpenCreate)
	if err != nil {
		return err
	}
	defer d.files.release(file)
	// truncating to len(p) could require reading a block, which may be unreadable
	if _, err := d.remover().Truncate(a, path, file, 0).Wait(t); err != nil {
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

// recreateFile is writeWholeFile for a newly created file. After a failed directory sync, an
// existing name may be in the page cache only. An export of many logs defers the sync.
func (d *Directory) recreateFile(t *task.Task, path string, p []byte) error {
	if d.deferred.exporting {
		return d.createUnsynced(t, path, p)
	}
	d.files.invalidate(path)
	if _, err := d.remover().Remove(removal.Derived, path).Wait(t); err != nil && !errors.Is(err, env.ErrNotExist) {
		return err
	}
	return d.writeWholeFile(t, path, p)
}

// createUnsynced writes a new file, which replaces any of that name. The caller must sync the file
// system before it relies on the file.
func (d *Directory) createUnsynced(t *task.Task, path string, p []byte) error {
	if len(p) > maxWholeFileBytes {
		return fmt.Errorf("%s: %w: %d bytes", path, errTooLarge, len(p))
	}
	d.files.invalidate(path)
	return d.files.retryWithEviction(t, func(t *task.Task) error {
		file, err := d.env.Disk.Open(path, env.OpenNew).Wait(t)
		if errors.Is(err, env.ErrExist) {
			if _, err = d.remover().Remove(removal.Derived, path).Take(t); err == nil {
				file, err = d.env.Disk.Open(path, env.OpenNew).Wait(t)
			}
		}
		if err != nil {
			return err
		}
		defer file.Close()
		if len(p) > 0 {
			_, err = file.WriteAt(p, 0).Take(t)
		}
		return err
	})
}

// readFile reads a whole file, bypassing the file cache. Errors: errTooLarge if it exceeds limit;
// I/O errors.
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

// readFileWithRetry is readFile for callers that take an unreadable file for a corrupt one. Its retries
// have no backoff, because those callers read such a file again and again.
func readFileWithRetry(t *task.Task, disk env.Disk, name string, limit int64) ([]byte, error) {
	for try := 0; ; try++ {
		p, err := readFile(t, disk, name, limit)
		if !errors.Is(err, env.ErrIO) || try == maxReadRetries {
			return p, err
		}
	}
}

func fileSize(t *task.Task, disk env.Disk, path string) (int64, error) {
	file, err := disk.Open(path, env.OpenExisting).Wait(t)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	return file.Size().Wait(t)
}

// maxReadRetries is how often a failed read is retried before its bytes are considered corrupt. The
// backoff doubles each time, and adds up to three seconds.
const maxReadRetries = 5

// readWithRetry reads from a file and retries after I/O errors.
func (d *Directory) readWithRetry(t *task.Task, file env.File, p []byte, at int64) (int, error) {
	for try := 0; ; try++ {
		n, err := file.ReadAt(p, at).Wait(t)
		if !errors.Is(err, env.ErrIO) || try == maxReadRetries {
			return n, err
		}
		t.Sleep(d.env.Loop.Now().Add(retryDelay << try))
	}
}

// errSync marks a failed sync, which is never retried, whatever its cause.
var errSync = journal.ErrSync

// isDiskFailure reports whether the error is a sign of a failing disk.
func isDiskFailure(err error) bool {
	return errors.Is(err, env.ErrIO) || errors.Is(err, env.ErrReadOnly)
}

// syncDir makes the names in a directory durable. Errors: as for journal.SyncDir.
func (d *Directory) syncDir(t *task.Task, dir string) error {
	return d.files.retryWithEviction(t, func(t *task.Task) error { return journal.SyncDir(t, d.env.Disk, dir) })
}

func roundUp(n int) int { return (n + env.BlockBytes - 1) &^ (env.BlockBytes - 1) }
