//go:build unix

package net

import "syscall"

// directWrite is one non-blocking write after a step.
type directWrite struct {
	parts     [][]byte
	total     int
	n         int
	err       error
	try       func(fd uintptr) bool
	coalesced []byte // buffer for many small parts
	iovecs
}

func (a *directWrite) prepare() { a.try = a.once }

// write writes as much of out as the socket accepts without blocking, and returns the byte count.
func (a *directWrite) write(raw syscall.RawConn, out []outgoing) (int, error) {
	for _, o := range out {
		for _, p := range o.parts {
			if len(p) > 0 {
				a.parts = append(a.parts, p)
				a.total += len(p)
			}
		}
	}
	err := raw.Write(a.try)
	if err == nil {
		err = a.err
	}
	n := a.n
	clear(a.parts)
	a.parts, a.total, a.n, a.err = a.parts[:0], 0, 0, nil
	return n, err
}

// once always reports that it is finished, because a flush must not wait for a socket.
func (a *directWrite) once(fd uintptr) bool {
	if a.total == 0 {
		return true
	}
	for {
		n, err := a.send(int(fd))
		switch err {
		case nil:
			a.n = n
			return true
		case syscall.EINTR:
		case syscall.EAGAIN:
			return true
		default:
			a.err = err
			return true
		}
	}
}

// coalesceBytes is the size up to which copying parts together is cheaper than writev.
const coalesceBytes = 16 << 10

func (a *directWrite) send(fd int) (int, error) {
	switch {
	case len(a.parts) == 1:
		return syscall.Write(fd, a.parts[0])
	case a.total > coalesceBytes && len(a.parts) <= maxIovecs:
		return a.iovecs.write(fd, a.parts)
	default:
		if err := a.coalesce(); err != nil {
			return 0, err
		}
		return syscall.Write(fd, a.coalesced)
	}
}

// coalesce copies the parts into one buffer.
func (a *directWrite) coalesce() error {
	a.coalesced = a.coalesced[:0]
	return recoverMemoryFault(func() {
		for _, p := range a.parts {
			a.coalesced = append(a.coalesced, p...)
		}
	})
}
