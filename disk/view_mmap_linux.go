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
// Data that is being sent must neither vanish nor change. So before a file is truncated or written,
// its affected mappings that are still referenced are replaced with copies at the same address.
type mappings struct {
	unsupported bool // this kernel cannot populate a mapping safely in one call

	mutex       sync.Mutex
	regions     map[inode]map[*region]bool
	lendable    []*region // by address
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
	if m.unsupported || p.offset+int64(p.size) > p.fileSize {
		return nil
	}
	r := &region{disk: f.disk, fileRange: p, mapped: true}
	r.refs.Store(1)
	f.offerLoan(r)
	err := f.withAnyDescriptor(func(descriptor int) (err error) {
		f.deviceReads.Add(measureDeviceReads(r.size, func() { err = m.mapAndPopulate(r, descriptor) }))
		return err
	})
	if err != nil {
		return nil
	}
	if recoverFault(func() { err = r.inspect(inspect) }) != nil || err != nil {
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
	_ = unix.Madvise(r.window, unix.MADV_RANDOM) // see read_ahead_linux.go
	// Missing pages cost far less if they are read in large folios.
	usesHugePages := r.disk.buffers.usesHugePages(r.size) && unix.Madvise(r.window, unix.MADV_HUGEPAGE) == nil
	if !usesHugePages && !isCached(descriptor, r.offset, r.size) {
		requestPages(descriptor, r.offset, r.size)
	}
	if err := retryOnEINTR(func() error { return unix.Madvise(r.pages, unix.MADV_POPULATE_READ) }); err != nil {
		r.unref()
		return err
	}
	return nil
}

// mmap maps the range, unless its file is being truncated. A large range is mapped with the whole
// huge pages around it, because each then needs one page table entry instead of 512.
func (m *mappings) mmap(r *region, descriptor int, offset int64, size int) error {
	start, end := offset, offset+int64(size)
	if r.disk.buffers.usesHugePages(r.size) {
		start, end = start&^(hugePageBytes-1), (end+hugePageBytes-1)&^(hugePageBytes-1)
	}
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if m.count == maxMappings || m.truncating[r.inode] > 0 {
		return unix.EBUSY
	}
	p, err := unix.MmapPtr(descriptor, start, nil, uintptr(end-start), unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		return err
	}
	r.window = unsafe.Slice((*byte)(p), end-start)
	r.pages = r.window[offset-start:][:size:size]
	if m.regions[r.inode] == nil {
		m.regions[r.inode] = make(map[*region]bool)
	}
	m.regions[r.inode][r] = true
	m.addLendable(r)
	m.regionCount.Add(1)
	m.count++
	return nil
}

// unmap unmaps an unreferenced region. It is untracked first, because its address may be reused at
// once.
func (m *mappings) unmap(r *region) {
	m.mutex.Lock()
	m.count--
	m.untrackLocked(r)
	m.mutex.Unlock()
	_ = unix.MunmapPtr(unsafe.Pointer(&r.window[0]), uintptr(len(r.window)))
}

// truncate calls truncate once nothing is mapped from size on, and blocks new mappings meanwhile.
func (m *mappings) truncate(of inode, size int64, truncate func() error) error {
	m.mutex.Lock()
	m.truncating[of]++
	m.mutex.Unlock()
	err := m.detachFrom(of, size)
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

// isAffectedFrom reports whether a change of the file from the offset on may alter or evict pages of
// the region. A direct write evicts whole folios, which would be read again without verification.
func (r *region) isAffectedFrom(offset int64) bool {
	return r.offset+int64(r.size) > offset&^(hugePageBytes-1)
}

// isMappedFrom reports whether a write at the offset must call detachFrom.
func (m *mappings) isMappedFrom(of inode, offset int64) bool {
	if m.regionCount.Load() == 0 {
		return false
	}
	m.mutex.Lock()
	defer m.mutex.Unlock()
	for r := range m.regions[of] {
		if r.isAffectedFrom(offset) {
			return true
		}
	}
	return false
}

// detachFrom replaces referenced mappings with copies, because the file is about to change from the
// offset on.
func (m *mappings) detachFrom(of inode, offset int64) (failed error) {
	if m.regionCount.Load() == 0 {
		return nil
	}
	m.mutex.Lock()
	var held []*region
	for r := range m.regions[of] {
		if r.isAffectedFrom(offset) && r.tryRef() {
			held = append(held, r)
		}
	}
	m.mutex.Unlock()
	for _, r := range held {
		r.loan.revoke()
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
	m.removeLendable(r)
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

// truncateUnmapped sets the file's size once the part that it removes is not mapped.
func (f *file) truncateUnmapped(size int64) error {
	return f.disk.mappings.truncate(f.inode, size, func() error { return f.setLength(size) })
}
