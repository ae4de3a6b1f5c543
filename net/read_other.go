//go:build !unix

package net

// socketRead does one read. Where a socket can't be asked whether there is something to read, a waiting connection holds a
// buffer.
type socketRead struct{}

func (t *socketRead) prepare() {}

// readInto reads into p.
func (t *socketRead) readInto(from *plainTransport, p []byte) (int, error) { return from.Read(p) }

// readPooled reads into a buffer from the pool, which the caller gives back.
func (t *socketRead) readPooled(from *plainTransport) (*readBuffer, int, error) {
	buffer := readBuffers.Get().(*readBuffer)
	n, err := from.Read(buffer[:])
	if n > 0 {
		err = nil
	}
	return buffer, n, err
}
