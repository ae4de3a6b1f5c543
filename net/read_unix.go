//go:build unix

package net

import (
	"io"
	"syscall"
)

// socketRead performs one read. It takes a pooled buffer only when data is available, so an idle
// connection holds none.
type socketRead struct {
	gap    []byte // the destination, or nil for a pooled buffer
	buffer *readBuffer
	room   int // the size of the destination
	n      int
	err    error
	try    func(fd uintptr) bool
}

func (t *socketRead) prepare() { t.try = t.once }

// readInto reads into p.
func (t *socketRead) readInto(from socket, p []byte) (int, error) {
	t.gap = p
	err := t.run(from)
	t.gap = nil
	return t.n, err
}

// readPooled reads into a pooled buffer, which the caller returns.
func (t *socketRead) readPooled(from socket) (*readBuffer, int, error) {
	err := t.run(from)
	buffer := t.buffer
	t.buffer = nil
	return buffer, t.n, err
}

func (t *socketRead) run(from socket) error {
	t.n, t.room, t.err = 0, 0, nil
	if err := from.Read(t.try); err != nil {
		return err
	}
	if t.err == nil && t.n == 0 {
		return io.EOF
	}
	if t.n < t.room {
		from.MarkDrained()
	}
	return t.err
}

// once attempts a read and reports whether it is finished. If not, it is called again when the
// socket is readable.
func (t *socketRead) once(fd uintptr) bool {
	p := t.gap
	if p == nil {
		t.buffer = readBuffers.Get().(*readBuffer)
		p = t.buffer[:]
	}
	for {
		n, err := syscall.Read(int(fd), p)
		switch err {
		case nil:
			t.n, t.room = n, len(p)
			return true
		case syscall.EINTR:
		case syscall.EAGAIN:
			if t.buffer != nil {
				readBuffers.Put(t.buffer)
				t.buffer = nil
			}
			return false
		default:
			t.err = err
			return true
		}
	}
}
