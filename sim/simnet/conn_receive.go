package simnet

import (
	"fmt"

	"barnabas/core/env"
	"barnabas/sim/kernel"
)

// What describes the chunk by its length and its way, and a frame that begins with it by its API key.
func (c *chunk) What() string {
	text := fmt.Sprintf("%d from %s to %s", len(c.bytes), c.from.local, c.to.local)
	if c.fin {
		text += ", the last"
	}
	if len(c.bytes) >= 12 && c.to.number&1 == 1 {
		text += fmt.Sprintf(", perhaps request %d v%d", int16(c.bytes[4])<<8|int16(c.bytes[5]), int16(c.bytes[6])<<8|int16(c.bytes[7]))
	}
	return text
}

// Stream returns a part of what a node sends on one of its connections. The two ends of a connection have numbers that differ in the last
// bit. The caller keeps and changes none of the bytes.
func (c *chunk) Stream() (from *kernel.Node, end uint64, bytes []byte) {
	return c.from.host.node, c.from.number, c.bytes
}

// Happen is the arrival of a chunk at its end's process.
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

// truncateChunk drops what lies behind the point where the stream was lost.
func (e *connEnd) truncateChunk(c *chunk) {
	if left := e.receiveLimit - c.streamOffset; left < int64(len(c.bytes)) {
		c.bytes = c.bytes[:max(left, 0)]
		c.fin = false
	}
}

func (e *connEnd) receiveFull() bool {
	return e.heldFrames >= e.options.FramesHeldMax && !e.discardsInput()
}

// discardsInput says that nobody wants frames any more.
func (e *connEnd) discardsInput() bool { return e.closing || e.closed }

// read takes the chunk's frames. It says whether all of it was taken; if not, the caller lets the rest wait for room.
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
		e.fail(e.endCause())
	}
	return true
}

func (e *connEnd) endCause() error {
	if e.splitter.Partial() {
		return fmt.Errorf("%w inside a frame", env.ErrClosed)
	}
	return env.ErrClosed
}

// recycle gives the chunk back, and its bytes' room to the sender.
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
	e.heldFrames++
	e.endpoint.heldFrames++
	e.handler.OnFrame(f)
}

// releaseFrame takes a frame's memory back and goes on reading if the stream waited for it.
func (e *connEnd) releaseFrame(f *env.Frame) {
	n := e.host.network
	n.frames.Give(f)
	e.heldFrames--
	e.endpoint.heldFrames--
	if len(e.backlog) > 0 && !e.resuming && !e.endpoint.dead {
		e.resuming = true
		e.host.node.Deliver(n.now().Add(localDelay), kernel.KindBytes, false, e.number, (*resumeEvent)(e))
	}
}

// resumeEvent is an end as the input that goes on reading its backlog.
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
		if len(e.backlog) > 0 { // if this was the end, nothing is left
			e.backlog = e.backlog[1:]
		}
	}
	e.resuming = false
}
