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
	server    *Server
	conn      env.Conn
	listener  int // the number of the one that it came in on
	principal security.Principal
	login     *login                    // nil: nobody has to say who it is
	waiting   ordered.Queue[*env.Frame] // held back by the barrier
	ahead     int64                     // bytes of those
	active    ordered.Queue[*Request]   // started, in order; the first is the next to be answered
	out       *sending                  // nil: nothing yet
	release   []func()                  // of the answers in out
	queued    bool
	closed    bool
	holding   int   // so many requests hold later ones back
	unsent    int   // bytes of answers that have not left
	crowded   bool  // it waits until the answers of all leave room
	owes      int   // its place among those whose clients have something to read
	taken     int64 // bytes, at the last look
	// owesSince is when its client last took something, or had nothing to take.
	owesSince task.Instant
	used      task.Instant // when the last request came, or was answered
	idle      *task.Timer
	over      func() // see WhenOver
}

// WhenOver has f called when the connection has ended, instead of what was given before.
func (c *Connection) WhenOver(f func()) { c.over = f }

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
	c.holding++
	return func() {
		c.holding--
		c.start()
	}
}

// watchIdle closes the connection when it is due, or looks again when it may be.
func (c *Connection) watchIdle() {
	if c.server.idleMax < 0 {
		return
	}
	c.idle = c.server.loop.At(c.used.Add(c.server.idleMax), func() {
		if c.server.loop.Now().Sub(c.used) < c.server.idleMax || c.active.Len() > 0 || c.holding > 0 {
			c.used = max(c.used, c.server.loop.Now().Add(-c.server.idleMax/2))
			c.watchIdle()
			return
		}
		c.server.traffic.Idle++
		c.conn.Close()
		delete(c.server.open, c.conn.ID())
		c.end()
	})
}

// OnFrame takes one request.
func (c *Connection) OnFrame(f *env.Frame) {
	if c.closed {
		f.Release()
		return
	}
	c.used = c.server.loop.Now()
	c.server.traffic.received(f)
	if c.login != nil {
		if !c.login.admits() {
			f.Release()
			return
		}
		if c.login.isRaw {
			c.login.token(f)
			return
		}
		f.Facts.(*Facts).came = c.used
	}
	c.waiting.Push(f)
	c.ahead += int64(len(f.Bytes))
	if !c.server.serving {
		c.server.early = append(c.server.early, c)
		return
	}
	c.start()
	if c.isPressed() {
		c.OnHurry()
	}
}

// OnHurry has a request that waits wait no longer.
func (c *Connection) OnHurry() {
	if c.active.Len() > 0 {
		c.active.First().press()
	}
}

// isPressed says whether so much has come behind a request that waits that it should wait no longer: all clients share the memory.
func (c *Connection) isPressed() bool { return c.ahead >= c.server.aheadMax || c.closed }

// start begins requests as far as the barrier allows (rule T4).
func (c *Connection) start() {
	for c.waiting.Len() > 0 && !c.closed && c.holding == 0 && c.unsent < c.server.unsentMax {
		f := c.waiting.First()
		overlaps := isProduce(f)
		if c.active.Len() > 0 && !(overlaps && c.active.Last().Header.RequestApiKey == protocol.KeyProduce) ||
			c.server.backlog.holds(c, apiKey(f.Bytes)) {
			return
		}
		c.waiting.Pop()
		c.ahead -= int64(len(f.Bytes))
		facts, ok := f.Facts.(*Facts)
		assert.That(ok, "frames of a server are inspected by Inspect")
		r := c.server.request()
		*r = Request{
			Header: facts.Header, Message: facts.Message, Facts: facts, Arrived: c.server.loop.Now(),
			connection: c, frame: f,
		}
		c.active.Push(r)
		c.server.begin(r)
	}
}

// advance encodes the answers that are due, in order, and starts what they held back.
func (c *Connection) advance() {
	now := c.server.loop.Now()
	if mutant.On(mutant.IdleSinceAsked) {
		now = c.used
	}
	c.used = now
	for c.active.Len() > 0 && c.active.First().isReady() && !c.closed {
		r := c.active.Pop()
		c.server.answered(r)
		if !r.silent && !c.encode(r) {
			r.finish()
			return
		}
		if r.release != nil {
			c.release = append(c.release, r.release)
		}
		r.frame.Release()
		r.frame, r.Message, r.Facts = nil, nil, nil
		if r.encoded != nil {
			c.server.over = append(c.server.over, r)
		}
	}
	if !c.queued && !c.closed {
		c.queued = true
		c.server.pending = append(c.server.pending, c)
	}
	c.start()
}

// encode adds the answer to what leaves at the end of the step. If it can't be written, the connection ends, after the answers before it.
func (c *Connection) encode(r *Request) bool {
	if r.written != nil && c.out != nil && r.unwritten == nil {
		c.send()
	}
	if c.out == nil {
		c.out = c.server.sending(c)
	}
	before := c.out.writer.Len()
	switch {
	case r.written == nil:
		r.write(&c.out.writer)
	case r.unwritten == nil:
		c.out.writer = *r.written
	}
	if r.unwritten != nil {
		if c.out.bytes == 0 { // nothing stands before it
			c.out.over()
			c.out = nil
		}
		c.close(&c.server.traffic.Unwritten, r.unwritten.Error())
		return false
	}
	bytes := c.out.writer.Len() - before
	c.out.bytes += bytes
	c.server.backlog.add(c, bytes)
	return true
}

// send lets the encoded answers leave.
func (c *Connection) send() {
	c.queued = false
	out := c.out
	c.out = nil
	switch {
	case out != nil && !c.closed:
		out.release, c.release = c.release, out.release
		out.parts = out.writer.Pieces(out.parts)
		c.server.traffic.sent(out.parts)
		c.conn.Send(out.parts, out.sent) // the network owns it until then
		return
	case out != nil:
		c.server.backlog.leave(c, out.bytes)
		out.over()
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

// refuse closes the connection from our side, after what was answered before has left.
func (c *Connection) refuse(reason error) {
	c.close(&c.server.traffic.Refused, reason.Error())
}

// close does that, counts it and says why.
func (c *Connection) close(counted *int64, why string) {
	if c.closed {
		return
	}
	*counted++
	c.server.complain("closing a connection: " + why)
	c.send()
	c.conn.Close()
	c.end()
}

// OnClose is told that the connection ended.
func (c *Connection) OnClose(err error) {
	if errors.Is(err, env.ErrFrameLength) {
		c.server.complain(fmt.Sprintf("closing a connection of %s: %v", c.conn.RemoteAddress(), err))
	}
	delete(c.server.open, c.conn.ID())
	c.end()
}

// end gives up everything that was held for the client. Requests still in progress go on; nobody reads their answers. Those that wait for
// news are told not to: there may be none for as long as the client wished to wait.
func (c *Connection) end() {
	if c.closed {
		return
	}
	c.closed = true
	c.idle.Stop()
	if c.login != nil {
		c.login.timer.Stop()
	}
	for _, f := range c.waiting.Rest() {
		if mutant.On(mutant.WaitingFramesKept) {
			continue
		}
		f.Release()
	}
	runAll(c.release)
	c.release = nil
	for _, r := range c.active.Rest() {
		if r.isReady() { // else when it is
			r.finish()
			continue
		}
		r.abandoned = true
		c.server.abandoned++
		if mutant.On(mutant.ClosedFetchWaits) {
			continue
		}
		c.server.loop.Later(r.press)
	}
	if c.over != nil {
		c.over()
	}
}
