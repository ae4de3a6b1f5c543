package fault

import (
	"errors"
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

// diskFault is what is wrong with a disk: one of them.
type diskFault struct {
	cause *BrokerFault
	delay time.Duration // of each operation
	full  bool
	fails bool
}

// spaceUse is what an operation does to the disk.
type spaceUse uint8

const (
	needsNoSpace spaceUse = iota
	needsSpace            // which a full disk has not
)

var (
	errInjectedFull = fmt.Errorf("%w (on command)", env.ErrNoSpace)
	errInjectedIO   = fmt.Errorf("%w (on command)", env.ErrIO)
)

// disk is a disk that may be slow or full, or fail. It never changes a byte: what it refuses was not done at all.
type disk struct {
	env.Disk
	machine *Machine
	loop    *task.Loop
}

// Disk returns the disk as the broker is to see it.
func (p *Process) Disk(well env.Disk, loop *task.Loop) env.Disk { return &disk{well, p.machine, loop} }

// withDiskFault begins an operation, unless the disk refuses it. A slow disk does it at once and says so later: whoever closes a file may rely on what has
// begun.
func withDiskFault[T any](d *disk, e spaceUse, begin func() *task.Pending[T]) *task.Pending[T] {
	switch trouble := d.machine.disk.Load(); {
	case trouble == nil:
		return begin()
	case trouble.fails:
		trouble.cause.Took()
		return failLater[T](d, errInjectedIO)
	case trouble.full && e == needsSpace:
		trouble.cause.Took()
		return failLater[T](d, errInjectedFull)
	case trouble.delay > 0:
		trouble.cause.Took()
		late := task.NewPending[T](d.loop)
		begin().Then(func(value T, err error) {
			d.loop.At(d.loop.Now().Add(trouble.delay), func() { late.Complete(value, err) })
		})
		return late
	}
	return begin()
}

// failLater fails in a later step, as all operations do.
func failLater[T any](d *disk, err error) *task.Pending[T] {
	outcome := task.NewPending[T](d.loop)
	d.loop.At(d.loop.Now().Add(1), func() {
		var nothing T
		outcome.Complete(nothing, err)
	})
	return outcome
}

// Open opens a file. A full disk has no room for a new one.
func (d *disk) Open(path string, mode env.OpenMode) *task.Pending[env.File] {
	return withDiskFault(d, needsNoSpace, func() *task.Pending[env.File] {
		trouble := d.machine.disk.Load()
		isFull := trouble != nil && trouble.full
		if isFull {
			mode = env.OpenExisting
		}
		opened := task.NewPending[env.File](d.loop)
		d.Disk.Open(path, mode).Then(func(f env.File, err error) {
			switch {
			case isFull && errors.Is(err, env.ErrNotExist):
				trouble.cause.Took()
				opened.Complete(nil, errInjectedFull)
			case err != nil:
				opened.Complete(nil, err)
			default:
				f.Size().Then(func(size int64, err error) {
					if err != nil {
						f.Close()
						opened.Complete(nil, err)
						return
					}
					opened.Complete(&file{f, d, size}, nil)
				})
			}
		})
		return opened
	})
}

// List returns the names in a folder.
func (d *disk) List(folder string) *task.Pending[[]string] {
	return withDiskFault(d, needsNoSpace, func() *task.Pending[[]string] { return d.Disk.List(folder) })
}

// MakeFolder makes a folder.
func (d *disk) MakeFolder(folder string) *task.Pending[task.Done] {
	return withDiskFault(d, needsSpace, func() *task.Pending[task.Done] { return d.Disk.MakeFolder(folder) })
}

// Rename gives a file or folder another name.
func (d *disk) Rename(from, to string) *task.Pending[task.Done] {
	return withDiskFault(d, needsNoSpace, func() *task.Pending[task.Done] { return d.Disk.Rename(from, to) })
}

// Remove removes a file or an empty folder.
func (d *disk) Remove(path string) *task.Pending[task.Done] {
	return withDiskFault(d, needsNoSpace, func() *task.Pending[task.Done] { return d.Disk.Remove(path) })
}

// SyncDir makes names durable.
func (d *disk) SyncDir(folder string) *task.Pending[task.Done] {
	return withDiskFault(d, needsNoSpace, func() *task.Pending[task.Done] { return d.Disk.SyncDir(folder) })
}

// file is a file on such a disk.
type file struct {
	env.File
	disk *disk
	size int64 // with all that was begun
}

// grow says what a write up to there does to the disk.
func (f *file) grow(end int64) spaceUse {
	if end <= f.size {
		return needsNoSpace
	}
	if trouble := f.disk.machine.disk.Load(); trouble == nil || !trouble.full && !trouble.fails {
		f.size = end
	}
	return needsSpace
}

// Size returns the length.
func (f *file) Size() *task.Pending[int64] { return withDiskFault(f.disk, needsNoSpace, f.File.Size) }

// Modified returns when the file was last written.
func (f *file) Modified() *task.Pending[env.Timestamp] {
	return withDiskFault(f.disk, needsNoSpace, f.File.Modified)
}

// ReadAt reads.
func (f *file) ReadAt(p []byte, offset int64) *task.Pending[int] {
	return withDiskFault(f.disk, needsNoSpace, func() *task.Pending[int] { return f.File.ReadAt(p, offset) })
}

// ReadCached reads, from the system's cache too.
func (f *file) ReadCached(p []byte, offset int64) *task.Pending[int] {
	return withDiskFault(f.disk, needsNoSpace, func() *task.Pending[int] { return f.File.ReadCached(p, offset) })
}

// View brings a part into memory.
func (f *file) View(offset int64, size int, inspect env.ViewInspector) *task.Pending[env.View] {
	return withDiskFault(f.disk, needsNoSpace, func() *task.Pending[env.View] { return f.File.View(offset, size, inspect) })
}

// WriteAt writes.
func (f *file) WriteAt(p []byte, offset int64) *task.Pending[task.Done] {
	return withDiskFault(f.disk, f.grow(offset+int64(len(p))), func() *task.Pending[task.Done] { return f.File.WriteAt(p, offset) })
}

// WriteParts writes.
func (f *file) WriteParts(parts [][]byte, offset int64) *task.Pending[task.Done] {
	end := offset
	for _, p := range parts {
		end += int64(len(p))
	}
	return withDiskFault(f.disk, f.grow(end), func() *task.Pending[task.Done] { return f.File.WriteParts(parts, offset) })
}

// WriteCached writes.
func (f *file) WriteCached(p []byte, offset int64) *task.Pending[task.Done] {
	return withDiskFault(f.disk, f.grow(offset+int64(len(p))), func() *task.Pending[task.Done] { return f.File.WriteCached(p, offset) })
}

// WriteSync writes, and makes that durable.
func (f *file) WriteSync(p []byte, offset int64) *task.Pending[task.Done] {
	return withDiskFault(f.disk, f.grow(offset+int64(len(p))), func() *task.Pending[task.Done] { return f.File.WriteSync(p, offset) })
}

// Truncate sets the length.
func (f *file) Truncate(size int64) *task.Pending[task.Done] {
	e := f.grow(size)
	if size < f.size {
		f.size = size
	}
	return withDiskFault(f.disk, e, func() *task.Pending[task.Done] { return f.File.Truncate(size) })
}

// Sync makes all durable.
func (f *file) Sync() *task.Pending[task.Done] {
	return withDiskFault(f.disk, needsNoSpace, f.File.Sync)
}
