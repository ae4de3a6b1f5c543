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
	n      int
	err    error
	try    func(fd uintptr) bool
}

func (t *socketRead) prepare() { t.try = t.once }

// readInto reads into p.
func (t *socketRead) readInto(from *plainTransport, p []byte) (int, error) {
	t.gap = p
	err := t.run(from)
	t.gap = nil
	return t.n, err
}

// readPooled reads into a pooled buffer, which the caller returns.
func (t *socketRead) readPooled(from *plainTransport) (*readBuffer, int, error) {
	err := t.run(from)
	buffer := t.buffer
	t.buffer = nil
	return buffer, t.n, err
}

func (t *socketRead) run(from *plainTransport) error {
	t.n, t.err = 0, nil
	if err := from.raw.Read(t.try); err != nil {
		return err
	}
	if t.err == nil && t.n == 0 {
		return io.EOF
	}
	return t.err
}

// once attempts a read and reports whether it is finished. If not, the runtime calls it again when
// the socket is readable.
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
			t.n = n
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
