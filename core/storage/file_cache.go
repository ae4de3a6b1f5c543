package storage

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/task"
)

// fileCache keeps a limited number of segment files open and closes the least recently used first,
// so that many partitions work under a low descriptor limit.
//
// A file with unsynced writes is synced before it is closed (rule S15). Linux remembers a failed
// writeback only while the inode is cached, and only an open descriptor keeps it there: a sync
// after reopening the file could succeed although the bytes are lost. Deferred writes do not count,
// because the file system remembers their errors (see deferredSync).
type fileCache struct {
	disk    env.Disk
	maxOpen int
	open    map[string]*openFile
	opening []*openFile // files that acquire is opening, so that they too can be invalidated
	lru     openFile    // the head of a circular list: lru.next is the most recently used, lru.prev the least

	evicting bool // a task is syncing and closing files, see freeDescriptors

	unreadable []unreadableBlock // see scanner.retryBlock

	failure   error       // the first failed sync; later syncs prove nothing
	onFailure func(error) // reports a failed sync during eviction, which no log waits for
}

// openFile is a cached open file.
type openFile struct {
	env.File
	path       string
	refs       int
	stale      bool      // invalidated: closed after the last release
	unsynced   bool      // a write completed since the last sync began
	syncMutex  taskMutex // the kernel reports an error to only one of two concurrent syncs
	prev, next *openFile
}

// touch marks the file as most recently used.
func (f *fileCache) touch(o *openFile) {
	if o.next != nil {
		o.unlink()
	}
	if f.lru.next == nil {
		f.lru.prev, f.lru.next = &f.lru, &f.lru
	}
	o.prev, o.next = &f.lru, f.lru.next
	o.prev.next, o.next.prev = o, o
}

func (o *openFile) unlink() {
	o.prev.next, o.next.prev = o.next, o.prev
	o.prev, o.next = nil, nil
}

// retryWithEviction calls do. If that runs out of descriptors, it closes all idle files and calls
// do once more.
func (f *fileCache) retryWithEviction(t *task.Task, do func(t *task.Task) error) error {
	err := do(t)
	if errors.Is(err, env.ErrTooManyFiles) && !errors.Is(err, errSync) {
		if err = f.evict(t, 0); err == nil {
			err = do(t)
		}
	}
	return err
}

// acquire returns the open file for path, opening it if needed. It stays open until release.
func (f *fileCache) acquire(t *task.Task, path string, mode env.OpenMode) (*openFile, error) {
	if o, ok := f.open[path]; ok {
		o.refs++
		f.touch(o)
		return o, nil
	}
	o := &openFile{path: path, refs: 1}
	f.opening = append(f.opening, o)
	err := f.evict(t, f.maxOpen-1)
	if err == nil {
		err = f.retryWithEviction(t, func(t *task.Task) (err error) {
			o.File, err = f.disk.Open(path, mode).Wait(t)
			return err
		})
	}
	f.opening = slices.DeleteFunc(f.opening, func(other *openFile) bool { return other == o })
	if err != nil {
		return nil, err
	}
	if o.stale { // the path may name another file by now
		return o, nil
	}
	if other, ok := f.open[path]; ok { // another task opened it meanwhile
		o.Close()
		other.refs++
		return other, nil
	}
	if f.open == nil {
		f.open = make(map[string]*openFile)
	}
	f.open[path] = o
	f.touch(o)
	return o, nil
}

func (f *fileCache) release(o *openFile) {
	if o.refs--; o.refs == 0 && o.stale {
		o.Close()
	}
}

// invalidate closes a file that is about to be renamed or deleted, now or after its last release.
func (f *fileCache) invalidate(path string) {
	if o, ok := f.open[path]; ok {
		f.drop(o)
	}
	for _, o := range f.opening {
		o.stale = o.stale || o.path == path
	}
}

func (f *fileCache) drop(o *openFile) {
	delete(f.open, o.path)
	o.unlink()
	if o.stale = true; o.refs == 0 {
		o.Close()
	}
}

// sync makes the completed writes of a file durable. Requires: the caller has acquired the file.
// Errors: errSync.
func (f *fileCache) sync(t *task.Task, o *openFile) error {
	o.syncMutex.lock(t)
	defer o.syncMutex.unlock()
	if f.failure != nil {
		return f.failure
	}
	o.unsynced = false
	_, err := o.Sync().Take(t)
	if mutant.On(mutant.SyncRetried) && err != nil {
		_, err = o.Sync().Take(t)
	}
	if mutant.On(mutant.SyncErrorIgnored) {
		err = nil
	}
	if err != nil {
		f.failure = fmt.Errorf("%w: %w", errSync, err)
	}
	return f.failure
}

// oldestIdle returns the least recently used file that is not in use, or nil.
func (f *fileCache) oldestIdle() *openFile {
	for o := f.lru.prev; o != nil && o != &f.lru; o = o.prev {
		if o.refs == 0 {
			return o
		}
	}
	return nil
}

// evict closes idle files, least recently used first, until at most limit files are open. Errors:
// errSync.
func (f *fileCache) evict(t *task.Task, limit int) error {
	// Allow one sync and one close per file, so that a file that is written continuously cannot
	// keep the loop running.
	for steps := 2 * len(f.open); steps > 0 && len(f.open) > limit; steps-- {
		o := f.oldestIdle()
		if o == nil {
			break
		}
		if !o.unsynced {
			f.drop(o)
			continue
		}
		o.refs++
		err := f.sync(t, o)
		f.release(o)
		if err != nil {
			f.onFailure(err)
			return err
		}
	}
	return nil
}

// closeIdle closes the files that are not in use, and returns how many. Those with unsynced writes
// stay open, unless the caller will never rely on those writes.
func (f *fileCache) closeIdle(unsyncedToo bool) (closed int) {
	for o := f.lru.prev; o != nil && o != &f.lru; {
		before := o.prev
		if o.refs == 0 && (unsyncedToo || !o.unsynced) {
			f.drop(o)
			closed++
		}
		o = before
	}
	return closed
}

// invalidateDir invalidates all files below dir.
func (f *fileCache) invalidateDir(dir string) {
	prefix := dir + "/"
	for o := f.lru.prev; o != nil && o != &f.lru; {
		before := o.prev
		if strings.HasPrefix(o.path, prefix) {
			f.drop(o)
		}
		o = before
	}
	for _, o := range f.opening {
		o.stale = o.stale || strings.HasPrefix(o.path, prefix)
	}
}
