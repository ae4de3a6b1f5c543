package iosched

import (
	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/task"
)

// dirtyCeiling keeps file.dirtyBytes from overflowing in a file that is never synced on its own.
const dirtyCeiling = 1 << 29

// file is an open file whose reads, writes and syncs are scheduled.
type file struct {
	env.File
	scheduler  *Scheduler
	operations int  // queued or in flight; the host's file stays open for them
	isClosed   bool // by its user
	dirtyBytes int  // written to the page cache since the last sync was requested

	// unclaimedBytes were read from the device, and no completed piece has accounted for them yet.
	unclaimedBytes int64
}

// Open implements env.Disk.
func (s *Scheduler) Open(path string, mode env.OpenMode) *task.Pending[env.File] {
	opened := task.NewPending[env.File](s.host.Loop)
	s.Disk.Open(path, mode).Then(func(f env.File, err error) {
		if err == nil {
			f = &file{File: f, scheduler: s}
		}
		opened.Complete(f, err)
	})
	return opened
}

// SyncDir implements env.Disk.
func (s *Scheduler) SyncDir(dir string) *task.Pending[task.Done] {
	o := s.newOperation(syncDir, nil, 0, 0)
	o.dir = dir
	return o.submit()
}

// SyncAll implements env.Disk.
func (s *Scheduler) SyncAll() *task.Pending[task.Done] {
	return s.newOperation(syncAll, nil, 0, 0).submit()
}

func (o *operation) submit() *task.Pending[task.Done] {
	o.done.Begin(o.scheduler.host.Loop, o)
	o.scheduler.submit(o)
	return &o.done
}

func (f *file) ReadAt(p []byte, offset int64) *task.Pending[int] {
	// The host reads directly only if it can, and if the file has no dirty pages.
	mayUseCache := f.dirtyBytes > 0 || !isWholeBlocks(offset, len(p))
	return f.read(readAt, p, offset, mayUseCache && f.InPageCache(offset, len(p)))
}

func (f *file) ReadCached(p []byte, offset int64) *task.Pending[int] {
	return f.read(readCached, p, offset, f.InPageCache(offset, len(p)))
}

func (f *file) read(k kind, p []byte, offset int64, isCached bool) *task.Pending[int] {
	o := f.scheduler.newOperation(k, f, offset, len(p))
	o.buffer, o.isCached = p, isCached
	o.read.Begin(f.scheduler.host.Loop, o)
	f.scheduler.submit(o)
	return &o.read
}

// deviceBytes returns the bytes to count for a read piece that has returned the given bytes, and how many
// of those came from the device. The host counts by file, so a piece may count the bytes of a concurrent
// one, or of the rest of a huge page.
func (f *file) deviceBytes(returned int, isCached bool) (counted int64, own int) {
	counted, isKnown := f.TakeDeviceReads()
	if !isKnown && isCached {
		return 0, 0
	}
	if !isKnown {
		return int64(returned), returned
	}
	f.unclaimedBytes += counted
	own = int(min(int64(returned), f.unclaimedBytes))
	f.unclaimedBytes -= int64(own)
	return counted, own
}

func (f *file) WriteAt(p []byte, offset int64) *task.Pending[task.Done] {
	return f.write(writeAt, p, offset, !isWholeBlocks(offset, len(p)))
}

func (f *file) WriteCached(p []byte, offset int64) *task.Pending[task.Done] {
	return f.write(writeCached, p, offset, true)
}

func (f *file) WriteSync(p []byte, offset int64) *task.Pending[task.Done] {
	return f.write(writeSync, p, offset, false)
}

func (f *file) write(k kind, p []byte, offset int64, isCached bool) *task.Pending[task.Done] {
	o := f.scheduler.newOperation(k, f, offset, len(p))
	o.buffer, o.isCached = p, isCached
	return o.submit()
}

func (f *file) WriteParts(parts [][]byte, offset int64) *task.Pending[task.Done] {
	size := 0
	for _, p := range parts {
		size += len(p)
	}
	o := f.scheduler.newOperation(writeParts, f, offset, size)
	o.parts = parts
	return o.submit()
}

func (f *file) Sync() *task.Pending[task.Done] {
	o := f.scheduler.newOperation(syncFile, f, 0, 0)
	o.dirtyBytes, f.dirtyBytes = f.dirtyBytes, 0
	return o.submit()
}

func (f *file) Close() {
	f.isClosed = true
	if f.operations == 0 {
		f.File.Close()
	}
}

func (f *file) retain() {
	assert.That(!f.isClosed, "a closed file is not used")
	f.operations++
}

func (f *file) release() {
	f.operations--
	if f.operations == 0 {
		f.unclaimedBytes = 0
	}
	if f.isClosed {
		f.Close()
	}
}
