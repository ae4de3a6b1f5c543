package simnet

import (
	"fmt"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/kernel"
)

// What describes the chunk's length and direction.
func (c *chunk) What() string {
	text := fmt.Sprintf("%d bytes from %s to %s", len(c.bytes), c.from.local, c.to.local)
	if c.fin {
		text += ", end of stream"
	}
	return text
}

// Stream returns the sending node, the ID of its connection end, and the part of the chunk's data
// that is not lost. The IDs of the two ends differ in the lowest bit. The caller must not retain or
// modify the data.
func (c *chunk) Stream() (from *kernel.Node, end uint64, bytes []byte) {
	return c.from.host.node, c.from.number, c.bytes[:min(int64(len(c.bytes)), max(c.to.receiveLimit-c.streamOffset, 0))]
}

// SentAt returns when the chunk left its sender.
func (c *chunk) SentAt() task.Instant { return c.sentAt }

// Happen delivers the chunk to the receiving process.
func (c *chunk) Happen() {
	e := c.to
	if c.from.tail == c {
		c.from.tail = nil
	}
	e.truncateChunk(c)
	e.bytesReceived += int64(len(c.bytes))
	if len(e.backlog) > 0 || e.receiveFull() {
		e.backlog = append(e.backlog, c)
		return
	}
	if !e.read(c) {
		e.backlog = append(e.backlog, c)
	}
}

// truncateChunk drops the part of the chunk beyond receiveLimit.
func (e *connEnd) truncateChunk(c *chunk) {
	if left := e.receiveLimit - c.streamOffset; left < int64(len(c.bytes)) {
		c.bytes = c.bytes[:max(left, 0)]
		c.fin = false
	}
}

func (e *connEnd) receiveFull() bool {
	return e.heldFrames >= e.options.FramesHeldMax && !e.discardsInput()
}

// discardsInput reports whether incoming data is dropped because this end is closing or closed.
func (e *connEnd) discardsInput() bool { return e.closing || e.closed }

// read passes the chunk's frames to the handler and reports whether the whole chunk was consumed.
// If not, the caller keeps the rest in the backlog.
func (e *connEnd) read(c *chunk) bool {
	for c.consumed < len(c.bytes) && !e.discardsInput() {
		if e.receiveFull() {
			return false
		}
		f, rest, err := e.splitter.Next(c.bytes[c.consumed:])
		if err != nil {
			e.receiveLimit = 0
			e.recycle(c)
			e.fail(err)
			return true
		}
		c.consumed = len(c.bytes) - len(rest)
		if f != nil {
			e.deliver(f)
		}
	}
	last := c.fin
	e.recycle(c)
	if last && !e.closed {
		e.onFIN()
	}
	return true
}

func (e *connEnd) endCause() error {
	if e.splitter.Partial() {
		return fmt.Errorf("%w inside a frame", env.ErrClosed)
	}
	return env.ErrClosed
}

// recycle returns the chunk to the pool and opens the sender's flow control window by its size.
func (e *connEnd) recycle(c *chunk) {
	size := len(c.bytes)
	e.host.network.chunks.put(c)
	p := e.peer
	p.inFlight -= size
	if p.queuedBytes > 0 && !p.dirty {
		p.pump()
	}
}

func (e *connEnd) deliver(f *env.Frame) {
	f.Free = e.onRelease
	if e.options.Inspect != nil {
		f.Facts = e.options.Inspect(f.Bytes, f.Facts)
	}
	e.unanswered--
	e.heldFrames++
	e.endpoint.heldFrames++
	e.handler.OnFrame(f)
}

// releaseFrame frees a frame and resumes reading if the stream was waiting for memory.
func (e *connEnd) releaseFrame(f *env.Frame) {
	n := e.host.network
	n.frames.Give(f)
	e.heldFrames--
	e.endpoint.heldFrames--
	if e.isHalfClosed && e.heldFrames == 0 && !e.closed && !e.endpoint.dead {
		e.scheduleClose(n.now().Add(localDelay), env.ErrClosed)
	}
	if len(e.backlog) > 0 && !e.resuming && !e.endpoint.dead {
		e.resuming = true
		e.host.node.Deliver(n.now().Add(localDelay), kernel.KindBytes, false, e.number, (*resumeEvent)(e))
	}
}

// resumeEvent is the kernel input that resumes reading a connEnd's backlog.
type resumeEvent connEnd

func (in *resumeEvent) Happen() {
	e := (*connEnd)(in)
	for len(e.backlog) > 0 {
		c := e.backlog[0]
		e.backlog[0] = nil
		if !e.read(c) {
			e.backlog[0] = c
			break
		}
		if len(e.backlog) > 0 { // empty if the connection has closed
			e.backlog = e.backlog[1:]
		}
	}
	e.resuming = false
}
