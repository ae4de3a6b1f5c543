//go:build !unix

package net

// socketRead performs one read. Without readiness polling, an idle connection holds a buffer.
type socketRead struct{}

func (t *socketRead) prepare() {}

// readInto reads into p.
func (t *socketRead) readInto(from *plainTransport, p []byte) (int, error) { return from.Read(p) }

// readPooled reads into a pooled buffer, which the caller returns.
func (t *socketRead) readPooled(from *plainTransport) (*readBuffer, int, error) {
	buffer := readBuffers.Get().(*readBuffer)
	n, err := from.Read(buffer[:])
	if n > 0 {
		err = nil
	}
	return buffer, n, err
}
