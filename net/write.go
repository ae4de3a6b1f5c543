package net

import (
	"errors"
	"fmt"
	stdnet "net"
	"os"
	"sync"
	"time"
)

// directWriteBytes is the most that a step's goroutine writes to one connection. More would delay
// the other connections by longer than waking a writer takes.
const directWriteBytes = 64 << 10

// writeBatchBytes is roughly how much a writer sends before it posts the callbacks that free the
// memory.
const writeBatchBytes = 1 << 20

// flushBatch is the output of one step, which is written after the step has released the loop.
type flushBatch struct {
	conns     []*conn
	write     directWrite
	callbacks []func()
	run       func() // writeAll, bound once
}

// flushBatchPool holds empty batches.
var flushBatchPool sync.Pool

func newFlushBatch() *flushBatch {
	b, _ := flushBatchPool.Get().(*flushBatch)
	if b == nil {
		b = new(flushBatch)
		b.run = b.writeAll
		b.write.prepare()
	}
	return b
}

// flush passes on the data that the step has queued. It runs on the loop after every step.
func (n *Network) flush() {
	if len(n.dirty) == 0 {
		return
	}
	b := newFlushBatch()
	for i, c := range n.dirty {
		n.dirty[i], c.dirty = nil, false
		if len(c.out) > 0 && c.queueOutput() {
			b.conns = append(b.conns, c)
		}
		if c.closing {
			c.flushClose()
		}
	}
	n.dirty = n.dirty[:0]
	n.host.Defer(b.run)
}

// queueOutput moves the step's output to the queue. It reports whether the caller has become the
// connection's writer.
func (c *conn) queueOutput() (isWriter bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	isWriter, c.writing = !c.writing, true
	if isWriter {
		c.queue, c.out, c.spare = c.out, c.spare, nil
	} else {
		c.queue = append(c.queue, c.out...)
		clear(c.out)
		c.out = c.out[:0]
	}
	return isWriter
}

func (b *flushBatch) writeAll() {
	for i, c := range b.conns {
		b.conns[i] = nil
		b.writeWithoutBlocking(c)
	}
	b.conns = b.conns[:0]
	flushBatchPool.Put(b)
}

// writeWithoutBlocking writes a connection's queue, and leaves what the socket does not accept to a
// writer goroutine.
func (b *flushBatch) writeWithoutBlocking(c *conn) {
	c.mu.Lock()
	out := c.queue // later steps only append to it
	c.mu.Unlock()
	total, written, isBuffered := 0, 0, false
	for _, o := range out {
		total += o.size()
	}
	if total <= directWriteBytes && !c.hasFailedWrite {
		var err error
		written, isBuffered, err = c.transport.tryWrite(&b.write, out)
		c.sent.Add(int64(written))
		if err != nil {
			c.failWrite(err)
			written, isBuffered = total, false // the remaining data will never be sent
		}
	}
	if written == total && !isBuffered {
		b.queueCallbacks(c, out)
		c.mu.Lock()
		if len(c.queue) == len(out) {
			clear(c.queue)
			c.spare = c.queue[:0]
			c.endWritingAndUnlock()
			return
		}
		c.queue, written = c.queue[len(out):], 0
		c.mu.Unlock()
	}
	c.startWriter(written)
}

// queueCallbacks queues the sent callbacks of output that was written.
func (b *flushBatch) queueCallbacks(c *conn, out []outgoing) {
	for _, o := range out {
		if o.sent != nil {
			b.callbacks = append(b.callbacks, o.sent)
		}
	}
	if len(b.callbacks) > 0 {
		c.network.host.Queue(newSentEvent(b.callbacks), true)
		clear(b.callbacks)
		b.callbacks = b.callbacks[:0]
	}
}

func (c *conn) startWriter(skip int) { c.network.group.Go(func() { c.writeLoop(skip) }) }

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
		_ = c.transport.SetWriteDeadline(c.lingerDeadline())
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
		if !c.hasFailedWrite {
			if err := c.transport.writeAll(buffers); err != nil {
				c.failWrite(err)
			}
		}
		if len(sents) > 0 {
			c.network.host.Post(newSentEvent(sents), true)
		}
	}
}

// failWrite ends the connection after a write error. Requires: the caller is the writer.
func (c *conn) failWrite(err error) {
	c.hasFailedWrite = true
	c.fail(err)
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
			bytes += c.queue[n].size()
			n++
		}
		batch := c.queue[:n]
		c.queue = c.queue[n:]
		return batch
	}
	if !c.closeRequested && !c.readerDone {
		_ = c.transport.SetWriteDeadline(time.Time{}) // writes that do not block have no deadline
	}
	c.endWritingAndUnlock()
	return nil
}

// endWritingAndUnlock records that the queue is written, and continues a close that waited for
// that. Requires: c.mu is held.
func (c *conn) endWritingAndUnlock() {
	c.queue, c.writing = nil, false
	closed := c.closeRequested && c.cause == nil
	if c.readerDone {
		c.postClose()
	}
	c.mu.Unlock()
	if closed {
		c.outputDone()
	}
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
