package disk

import (
	"errors"
	"sync"

	"golang.org/x/sys/unix"
)

// noDescriptor is the descriptor of an access that is not in use.
const noDescriptor = -1

// errNotDirect says that a file takes no direct access.
var errNotDirect = errors.New("no direct access here")

// descriptors are those of one open file, one for each access. At rest only the one used last is open, so that a broker
// with many files gets by with few descriptors; the other is opened when it is needed, whatever the file's name is by
// then. One that the page cache was changed through stays open until that is synced: it is the one the kernel is sure to
// tell when writing back fails.
type descriptors struct {
	mutex             sync.Mutex
	fds               [ioModes]int
	refs              [ioModes]int
	lastUsed          ioMode
	directUnsupported bool // there is no direct access
}

func newDescriptors(plain int, directUnsupported bool) *descriptors {
	return &descriptors{fds: [ioModes]int{plain, noDescriptor}, lastUsed: cached, directUnsupported: directUnsupported}
}

// acquire returns the descriptor for an access, opened if need be; give ends the use.
// Errors: errNotDirect, and the system's for want of descriptors.
func (d *descriptors) acquire(a ioMode, keepCached bool) (int, error) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	if a == direct && d.directUnsupported {
		return noDescriptor, errNotDirect
	}
	if d.fds[a] == noDescriptor {
		number, err := reopen(d.fds[a.other()], a)
		if err != nil {
			if a == direct && err != unix.EMFILE && err != unix.ENFILE {
				d.directUnsupported = true
				err = errNotDirect
			}
			return noDescriptor, err
		}
		d.fds[a] = number
	}
	d.lastUsed = a
	d.refs[a]++
	d.closeIfIdle(a.other(), keepCached)
	return d.fds[a], nil
}

// tryAcquireDirect is take for direct access if that takes no call of the system.
func (d *descriptors) tryAcquireDirect() (int, bool) {
	if !d.mutex.TryLock() {
		return noDescriptor, false // somebody opens the other one, perhaps
	}
	defer d.mutex.Unlock()
	if d.directUnsupported || d.fds[direct] == noDescriptor || d.lastUsed != direct {
		return noDescriptor, false
	}
	d.refs[direct]++
	return d.fds[direct], true
}

// acquireAny is take for calls that any descriptor does for.
func (d *descriptors) acquireAny() (int, ioMode) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	a := d.lastUsed
	if d.fds[cached] != noDescriptor {
		a = cached // if it is kept, this is what for
	}
	d.refs[a]++
	return d.fds[a], a
}

// release ends a use. keep says whether the page cache holds what is not synced.
func (d *descriptors) release(a ioMode, keepCached bool) {
	d.mutex.Lock()
	defer d.mutex.Unlock()
	d.refs[a]--
	d.closeIfIdle(cached, keepCached)
	d.closeIfIdle(direct, false)
}

// closeIfIdle closes the descriptor of an access that nobody uses and that was not used last.
func (d *descriptors) closeIfIdle(a ioMode, keepCached bool) {
	if a == d.lastUsed || d.refs[a] > 0 || d.fds[a] == noDescriptor || a == cached && keepCached {
		return
	}
	closeDescriptor(d.fds[a])
	d.fds[a] = noDescriptor
}

// disableDirect has the file do without direct access from now on.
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
