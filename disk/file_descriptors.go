package disk

import (
	"errors"
	"sync"
	"syscall"
)

// noDescriptor marks an I/O mode that has no open descriptor.
const noDescriptor = -1

// errNotDirect means that the file does not support direct I/O.
var errNotDirect = errors.New("direct I/O is not supported")

// descriptors holds an open file's descriptors, one per I/O mode. An idle file keeps only the one
// used last, so that a broker with many files needs few descriptors. The other is opened on demand,
// even if the file has been renamed. A descriptor that dirtied the page cache stays open until the
// next sync, because only that one is guaranteed to receive writeback errors.
type descriptors struct {
	mutex             sync.Mutex
	fds               [ioModes]int
	refs              [ioModes]int
	lastUsed          ioMode
	directUnsupported bool // direct I/O is unavailable
}

func newDescriptors(plain int, directUnsupported bool) *descriptors {
	return &descriptors{fds: [ioModes]int{plain, noDescriptor}, lastUsed: cached, directUnsupported: directUnsupported}
}

// acquire returns the descriptor for an I/O mode, opening it if needed. The caller must call
// release. It returns errNotDirect, or the system error if no descriptor is available.
func (d *descriptors) acquire(a ioMode, keepCached bool) (int, error) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if a == direct && d.directUnsupported {
		return noDescriptor, errNotDirect
	}
	if d.fds[a] == noDescriptor {
		number, err := reopen(d.fds[a.other()], a)
		if err != nil {
			if a == direct && err != syscall.EMFILE && err != syscall.ENFILE {
				d.directUnsupported = true
				err = errNotDirect
			}
			return noDescriptor, err
		}
		if a == cached {
			disableReadAhead(number)
		}
		d.fds[a] = number
	}
	d.lastUsed = a
	d.refs[a]++
	d.closeIfIdle(a.other(), keepCached)
	return d.fds[a], nil
}

// tryAcquireDirect acquires the direct descriptor only if that needs no system call.
func (d *descriptors) tryAcquireDirect() (int, bool) {
	if !d.mutex.TryLock() {
		return noDescriptor, false // another goroutine may be opening the other descriptor
	}
	defer d.mutex.Unlock()
	if d.directUnsupported || d.fds[direct] == noDescriptor || d.lastUsed != direct {
		return noDescriptor, false
	}
	d.refs[direct]++
	return d.fds[direct], true
}

// acquireAny returns either of the file's descriptors and its I/O mode, for calls that work on
// both. The caller must call release.
func (d *descriptors) acquireAny() (int, ioMode) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	a := d.lastUsed
	if d.fds[cached] != noDescriptor {
		a = cached // if it was kept open, it was kept for this call
	}
	d.refs[a]++
	return d.fds[a], a
}

// release ends a use of a descriptor. keep means that the page cache has unsynced writes.
func (d *descriptors) release(a ioMode, keepCached bool) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.refs[a]--
	d.closeIfIdle(cached, keepCached)
	d.closeIfIdle(direct, false)
}

// closeIfIdle closes a descriptor that is unused and was not the last one used.
func (d *descriptors) closeIfIdle(a ioMode, keepCached bool) {
	if a == d.lastUsed || d.refs[a] > 0 || d.fds[a] == noDescriptor || a == cached && keepCached {
		return
	}
	closeDescriptor(d.fds[a])
	d.fds[a] = noDescriptor
}

// disableDirect permanently disables direct I/O for the file.
func (d *descriptors) disableDirect() {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.directUnsupported = true
}

func (d *descriptors) close() {
	for _, number := range d.fds {
		if number != noDescriptor {
			closeDescriptor(number)
		}
	}
}
