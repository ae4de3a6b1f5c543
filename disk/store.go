package disk

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"barnabas/core/env"
)

const (
	// maxStoreCalls bounds the threads that an unresponsive network file system can block.
	maxStoreCalls = 64
	// storeTimeout is how long a caller waits for one operation.
	storeTimeout = 2 * time.Minute
	// closeTimeout is how long Close waits for operations in progress.
	closeTimeout = 250 * time.Millisecond

	// temporaryPrefix starts the name of an object that is being written. A file that is older than
	// staleAge was left by a crash. If it is in use after all, its Put fails.
	temporaryPrefix = ".upload-"
	staleAge        = time.Hour
)

// StoreOptions configure a Store.
type StoreOptions struct {
	// Root is the absolute path of the store's directory.
	Root string
	// DataDir is the broker's data directory, which records that it has used Root. It may be "".
	DataDir string
	// MayCreate allows the first Put to initialize Root, and allows writing to DataDir.
	MayCreate bool
	// NoSync disables all syncs, for a store that is discarded.
	NoSync bool
}

// Store is an object store in a directory, with one file per object. Several processes may share
// it. Its methods block, may be called concurrently, and otherwise behave like those of env.Store.
type Store struct {
	options      StoreOptions
	calls        chan struct{} // has an element for each running operation
	buffers      sync.Pool     // of *[]byte
	sawMarker    atomic.Bool   // this process has seen storeMarkerFile
	recording    sync.Mutex    // held while StoreRecordFile is written
	isRecorded   atomic.Bool   // the data directory is known to name the root
	isRestricted atomic.Bool   // this process has called Restrict on the root
	lastCleanup  atomic.Int64  // Unix time of the last search for stale temporary files
	cursors      listCursors
	readDir      func(name string) ([]fs.DirEntry, error) // os.ReadDir, except in tests
}

// NewStore returns a store. It does no I/O.
func NewStore(options StoreOptions) *Store {
	return &Store{
		options: options, calls: make(chan struct{}, maxStoreCalls), readDir: os.ReadDir,
		buffers: sync.Pool{New: func() any { return new([]byte) }},
	}
}

// Close waits briefly for operations whose context was canceled.
func (s *Store) Close() {
	timeout := time.After(closeTimeout)
	for range maxStoreCalls {
		select {
		case s.calls <- struct{}{}:
		case <-timeout:
			return
		}
	}
}

// callStore runs f on another goroutine, and abandons it when the context ends, because a system
// call cannot be canceled.
func callStore[T any](ctx context.Context, s *Store, f func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	var value, zero T
	done := make(chan error, 1)
	select {
	case s.calls <- struct{}{}:
		go func() {
			defer func() { <-s.calls }()
			err := ctx.Err()
			if err == nil {
				value, err = f(ctx)
			}
			done <- err
		}()
	case <-ctx.Done():
	}
	select {
	case err := <-done:
		return value, s.classify(err)
	case <-ctx.Done():
		return zero, s.classify(fmt.Errorf("no response from the file system: %w", ctx.Err()))
	}
}

// classify converts an error to one of those that env.Store documents.
func (s *Store) classify(err error) error {
	switch {
	case err == nil || err == env.ErrNotExist:
		return err
	case errors.Is(err, ErrStoreNotCreated):
		return fmt.Errorf("%w: %s: %w", env.ErrStoreDenied, s.options.Root, err)
	case (errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS)) && !errors.As(err, new(syncError)):
		return fmt.Errorf("%w: %s: %v; give this user access to the directory in remote.log.storage.url",
			env.ErrStoreDenied, s.options.Root, err)
	}
	return fmt.Errorf("%w: %s: %v", env.ErrStoreUnavailable, s.options.Root, err)
}

// checkObjectName rejects names that could leave the root or refer to the store's own files.
func checkObjectName(name string) error {
	if !fs.ValidPath(name) || strings.Contains("/"+name, "/.") {
		return fmt.Errorf("invalid object name %q", name)
	}
	return nil
}

func isMissing(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

// Put writes a temporary file, syncs it, renames it and syncs the directories above it.
func (s *Store) Put(ctx context.Context, name string, p []byte) error {
	_, err := callStore(ctx, s, func(ctx context.Context) (struct{}, error) { return struct{}{}, s.put(ctx, name, p) })
	return err
}

func (s *Store) put(ctx context.Context, name string, p []byte) error {
	if err := checkObjectName(name); err != nil {
		return err
	}
	root, err := s.openRoot(s.options.MayCreate)
	if err != nil {
		return err
	}
	defer root.Close()
	s.removeStaleFiles(root)
	mode, temporary := DirMode(s.options.Root), temporaryPrefix+rand.Text()
	if err = s.writeFile(root, temporary, p, mode&0o666); err == nil {
		err = renameIntoPlace(ctx, root, temporary, name, mode)
	}
	if err != nil {
		_ = root.Remove(temporary)
		return err
	}
	return s.syncParents(root, name)
}

func (s *Store) writeFile(root *os.Root, name string, p []byte, mode fs.FileMode) error {
	f, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, mode)
	if err != nil {
		return err
	}
	if _, err = f.Write(p); err == nil && !s.options.NoSync {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// renameIntoPlace creates the object's directory and renames the file. It repeats both if a
// concurrent Delete has removed the empty directory in between.
func renameIntoPlace(ctx context.Context, root *os.Root, temporary, name string, mode fs.FileMode) error {
	for ctx.Err() == nil {
		err := root.MkdirAll(path.Dir(name), mode)
		if err == nil {
			err = root.Rename(temporary, name)
		} else if errors.Is(err, fs.ErrExist) { // also if the directory vanished before MkdirAll examined it
			if info, statErr := root.Lstat(path.Dir(name)); statErr != nil {
				err = statErr
			} else if info.IsDir() {
				continue
			}
		}
		if !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if _, err := root.Lstat(temporary); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// syncParents syncs all directories between the root and the named objects.
func (s *Store) syncParents(root *os.Root, names ...string) error {
	synced := map[string]bool{}
	for _, name := range names {
		for dir := path.Dir(name); !synced[dir] && !s.options.NoSync; dir = path.Dir(dir) {
			synced[dir] = true
			err := syncDirIn(root, dir)
			// A directory is missing if its objects were deleted since. EINVAL and EROFS mean that
			// the file system has nothing to sync.
			if err != nil && !isMissing(err) && !errors.Is(err, syscall.EINVAL) && !errors.Is(err, syscall.EROFS) {
				return syncError{err}
			}
		}
	}
	return nil
}

// removeStaleFiles deletes the temporary files of crashed processes, at most once per staleAge.
func (s *Store) removeStaleFiles(root *os.Root) {
	now, last := time.Now(), s.lastCleanup.Load()
	if now.Sub(time.Unix(last, 0)) < staleAge || !s.lastCleanup.CompareAndSwap(last, now.Unix()) {
		return
	}
	names, _ := fs.Glob(root.FS(), temporaryPrefix+"*")
	for _, name := range names {
		if info, err := root.Lstat(name); err == nil && now.Sub(info.ModTime()) > staleAge {
			_ = root.Remove(name)
		}
	}
}

// Get reads len(p) bytes at offset, or fewer at the end of the object.
func (s *Store) Get(ctx context.Context, name string, offset int64, p []byte) (int, error) {
	// An abandoned read must not write to p, so it gets a buffer of its own.
	buffer := s.buffers.Get().(*[]byte)
	*buffer = slices.Grow((*buffer)[:0], len(p))[:len(p)]
	n, err := callStore(ctx, s, func(context.Context) (int, error) { return s.get(name, offset, *buffer) })
	if err != nil {
		return 0, err
	}
	defer s.buffers.Put(buffer)
	return copy(p, (*buffer)[:n]), nil
}

func (s *Store) get(name string, offset int64, p []byte) (int, error) {
	if err := checkObjectName(name); err != nil {
		return 0, err
	}
	root, err := s.openRoot(false)
	if err == errStoreEmpty {
		return 0, env.ErrNotExist
	} else if err != nil {
		return 0, err
	}
	defer root.Close()
	f, err := root.Open(name)
	if isMissing(err) {
		return 0, env.ErrNotExist
	} else if err != nil {
		return 0, err
	}
	defer f.Close()
	n, err := f.ReadAt(p, offset)
	if err == io.EOF {
		return n, nil
	}
	return n, err
}

// Delete removes an object, and the directories that become empty.
func (s *Store) Delete(ctx context.Context, name string) error {
	_, err := callStore(ctx, s, func(context.Context) (struct{}, error) { return struct{}{}, s.delete(name) })
	return err
}

func (s *Store) delete(name string) error {
	if err := checkObjectName(name); err != nil {
		return err
	}
	root, err := s.openRoot(false)
	if err == errStoreEmpty {
		return nil
	} else if err != nil {
		return err
	}
	defer root.Close()
	if err := root.Remove(name); isMissing(err) {
		return nil
	} else if err != nil {
		return err
	}
	for path.Dir(name) != "." && root.Remove(path.Dir(name)) == nil {
		name = path.Dir(name)
	}
	return s.syncParents(root, name)
}
