package disk

import (
	"fmt"
	"hash/maphash"
	"os"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"

	"barnabas/core/env"
)

// mappingsMost is how many parts of files are mapped at once. Linux allows a process 65,530 mappings of all kinds.
const mappingsMost = 1000

// mappings are the mapped parts of files.
//
// A file is shortened only when none of it is mapped: the pages beyond its end would be gone from under whoever sends them. Nor may
// what is being sent change. So before a file is shortened or written to, parts that are still held become copies, at the same address.
type mappings struct {
	never bool // this kernel can't read a mapping in one safe call

	mutex      sync.Mutex
	regions    map[inode]map[*region]bool
	count      int
	shown      atomic.Int32 // how many regions there are
	shortening map[inode]int

	seed maphash.Seed
	seen [1 << 13]atomic.Uint64 // hashes of the parts asked for lately
}

func (m *mappings) prepare() {
	m.regions, m.shortening, m.seed = make(map[inode]map[*region]bool), make(map[inode]int), maphash.MakeSeed()
	m.never = !kernelIsFrom(6, 9) // before, MADV_POPULATE_READ is missing, or may try a bad sector for ever
}

func kernelIsFrom(major, minor int) bool {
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

// again says whether the part was asked for lately, and remembers it.
func (m *mappings) again(p part) bool {
	sum := maphash.Comparable(m.seed, p) | 1
	return m.seen[sum>>51].Swap(sum) == sum
}

// viewAgain maps a part that was asked for before. It returns nil where it must be read: it is new, it can't be mapped, or something
// is wrong with it, and reading tells what.
func (f *file) viewAgain(p part, inspect env.Look) *region {
	m := &f.disk.mappings
	if m.never || f.gate.isDirty() || !m.again(p) || p.offset+int64(p.size) > p.length {
		return nil
	}
	r := &region{disk: f.disk, part: p, mapped: true}
	r.holds.Store(1)
	if f.anyhow(func(descriptor int) error { return m.bring(r, descriptor) }) != nil {
		return nil
	}
	var err error
	if untroubled(func() { r.found, err = inspect(r.bytes) }) != nil || err != nil {
		r.drop()
		return nil
	}
	return r
}

// bring maps the part and reads it, which leaves Go's scheduler free.
func (m *mappings) bring(r *region, descriptor int) error {
	skip := r.offset % int64(os.Getpagesize())
	if err := m.enter(r, descriptor, r.offset-skip, int(skip)+r.size); err != nil {
		return err
	}
	r.bytes = r.pages[skip:]
	if err := uninterrupted(func() error { return unix.Madvise(r.pages, unix.MADV_POPULATE_READ) }); err != nil {
		r.drop()
		return err
	}
	return nil
}

// enter maps the part, unless its file is being shortened.
func (m *mappings) enter(r *region, descriptor int, offset int64, size int) error {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if m.count == mappingsMost || m.shortening[r.inode] > 0 {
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
	m.shown.Add(1)
	m.count++
	return nil
}

// unmap gives a mapping back that nobody holds.
func (m *mappings) unmap(r *region) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	_ = unix.MunmapPtr(unsafe.Pointer(&r.pages[0]), uintptr(len(r.pages)))
	m.count--
	m.remove(r)
}

// shorten calls cut when nothing of the file is mapped, and lets nothing be mapped meanwhile.
func (m *mappings) shorten(of inode, cut func() error) error {
	m.mutex.Lock()
	m.shortening[of]++
	m.mutex.Unlock()
	err := m.leave(of)
	if err == nil {
		err = cut()
	}
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if m.shortening[of]--; m.shortening[of] == 0 {
		delete(m.shortening, of)
	}
	return err
}

// shows says whether something of the file is mapped.
func (m *mappings) shows(of inode) bool {
	if m.shown.Load() == 0 {
		return false
	}
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return len(m.regions[of]) > 0
}

// leave has what is mapped of the file, and held, be copies from here on: the file is about to change.
func (m *mappings) leave(of inode) (failed error) {
	if m.shown.Load() == 0 {
		return nil
	}
	m.mutex.Lock()
	var held []*region
	for r := range m.regions[of] {
		if r.hold() {
			held = append(held, r)
		}
	}
	m.mutex.Unlock()
	for _, r := range held {
		if err := r.settle(); err != nil {
			failed = fmt.Errorf("a part that is still being sent could not be copied: %w", err)
		} else {
			m.forget(r)
		}
		r.drop()
	}
	return failed
}

// forget notes that a region has nothing to do with its file any more.
func (m *mappings) forget(r *region) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.remove(r)
}

func (m *mappings) remove(r *region) {
	if !m.regions[r.inode][r] {
		return
	}
	m.shown.Add(-1)
	delete(m.regions[r.inode], r)
	if len(m.regions[r.inode]) == 0 {
		delete(m.regions, r.inode)
	}
}

// settle puts a copy in the place of a mapping. Whoever reads there, or has the system read, notices nothing.
func (r *region) settle() error {
	size := uintptr(len(r.pages))
	memory, err := unix.MmapPtr(-1, 0, nil, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE)
	if err != nil {
		return err
	}
	copied := unsafe.Slice((*byte)(memory), len(r.pages))
	if err := untroubled(func() { copy(copied, r.pages) }); err != nil {
		// The device can't give it any more. Whoever sends it gets an error, with the file's end as with the device.
		return unix.MunmapPtr(memory, size)
	}
	_, err = unix.MremapPtr(memory, size, unsafe.Pointer(&r.pages[0]), size, unix.MREMAP_MAYMOVE|unix.MREMAP_FIXED)
	return err
}

// untroubled calls what touches a mapping. Errors: the memory behind it could not be read, which would else end the process.
func untroubled(touch func()) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		switch cause := recover().(type) {
		case nil:
		case interface{ Addr() uintptr }:
			err = fmt.Errorf("no memory at %#x: %w", cause.Addr(), unix.EIO)
		default:
			panic(cause)
		}
	}()
	touch()
	return nil
}

// truncateAlone sets the file's length when nothing of it is mapped.
func (f *file) truncateAlone(size int64) error {
	return f.disk.mappings.shorten(f.inode, func() error { return f.setLength(size) })
}
