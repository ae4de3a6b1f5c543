package records

import (
	"errors"
	"io"
	"os"
)

// ErrInterrupted says that the operator asked for the end before there was one.
var ErrInterrupted = errors.New("interrupted")

// interruptibleReader is a reader that ends with ErrInterrupted when the operator asks for the end, also while nothing comes: a terminal or
// a pipe may be silent for ever. What was read before is given out.
type interruptibleReader struct {
	source  io.Reader
	stopped <-chan struct{}
}

// Read leaves a read behind that still waits when it is stopped: p must not be used after that.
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
		case <-done: // both at once
		default:
			return 0, ErrInterrupted
		}
	}
	return got, failed
}

// isRegularFile says whether the input has an end of its own, so that stopping before it leaves something out. What comes through a
// pipe or from a terminal may go on for ever, and is stopped when its reader has enough.
func isRegularFile(input any) bool {
	file, ok := input.(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode().IsRegular()
}
