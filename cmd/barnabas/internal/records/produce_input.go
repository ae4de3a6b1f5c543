package main

import (
	"errors"
	"io"
	"os"
)

// errStopped says that the operator asked for the end before there was one.
var errStopped = errors.New("interrupted")

// stoppable is a reader that ends with errStopped when the operator asks for the end, also while nothing comes: a terminal or
// a pipe may be silent for ever. What was read before is given out.
type stoppable struct {
	from    io.Reader
	stopped <-chan struct{}
}

// Read leaves a read behind that still waits when it is stopped: p must not be used after that.
func (r *stoppable) Read(p []byte) (n int, err error) {
	select {
	case <-r.stopped:
		return 0, errStopped
	default:
	}
	done := make(chan struct{})
	var got int
	var failed error
	go func() {
		got, failed = r.from.Read(p)
		close(done)
	}()
	select {
	case <-done:
	case <-r.stopped:
		select {
		case <-done: // both at once
		default:
			return 0, errStopped
		}
	}
	return got, failed
}

// isWhole says whether the input has an end of its own, so that stopping before it leaves something out. What comes through a
// pipe or from a terminal may go on for ever, and is stopped when its reader has enough.
func isWhole(input any) bool {
	file, ok := input.(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode().IsRegular()
}
