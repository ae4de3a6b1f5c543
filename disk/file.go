package disk

import (
	"os"
	"strings"
	"sync/atomic"
	"syscall"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/task"
)

// file is an open file. Its descriptors are closed after Close, once no operation is using them.
type file struct {
	disk   *Disk
	path   string
	refs   atomic.Int32 // operations in progress, plus one until Close
	closed bool         // accessed only on the event loop
	inode  inode

	descriptors *descriptors
	gate        *writeGate
	lending     lending
	deviceReads atomic.Int64 // see TakeDeviceReads
}

func (d *Disk) open(path string, mode env.OpenMode) (*file, error) {
	flags := syscall.O_RDWR | syscall.O_CLOEXEC
	switch mode {
	case env.OpenCreate:
		flags |= syscall.O_CREAT
	case env.OpenNew:
		flags |= syscall.O_CREAT | syscall.O_EXCL
	case env.OpenUnshared:
		if err := checkRegular(path); err != nil {
			return nil, err
		}
	}
	descriptor, err := openOrCreate(path, flags, d.permissions.fileMode())
	if errnoOf(err) == syscall.EACCES && mode == env.OpenExisting && strings.HasSuffix(path, ".checkpoint") {
		// Apache Kafka makes its metadata snapshots read-only, and they are only read here.
		descriptor, err = openDescriptor(path, syscall.O_RDONLY|syscall.O_CLOEXEC)
	}
	if err != nil {
		return nil, err
	}
	disableReadAhead(descriptor)
	f := &file{disk: d, path: path, descriptors: newDescriptors(descriptor, !d.direct.isSupported), gate: newWriteGate()}
	f.refs.Store(1)
	status, err := f.stat()
	if err == nil && mode == env.OpenUnshared && status.links > 1 {
		err = syscall.EEXIST
	}
	if err == nil {
		err = d.fileSystems.addOpened(status.device, descriptor)
	}
	if err != nil {
		f.release()
		return nil, err
	}
	f.inode = status.inode
	f.initLending(status.size)
	return f, nil
}

// checkRegular returns EEXIST unless path itself is a regular file.
func checkRegular(path string) error {
	info, err := os.Lstat(nativePath(path))
	if err == nil && !info.Mode().IsRegular() {
		return syscall.EEXIST
	}
	return err
}

// Size returns the file's current size.
func (f *file) Size() *task.Pending[int64] {
	assert.That(!f.closed, "a closed file is not used")
	f.refs.Add(1)
	return start(f.disk, &f.disk.work, func() (int64, error) {
		defer f.release()
		size, err := f.size()
		return size, wrapError("size", f.path, err)
	})
}

func (f *file) size() (size int64, err error) {
	status, err := f.stat()
	return status.size, err
}

// Modified returns the file's modification time.
func (f *file) Modified() *task.Pending[env.Timestamp] {
	assert.That(!f.closed, "a closed file is not used")
	f.refs.Add(1)
	return start(f.disk, &f.disk.work, func() (env.Timestamp, error) {
		defer f.release()
		status, err := f.stat()
		return env.Timestamp(status.mtime / 1e6), wrapError("stat", f.path, err)
	})
}

// fileStatus is the identity, size and times of an open file. Times are Unix nanoseconds.
type fileStatus struct {
	inode
	size, mtime, ctime int64
	links              uint64
}

func (f *file) stat() (status fileStatus, err error) {
	err = f.withAnyDescriptor(func(descriptor int) error {
		status, err = fstat(descriptor)
		return err
	})
	return status, err
}

// withAnyDescriptor runs a call that works on either descriptor.
func (f *file) withAnyDescriptor(call func(descriptor int) error) error {
	descriptor, a := f.descriptors.acquireAny()
	defer func() { f.descriptors.release(a, f.gate.isDirty()) }()
	return call(descriptor)
}

// withDescriptor runs a call on the descriptor for an I/O mode.
func (f *file) withDescriptor(a ioMode, call func(descriptor int) error) error {
	descriptor, err := f.descriptors.acquire(a, f.gate.isDirty())
	if err != nil {
		return err
	}
	defer func() { f.descriptors.release(a, f.gate.isDirty()) }()
	return call(descriptor)
}

// Truncate sets the file's length.
func (f *file) Truncate(size int64) *task.Pending[task.Done] {
	o := f.newRequest("truncate", (*request).truncate)
	o.offset = size
	return o.start(&f.disk.work)
}

func (f *file) truncate(size int64) error {
	if err := f.reclaimForTruncation(size); err != nil {
		return err
	}
	f.gate.enter(cached)
	defer f.gate.leave(cached)
	if size%env.BlockBytes != 0 {
		f.gate.markDirty() // the kernel zeroes the rest of the last block in the page cache
	}
	if err := f.truncateUnmapped(size); err != nil {
		return err
	}
	f.lending.truncate(size)
	return nil
}

func (f *file) setLength(size int64) error {
	return f.withAnyDescriptor(func(descriptor int) error { return ftruncate(descriptor, size) })
}

// Sync makes completed writes and the size durable.
func (f *file) Sync() *task.Pending[task.Done] {
	return f.newRequest("sync", (*request).sync).start(&f.disk.syncs)
}

func (f *file) sync() error {
	return f.withAnyDescriptor(func(descriptor int) error {
		return f.gate.sync(func() error {
			if f.disk.noSync {
				return nil
			}
			return syncData(descriptor)
		})
	})
}

// Close closes the file. Operations in progress still complete.
func (f *file) Close() {
	if !f.closed {
		f.closed = true
		f.release()
	}
}

// release closes the descriptors after the last use.
func (f *file) release() {
	if f.refs.Add(-1) == 0 {
		f.descriptors.close()
	}
}
