package fault

import (
	"errors"
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
)

// diskFault is the active fault of a disk. One of delay, full and fails is set.
type diskFault struct {
	cause *BrokerFault
	delay time.Duration // per operation
	full  bool
	fails bool
}

// spaceUse is whether an operation needs free space.
type spaceUse uint8

const (
	needsNoSpace spaceUse = iota
	needsSpace            // fails on a full disk
)

var (
	errInjectedFull = fmt.Errorf("%w (injected fault)", env.ErrNoSpace)
	errInjectedIO   = fmt.Errorf("%w (injected fault)", env.ErrIO)
)

// disk wraps a disk to make it slow, full or failing. It never corrupts data: a failed operation
// has no effect.
type disk struct {
	env.Disk
	machine *Machine
	loop    *task.Loop
}

// Disk wraps the broker's disk for fault injection.
func (p *Process) Disk(well env.Disk, loop *task.Loop) env.Disk { return &disk{well, p.machine, loop} }

// withDiskFault starts an operation unless the active fault fails it. A slow disk starts the
// operation immediately and delays only its completion, because Close relies on operations having
// started.
func withDiskFault[T any](d *disk, e spaceUse, begin func() *task.Pending[T]) *task.Pending[T] {
	switch trouble := d.machine.disk.Load(); {
	case trouble == nil:
		return begin()
	case trouble.fails:
		trouble.cause.MarkApplied()
		return failLater[T](d, errInjectedIO)
	case trouble.full && e == needsSpace:
		trouble.cause.MarkApplied()
		return failLater[T](d, errInjectedFull)
	case trouble.delay > 0:
		trouble.cause.MarkApplied()
		late := task.NewPending[T](d.loop)
		begin().Then(func(value T, err error) {
			d.loop.At(d.loop.Now().Add(trouble.delay), func() { late.Complete(value, err) })
		})
		return late
	}
	return begin()
}

// failLater fails in a later step, like a real operation.
func failLater[T any](d *disk, err error) *task.Pending[T] {
	outcome := task.NewPending[T](d.loop)
	d.loop.At(d.loop.Now().Add(1), func() {
		var nothing T
		outcome.Complete(nothing, err)
	})
	return outcome
}

// Open opens a file. Creating one fails on a full disk.
func (d *disk) Open(path string, mode env.OpenMode) *task.Pending[env.File] {
	return withDiskFault(d, needsNoSpace, func() *task.Pending[env.File] {
		trouble := d.machine.disk.Load()
		isFull := trouble != nil && trouble.full && mode != env.OpenUnshared // that mode creates nothing
		if isFull {
			mode = env.OpenExisting
		}
		opened := task.NewPending[env.File](d.loop)
		d.Disk.Open(path, mode).Then(func(f env.File, err error) {
			switch {
			case isFull && errors.Is(err, env.ErrNotExist):
				trouble.cause.MarkApplied()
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

// List implements env.Disk.
func (d *disk) List(folder string) *task.Pending[[]string] {
	return withDiskFault(d, needsNoSpace, func() *task.Pending[[]string] { return d.Disk.List(folder) })
}

// MkdirAll implements env.Disk.
func (d *disk) MkdirAll(folder string) *task.Pending[task.Done] {
	return withDiskFault(d, needsSpace, func() *task.Pending[task.Done] { return d.Disk.MkdirAll(folder) })
}

// Rename implements env.Disk.
func (d *disk) Rename(from, to string) *task.Pending[task.Done] {
	return withDiskFault(d, needsNoSpace, func() *task.Pending[task.Done] { return d.Disk.Rename(from, to) })
}

// Link implements env.Disk.
func (d *disk) Link(from, to string) *task.Pending[task.Done] {
	return withDiskFault(d, needsNoSpace, func() *task.Pending[task.Done] { return d.Disk.Link(from, to) })
}

// Remove implements env.Disk.
func (d *disk) Remove(path string) *task.Pending[task.Done] {
	return withDiskFault(d, needsNoSpace, func() *task.Pending[task.Done] { return d.Disk.Remove(path) })
}

// SyncDir implements env.Disk.
func (d *disk) SyncDir(folder string) *task.Pending[task.Done] {
	return withDiskFault(d, needsNoSpace, func() *task.Pending[task.Done] { return d.Disk.SyncDir(folder) })
}

// SyncAll implements env.Disk.
func (d *disk) SyncAll() *task.Pending[task.Done] {
	return withDiskFault(d, needsNoSpace, d.Disk.SyncAll)
}

// file wraps a file of a disk.
type file struct {
	env.File
	disk *disk
	size int64 // including writes in progress
}

// grow records a write up to end, and returns whether it needs space.
func (f *file) grow(end int64) spaceUse {
	if end <= f.size {
		return needsNoSpace
	}
	if trouble := f.disk.machine.disk.Load(); trouble == nil || !trouble.full && !trouble.fails {
		f.size = end
	}
	return needsSpace
}

// Size implements env.File.
func (f *file) Size() *task.Pending[int64] { return withDiskFault(f.disk, needsNoSpace, f.File.Size) }

// Modified implements env.File.
func (f *file) Modified() *task.Pending[env.Timestamp] {
	return withDiskFault(f.disk, needsNoSpace, f.File.Modified)
}

// ReadAt implements env.File.
func (f *file) ReadAt(p []byte, offset int64) *task.Pending[int] {
	return withDiskFault(f.disk, needsNoSpace, func() *task.Pending[int] { return f.File.ReadAt(p, offset) })
}

// ReadCached implements env.File.
func (f *file) ReadCached(p []byte, offset int64) *task.Pending[int] {
	return withDiskFault(f.disk, needsNoSpace, func() *task.Pending[int] { return f.File.ReadCached(p, offset) })
}

// View implements env.File.
func (f *file) View(offset int64, size int, inspect env.ViewInspector) *task.Pending[env.View] {
	return withDiskFault(f.disk, needsNoSpace, func() *task.Pending[env.View] { return f.File.View(offset, size, inspect) })
}

// WriteAt implements env.File.
func (f *file) WriteAt(p []byte, offset int64) *task.Pending[task.Done] {
	return withDiskFault(f.disk, f.grow(offset+int64(len(p))), func() *task.Pending[task.Done] { return f.File.WriteAt(p, offset) })
}

// WriteParts implements env.File.
func (f *file) WriteParts(parts [][]byte, offset int64) *task.Pending[task.Done] {
	end := offset
	for _, p := range parts {
		end += int64(len(p))
	}
	return withDiskFault(f.disk, f.grow(end), func() *task.Pending[task.Done] { return f.File.WriteParts(parts, offset) })
}

// WriteCached implements env.File.
func (f *file) WriteCached(p []byte, offset int64) *task.Pending[task.Done] {
	return withDiskFault(f.disk, f.grow(offset+int64(len(p))), func() *task.Pending[task.Done] { return f.File.WriteCached(p, offset) })
}

// WriteSync implements env.File.
func (f *file) WriteSync(p []byte, offset int64) *task.Pending[task.Done] {
	return withDiskFault(f.disk, f.grow(offset+int64(len(p))), func() *task.Pending[task.Done] { return f.File.WriteSync(p, offset) })
}

// Truncate implements env.File.
func (f *file) Truncate(size int64) *task.Pending[task.Done] {
	e := f.grow(size)
	if size < f.size {
		f.size = size
	}
	return withDiskFault(f.disk, e, func() *task.Pending[task.Done] { return f.File.Truncate(size) })
}

// Sync implements env.File.
func (f *file) Sync() *task.Pending[task.Done] {
	return withDiskFault(f.disk, needsNoSpace, f.File.Sync)
}
