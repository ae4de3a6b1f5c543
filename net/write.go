package net

import (
	"errors"
	"fmt"
	stdnet "net"
	"os"
	"time"
)

// directWriteBytes is the most that the loop itself writes to one connection after a step. More
// would delay the next step by longer than waking a writer takes.
const directWriteBytes = 64 << 10

// writeBatchBytes is roughly how much a writer sends before it posts the callbacks that free the
// memory.
const writeBatchBytes = 1 << 20

// flush writes the data that the step has queued on the connection. It runs on the loop after the
// step.
func (c *conn) flush() {
	c.dirty = false
	if len(c.out) > 0 {
		c.flushOut()
	}
	if c.closing {
		c.flushClose()
	}
}

func (c *conn) flushOut() {
	total := c.outBytes
	c.outBytes = 0
	c.mu.Lock()
	busy := c.writing
	c.mu.Unlock()
	written := 0
	if !busy && total <= directWriteBytes {
		var err error
		written, err = c.transport.tryWrite(c.out)
		c.sent.Add(int64(written))
		if err != nil {
			c.fail(err)
			written = total // the remaining data will never be sent
		}
	}
	if written == total && !busy {
		for i, o := range c.out {
			if o.sent != nil {
				c.network.sentCallbacks = append(c.network.sentCallbacks, o.sent)
			}
			c.out[i] = outgoing{}
		}
		c.out = c.out[:0]
		return
	}
	c.handOffToWriter(written)
}

// handOffToWriter passes the step's output to the writer goroutine. Its first written bytes have
// already been sent.
func (c *conn) handOffToWriter(written int) {
	out := c.out
	c.out = nil
	c.mu.Lock()
	c.queue = append(c.queue, out...)
	start := !c.writing
	c.writing = true
	c.mu.Unlock()
	if start {
		c.network.group.Go(func() { c.writeLoop(written) })
	}
}

// flushClose starts closing the connection, now or when the writer has finished.
func (c *conn) flushClose() {
	c.mu.Lock()
	first := !c.closeRequested
	c.closeRequested = true
	writing := c.writing
	c.mu.Unlock()
	switch {
	case !first:
	case writing:
		c.stopReading()
		_ = c.transport.SetWriteDeadline(lingerDeadline())
	default:
		c.outputDone()
	}
}

// writeLoop is the writer goroutine, which runs until the queue is empty. skip bytes of the first
// output have already been sent.
func (c *conn) writeLoop(skip int) {
	for {
		batch := c.nextBatch()
		if len(batch) == 0 {
			return
		}
		buffers, sents := gather(batch, skip)
		skip = 0
		if err := c.transport.writeAll(buffers); err != nil {
			c.fail(err)
		}
		if len(sents) > 0 {
			c.network.postSentCallbacks(sents)
		}
	}
}

// progressChecks is how often a blocked write records its progress per UnreadTimeout, which by
// default is once per second.
const progressChecks = 60

// retryWrite repeats a write until it is complete, as long as the peer keeps making progress. write
// must return os.ErrDeadlineExceeded at the socket's deadline, and resume where it stopped when
// called again.
func (c *conn) retryWrite(write func() (int64, error)) error {
	for last := time.Now(); ; {
		longest := c.network.options.UnreadTimeout
		patient := c.setWriteTimeout(min(longest-time.Since(last), longest/progressChecks))
		n, err := write()
		if c.sent.Add(n); n > 0 {
			last = time.Now()
		}
		switch {
		case !errors.Is(err, os.ErrDeadlineExceeded):
			return err
		case !patient || time.Since(last) >= c.network.options.UnreadTimeout:
			return fmt.Errorf("the peer is not reading: %w", err)
		}
	}
}

// nextBatch takes the next batch from the queue. If the queue is empty, it marks the writer as
// finished under the same lock, so that later output starts a new one.
func (c *conn) nextBatch() []outgoing {
	c.mu.Lock()
	if len(c.queue) > 0 {
		defer c.mu.Unlock()
		n, bytes := 0, 0
		for n < len(c.queue) && bytes < writeBatchBytes {
			for _, p := range c.queue[n].parts {
				bytes += len(p)
			}
			n++
		}
		batch := c.queue[:n]
		c.queue = c.queue[n:]
		return batch
	}
	c.queue = nil
	c.writing = false
	if !c.closeRequested && !c.readerDone {
		_ = c.transport.SetWriteDeadline(time.Time{}) // the loop's own writes have no deadline
	}
	closed := c.closeRequested && c.cause == nil
	if c.readerDone {
		c.postClose()
	}
	c.mu.Unlock()
	if closed {
		c.outputDone()
	}
	return nil
}

// gather returns the parts of a batch without its first skip bytes, and their callbacks.
func gather(batch []outgoing, skip int) (buffers stdnet.Buffers, sents []func()) {
	for _, o := range batch {
		for _, p := range o.parts {
			n := min(skip, len(p))
			skip -= n
			if p = p[n:]; len(p) > 0 {
				buffers = append(buffers, p)
			}
		}
		if o.sent != nil {
			sents = append(sents, o.sent)
		}
	}
	return buffers, sents
}
