//go:build !unix

package net

// socketRead performs one read. Without readiness polling, an idle connection holds a buffer.
type socketRead struct{}

func (t *socketRead) prepare() {}

// readInto reads into p.
func (t *socketRead) readInto(from socket, p []byte) (int, error) {
	return from.(*goSocket).tcp.Read(p)
}

// readPooled reads into a pooled buffer, which the caller returns.
func (t *socketRead) readPooled(from socket) (*readBuffer, int, error) {
	buffer := readBuffers.Get().(*readBuffer)
	n, err := t.readInto(from, buffer[:])
	if n > 0 {
		err = nil
	}
	return buffer, n, err
}
