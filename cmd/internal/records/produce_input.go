package records

import (
	"errors"
	"io"
	"os"
)

// ErrInterrupted means that the user interrupted the command before it finished.
var ErrInterrupted = errors.New("interrupted")

// interruptibleReader returns ErrInterrupted once stopped is closed, even during a read: a terminal
// or a pipe can block forever. Data that has already been read is still returned.
type interruptibleReader struct {
	source  io.Reader
	stopped <-chan struct{}
}

// Read abandons a blocked read when it is interrupted, so p must not be reused afterwards.
func (r *interruptibleReader) Read(p []byte) (n int, err error) {
	select {
	case <-r.stopped:
		return 0, ErrInterrupted
	default:
	}
	done := make(chan struct{})
	var got int
	var failed error
	go func() {
		got, failed = r.source.Read(p)
		close(done)
	}()
	select {
	case <-done:
	case <-r.stopped:
		select {
		case <-done: // the read completed at the same time
		default:
			return 0, ErrInterrupted
		}
	}
	return got, failed
}

// isRegularFile reports whether the input is finite, so that an interrupt leaves records unsent. A
// pipe or terminal may never end, and an interrupt is the normal way to stop reading it.
func isRegularFile(input any) bool {
	file, ok := input.(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode().IsRegular()
}
