package wire

import (
	"errors"
	"fmt"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/task"
)

// Connection is one client's connection.
type Connection struct {
	server        *Server
	conn          env.Conn
	listener      int // the number of the one that it came in on
	principal     security.Principal
	sasl          *saslSession              // nil: nobody has to say who it is
	waiting       ordered.Queue[*env.Frame] // held back by the barrier
	waitingBytes  int64                     // bytes of those
	active        ordered.Queue[*Request]   // started, in order; the first is the next to be answered
	out           *sendBuffer               // nil: nothing yet
	release       []func()                  // of the answers in out
	isFlushQueued bool
	closed        bool
	pauseCount    int   // so many requests hold later ones back
	unsentBytes   int   // bytes of answers that have not left
	awaitsBacklog bool  // it waits until the answers of all leave room
	backlogIndex  int   // its place among those whose clients have something to read
	lastBytesSent int64 // bytes, at the last look
	// lastProgress is when its client last took something, or had nothing to take.
	lastProgress task.Instant
	lastActive   task.Instant // when the last request came, or was answered
	idleTimer    *task.Timer
	onClose      func() // see OnDisconnect
}

// OnDisconnect has f called when the connection has ended, instead of what was given before.
func (c *Connection) OnDisconnect(f func()) { c.onClose = f }

// Closed reports whether the connection has ended.
func (c *Connection) Closed() bool { return c.closed }

// ID returns the connection's number in this process.
func (c *Connection) ID() uint64 { return c.conn.ID() }

// Listener returns the number of the listener that the client came in on.
func (c *Connection) Listener() int { return c.listener }

// Principal returns who the client is.
func (c *Connection) Principal() security.Principal { return c.principal }

// RemoteAddress returns the client's address, host:port.
func (c *Connection) RemoteAddress() string { return c.conn.RemoteAddress() }

// LocalAddress returns the address the client came in on.
func (c *Connection) LocalAddress() string { return c.conn.LocalAddress() }

// Mute has the connection begin no further requests for so long, as Kafka does with clients that it throttles.
func (c *Connection) Mute(d time.Duration) {
	c.server.loop.At(c.server.loop.Now().Add(d), c.Pause())
}

// Pause keeps the connection from starting further requests until resume is called, once.
func (c *Connection) Pause() (resume func()) {
	c.pauseCount++
	return func() {
		c.pauseCount--
		c.dispatch()
	}
}

// armIdleTimer closes the connection when it is due, or looks again when it may be.
func (c *Connection) armIdleTimer() {
	if c.server.maxIdle < 0 {
		return
	}
	c.idleTimer = c.server.loop.At(c.lastActive.Add(c.server.maxIdle), func() {
		if c.server.loop.Now().Sub(c.lastActive) < c.server.maxIdle || c.active.Len() > 0 || c.pauseCount > 0 {
			c.lastActive = max(c.lastActive, c.server.loop.Now().Add(-c.server.maxIdle/2))
			c.armIdleTimer()
			return
		}
		c.server.traffic.Idle++
		c.conn.Close()
		delete(c.server.open, c.conn.ID())
		c.cleanUp()
	})
}

// OnFrame takes one request.
func (c *Connection) OnFrame(f *env.Frame) {
	if c.closed {
		f.Release()
		return
	}
	c.lastActive = c.server.loop.Now()
	c.server.traffic.received(f)
	if c.sasl != nil {
		if !c.sasl.admitRequest() {
			f.Release()
			return
		}
		if c.sasl.isRaw {
			c.sasl.handleRawToken(f)
			return
		}
		f.Facts.(*Facts).receivedAt = c.lastActive
	}
	c.waiting.Push(f)
	c.waitingBytes += int64(len(f.Bytes))
	if !c.server.serving {
		c.server.early = append(c.server.early, c)
		return
	}
	c.dispatch()
	if c.isUnderPressure() {
		c.OnMemoryPressure()
	}
}

// OnMemoryPressure has a request that waits wait no longer.
func (c *Connection) OnMemoryPressure() {
	if c.active.Len() > 0 {
		c.active.First().signalPressure()
	}
}

// isUnderPressure says whether so much has come behind a request that waits that it should wait no longer: all clients share the memory.
func (c *Connection) isUnderPressure() bool {
	return c.waitingBytes >= c.server.maxWaitingBytes || c.closed
}

// dispatch begins requests as far as the barrier allows (rule T4).
func (c *Connection) dispatch() {
	for c.waiting.Len() > 0 && !c.closed && c.pauseCount == 0 && c.unsentBytes < c.server.maxUnsentBytes {
		f := c.waiting.First()
		overlaps := isProduce(f)
		if c.active.Len() > 0 && !(overlaps && c.active.Last().Header.RequestApiKey == protocol.KeyProduce) ||
			c.server.backlog.blocks(c, apiKey(f.Bytes)) {
			return
		}
		c.waiting.Pop()
		c.waitingBytes -= int64(len(f.Bytes))
		facts, ok := f.Facts.(*Facts)
		assert.That(ok, "frames of a server are inspected by Inspect")
		r := c.server.newRequest()
		*r = Request{
			Header: facts.Header, Message: facts.Message, Facts: facts, Arrived: c.server.loop.Now(),
			connection: c, frame: f,
		}
		c.active.Push(r)
		c.server.startRequest(r)
	}
}

// drainResponses encodes the answers that are due, in order, and starts what they held back.
func (c *Connection) drainResponses() {
	now := c.server.loop.Now()
	if mutant.On(mutant.IdleSinceAsked) {
		now = c.lastActive
	}
	c.lastActive = now
	for c.active.Len() > 0 && c.active.First().isReady() && !c.closed {
		r := c.active.Pop()
		c.server.observeLatency(r)
		if !r.noResponse && !c.encode(r) {
			r.discard()
			return
		}
		if r.release != nil {
			c.release = append(c.release, r.release)
		}
		r.frame.Release()
		r.frame, r.Message, r.Facts = nil, nil, nil
		if r.onEncoded != nil {
			c.server.toRecycle = append(c.server.toRecycle, r)
		}
	}
	if !c.isFlushQueued && !c.closed {
		c.isFlushQueued = true
		c.server.pending = append(c.server.pending, c)
	}
	c.dispatch()
}

// encode adds the answer to what leaves at the end of the step. If it can't be written, the connection ends, after the answers before it.
func (c *Connection) encode(r *Request) bool {
	if r.encoded != nil && c.out != nil && r.encodeErr == nil {
		c.send()
	}
	if c.out == nil {
		c.out = c.server.newSendBuffer(c)
	}
	before := c.out.writer.Len()
	switch {
	case r.encoded == nil:
		r.encode(&c.out.writer)
	case r.encodeErr == nil:
		c.out.writer = *r.encoded
	}
	if r.encodeErr != nil {
		if c.out.bytes == 0 { // nothing stands before it
			c.out.recycle()
			c.out = nil
		}
		c.close(&c.server.traffic.Unwritten, r.encodeErr.Error())
		return false
	}
	bytes := c.out.writer.Len() - before
	c.out.bytes += bytes
	c.server.backlog.add(c, bytes)
	return true
}

// send lets the encoded answers leave.
func (c *Connection) send() {
	c.isFlushQueued = false
	out := c.out
	c.out = nil
	switch {
	case out != nil && !c.closed:
		out.release, c.release = c.release, out.release
		out.parts = out.writer.Pieces(out.parts)
		c.server.traffic.sent(out.parts)
		c.conn.Send(out.parts, out.onSent) // the network owns it until then
		return
	case out != nil:
		c.server.backlog.remove(c, out.bytes)
		out.recycle()
	}
	release := c.release
	c.release = nil
	runAll(release)
}

func runAll(functions []func()) {
	for _, f := range functions {
		f()
	}
}

// reject closes the connection from our side, after what was answered before has left.
func (c *Connection) reject(reason error) {
	c.close(&c.server.traffic.Refused, reason.Error())
}

// close does that, counts it and says why.
func (c *Connection) close(counted *int64, reason string) {
	if c.closed {
		return
	}
	*counted++
	c.server.logRateLimited("closing a connection: " + reason)
	c.send()
	c.conn.Close()
	c.cleanUp()
}

// OnClose is told that the connection ended.
func (c *Connection) OnClose(err error) {
	if errors.Is(err, env.ErrFrameLength) {
		c.server.logRateLimited(fmt.Sprintf("closing a connection of %s: %v", c.conn.RemoteAddress(), err))
	}
	delete(c.server.open, c.conn.ID())
	c.cleanUp()
}

// cleanUp gives up everything that was held for the client. Requests still in progress go on; nobody reads their answers. Those that wait for
// news are told not to: there may be none for as long as the client wished to wait.
func (c *Connection) cleanUp() {
	if c.closed {
		return
	}
	c.closed = true
	c.idleTimer.Stop()
	if c.sasl != nil {
		c.sasl.timer.Stop()
	}
	for _, f := range c.waiting.Drain() {
		if mutant.On(mutant.WaitingFramesKept) {
			continue
		}
		f.Release()
	}
	runAll(c.release)
	c.release = nil
	for _, r := range c.active.Drain() {
		if r.isReady() { // else when it is
			r.discard()
			continue
		}
		r.abandoned = true
		c.server.abandoned++
		if mutant.On(mutant.ClosedFetchWaits) {
			continue
		}
		c.server.loop.Later(r.signalPressure)
	}
	if c.onClose != nil {
		c.onClose()
	}
}
