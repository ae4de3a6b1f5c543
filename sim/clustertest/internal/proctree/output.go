package proctree

import (
	"cmp"
	"errors"
	"io"
	"os"
	"os/exec"
	"reflect"
	"sync"
	"time"
)

// Output copies what a tree writes to the Stdout and Stderr of its command. Package exec would tie
// the copying to the first process, and break the pipes of a child that is still shutting down.
type Output struct {
	readEnds, writeEnds []*os.File
	copiers             sync.WaitGroup
	errs                [2]error // of the writers
}

// CopyOutput replaces each writer of the command that is not a file with a pipe.
func CopyOutput(cmd *exec.Cmd) (*Output, error) {
	o := &Output{}
	isShared := cmd.Stdout != nil && reflect.ValueOf(cmd.Stdout).Comparable() && cmd.Stdout == cmd.Stderr
	for at, stream := range []*io.Writer{&cmd.Stdout, &cmd.Stderr} {
		writer := *stream
		if _, isFile := writer.(*os.File); isFile || writer == nil {
			continue
		}
		readEnd, writeEnd, err := os.Pipe()
		if err != nil {
			return nil, cmp.Or(err, o.Close(0))
		}
		o.readEnds, o.writeEnds, *stream = append(o.readEnds, readEnd), append(o.writeEnds, writeEnd), writeEnd
		if isShared { // one pipe keeps the order of the writes
			cmd.Stderr = writeEnd
		}
		o.copiers.Go(func() {
			defer readEnd.Close()
			if _, err := io.Copy(writer, readEnd); !errors.Is(err, os.ErrClosed) {
				o.errs[at] = err
			}
		})
	}
	return o, nil
}

// Close copies the remaining output, for at most the delay if a process holds a pipe open. It returns
// the first error of a writer.
func (o *Output) Close(delay time.Duration) error {
	closeAll(o.writeEnds)
	timer := time.AfterFunc(delay, func() { closeAll(o.readEnds) })
	defer timer.Stop()
	o.copiers.Wait()
	return cmp.Or(o.errs[:]...)
}

func closeAll(files []*os.File) {
	for _, file := range files {
		_ = file.Close()
	}
}
