package start

import (
	"bytes"
	"io"
	"sync"
	"time"
)

const (
	// logQueueBytes bounds the lines that wait for the log's reader.
	logQueueBytes = 4 << 20
	// logWriteBytes bounds a write of several lines. Linux does not interleave pipe writes of this
	// size with those of other processes.
	logWriteBytes = 4 << 10

	// How long a stalled reader can delay the signals of readiness, and the exit.
	readyFlushTimeout = time.Second
	exitFlushTimeout  = 5 * time.Second
)

// logQueue is a writer that never waits for its destination, so that a stalled reader of stderr
// cannot stop an event loop. Each write is one line. A full queue drops its oldest lines, because the
// newest ones explain an exit.
type logQueue struct {
	out       io.Writer
	reportGap func(lines int64) // writes to out in place of dropped lines

	mu       sync.Mutex
	lines    [][]byte
	bytes    int
	dropped  int64
	reported int64         // the part of dropped that reportGap has received
	drained  chan struct{} // closed when the goroutine that writes to out ends; nil if none runs
}

// Write implements io.Writer.
func (q *logQueue) Write(line []byte) (int, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.lines) > 0 && q.bytes+len(line) > logQueueBytes {
		q.pop()
		q.dropped++
	}
	q.lines = append(q.lines, bytes.Clone(line))
	q.bytes += len(line)
	if q.drained == nil {
		q.drained = make(chan struct{})
		go q.drain()
	}
	return len(line), nil
}

func (q *logQueue) pop() []byte {
	line := q.lines[0]
	q.lines[0], q.lines = nil, q.lines[1:]
	q.bytes -= len(line)
	return line
}

// drain writes until the queue is empty.
func (q *logQueue) drain() {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.lines) > 0 {
		gap, text := q.dropped-q.reported, q.pop()
		q.reported = q.dropped
		for len(q.lines) > 0 && len(text)+len(q.lines[0]) <= logWriteBytes {
			text = append(text, q.pop()...)
		}
		q.mu.Unlock()
		if gap > 0 {
			q.reportGap(gap)
		}
		written, _ := q.out.Write(text)
		q.mu.Lock()
		q.dropped += int64(bytes.Count(text[written:], []byte("\n"))) // the reader has exited, or its disk is full
	}
	close(q.drained)
	q.lines, q.drained = nil, nil
}

// flush waits until the queue is empty, or for the timeout.
func (q *logQueue) flush(timeout time.Duration) {
	q.mu.Lock()
	drained := q.drained
	q.mu.Unlock()
	if drained == nil {
		return
	}
	select {
	case <-drained:
	case <-time.After(timeout):
	}
}

// flushBeforeExit does nothing if q is nil.
func (q *logQueue) flushBeforeExit() {
	if q != nil {
		q.flush(exitFlushTimeout)
	}
}

// droppedLines returns 0 if q is nil.
func (q *logQueue) droppedLines() int64 {
	if q == nil {
		return 0
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.dropped
}
