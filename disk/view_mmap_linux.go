package disk

import (
	"fmt"
	"os"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"

	"barnabas/core/env"
)

// maxMappings limits the number of mapped file ranges. Linux allows a process 65,530 mappings in
// total.
const maxMappings = 1000

// mappings tracks the memory-mapped file ranges.
//
// A file is truncated only while none of it is mapped, because pages beyond the new end would
// vanish while being sent. Data being sent must not change either. So before a file is truncated or
// written, its mappings that are still referenced are replaced with copies at the same address.
type mappings struct {
	unsupported bool // this kernel cannot populate a mapping safely in one call

	mutex       sync.Mutex
	regions     map[inode]map[*region]bool
	count       int
	regionCount atomic.Int32 // number of mapped regions
	truncating  map[inode]int
}

func (m *mappings) init() {
	m.regions, m.truncating = make(map[inode]map[*region]bool), make(map[inode]int)
	// in older kernels, MADV_POPULATE_READ is missing or may retry a bad sector forever
	m.unsupported = !kernelAtLeast(6, 9)
}

func kernelAtLeast(major, minor int) bool {
	var name unix.Utsname
	if unix.Uname(&name) != nil {
		return false
	}
	var a, b int
	if n, _ := fmt.Sscanf(unix.ByteSliceToString(name.Release[:]), "%d.%d", &a, &b); n != 2 {
		return false
	}
	return a > major || a == major && b >= minor
}

// mapRange maps a range. It returns nil if the range must be read instead: it cannot be mapped, or
// there is an error that a read will report properly.
func (f *file) mapRange(p fileRange, inspect env.ViewInspector) *region {
	m := &f.disk.mappings
	if m.unsupported || f.gate.isDirty() || p.offset+int64(p.size) > p.fileSize {
		return nil
	}
	r := &region{disk: f.disk, fileRange: p, mapped: true}
	r.refs.Store(1)
	if f.withAnyDescriptor(func(descriptor int) error { return m.mapAndPopulate(r, descriptor) }) != nil {
		return nil
	}
	var err error
	if recoverFault(func() { r.inspected, err = inspect(r.bytes) }) != nil || err != nil {
		r.unref()
		return nil
	}
	return r
}

// mapAndPopulate maps the range and populates it in a system call, which, unlike a page fault, does
// not block the Go scheduler.
func (m *mappings) mapAndPopulate(r *region, descriptor int) error {
	skip := r.offset % int64(os.Getpagesize())
	if err := m.mmap(r, descriptor, r.offset-skip, int(skip)+r.size); err != nil {
		return err
	}
	r.bytes = r.pages[skip:]
	if err := retryOnEINTR(func() error { return unix.Madvise(r.pages, unix.MADV_POPULATE_READ) }); err != nil {
		r.unref()
		return err
	}
	return nil
}

// mmap maps the range, unless its file is being truncated.
func (m *mappings) mmap(r *region, descriptor int, offset int64, size int) error {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if m.count == maxMappings || m.truncating[r.inode] > 0 {
		return unix.EBUSY
	}
	p, err := unix.MmapPtr(descriptor, offset, nil, uintptr(size), unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		return err
	}
	r.pages = unsafe.Slice((*byte)(p), size)
	if m.regions[r.inode] == nil {
		m.regions[r.inode] = make(map[*region]bool)
	}
	m.regions[r.inode][r] = true
	m.regionCount.Add(1)
	m.count++
	return nil
}

// unmap unmaps an unreferenced region.
func (m *mappings) unmap(r *region) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	_ = unix.MunmapPtr(unsafe.Pointer(&r.pages[0]), uintptr(len(r.pages)))
	m.count--
	m.untrackLocked(r)
}

// truncate calls cut once no part of the file is mapped, and blocks new mappings meanwhile.
func (m *mappings) truncate(of inode, truncate func() error) error {
	m.mutex.Lock()
	m.truncating[of]++
	m.mutex.Unlock()
	err := m.detachAll(of)
	if err == nil {
		err = truncate()
	}
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if m.truncating[of]--; m.truncating[of] == 0 {
		delete(m.truncating, of)
	}
	return err
}

// isMapped reports whether any part of the file is mapped.
func (m *mappings) isMapped(of inode) bool {
	if m.regionCount.Load() == 0 {
		return false
	}
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return len(m.regions[of]) > 0
}

// detachAll replaces the file's referenced mappings with copies, because the file is about to
// change.
func (m *mappings) detachAll(of inode) (failed error) {
	if m.regionCount.Load() == 0 {
		return nil
	}
	m.mutex.Lock()
	var held []*region
	for r := range m.regions[of] {
		if r.tryRef() {
			held = append(held, r)
		}
	}
	m.mutex.Unlock()
	for _, r := range held {
		if err := r.replaceWithCopy(); err != nil {
			failed = fmt.Errorf("cannot copy a mapped range that is still being sent: %w", err)
		} else {
			m.untrack(r)
		}
		r.unref()
	}
	return failed
}

// untrack records that a region no longer depends on its file.
func (m *mappings) untrack(r *region) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.untrackLocked(r)
}

func (m *mappings) untrackLocked(r *region) {
	if !m.regions[r.inode][r] {
		return
	}
	m.regionCount.Add(-1)
	delete(m.regions[r.inode], r)
	if len(m.regions[r.inode]) == 0 {
		delete(m.regions, r.inode)
	}
}

// replaceWithCopy atomically replaces a mapping with a private copy at the same address. Concurrent
// readers, including the kernel, are unaffected.
func (r *region) replaceWithCopy() error {
	size := uintptr(len(r.pages))
	memory, err := unix.MmapPtr(-1, 0, nil, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return err
	}
	copied := unsafe.Slice((*byte)(memory), len(r.pages))
	if err := recoverFault(func() { copy(copied, r.pages) }); err != nil {
		// The data is unreadable. Unmap it, so that a sender gets an error, just as it would from
		// the device.
		return unix.MunmapPtr(memory, size)
	}
	_, err = unix.MremapPtr(memory, size, unsafe.Pointer(&r.pages[0]), size, unix.MREMAP_MAYMOVE|unix.MREMAP_FIXED)
	return err
}

// recoverFault runs a function that touches a mapping. It turns a memory fault, which would
// otherwise crash the process, into an error.
func recoverFault(touch func()) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		switch cause := recover().(type) {
		case nil:
		case interface{ Addr() uintptr }:
			err = fmt.Errorf("memory fault at %#x: %w", cause.Addr(), unix.EIO)
		default:
			panic(cause)
		}
	}()
	touch()
	return nil
}

// truncateUnmapped sets the file's size once no part of it is mapped.
func (f *file) truncateUnmapped(size int64) error {
	return f.disk.mappings.truncate(f.inode, func() error { return f.setLength(size) })
}
