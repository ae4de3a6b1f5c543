package wire

import (
	"errors"
	"time"

	"barnabas/core/assert"
	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/internal/clienttable"
	"barnabas/core/internal/firstbatch"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/security"
	"barnabas/core/task"
)

// Connection is the server side of one client connection.
type Connection struct {
	server        *Server
	conn          env.Conn
	listener      int // index of the listener that accepted it
	principal     security.Principal
	sasl          *saslSession              // nil on a listener without SASL
	waiting       ordered.Queue[*env.Frame] // received but not started yet
	waitingBytes  int64                     // total size of waiting
	active        ordered.Queue[*Request]   // started, in request order, which is also response order
	out           *sendBuffer               // responses encoded in this step, or nil
	release       []func()                  // run when the responses in out have been sent
	isFlushQueued bool
	closed        bool
	pauseCount    int                 // no request starts while it is positive
	unsentBytes   int                 // bytes of encoded responses that are not sent yet
	awaitsBacklog [priorityCount]bool // in that queue of the server's backlog
	backlogIndex  int                 // position in backlog.connections
	lastBytesSent int64               // as of the last check for slow clients
	unsentSince   task.Instant        // when unsentBytes last became positive
	// windowBytes is twice the largest send that the client has taken promptly since it was last slow.
	windowBytes int64
	// isSuspect is set if the client was slow or had to queue, until it takes a large send promptly.
	isSuspect     bool
	grantedBytes  int64 // see backlog.grant
	grantTimer    *task.Timer
	admittedBytes int64 // see Request.TakeRoom
	// lastProgress is when the client last read something or had nothing to read.
	lastProgress task.Instant
	lastActive   task.Instant // time of the last request or response
	lastResponse task.Instant // when the last response was encoded
	idleTimer    *task.Timer
	onClose      func() // called when the connection closes; set by OnDisconnect

	opened        task.Instant
	namesSoftware bool
	entry         *clienttable.Entry // see Entry

	// RejectedBatches has the batches that the client's producers must retry (rule S67).
	RejectedBatches firstbatch.Rejections

	isDisconnectDue bool  // see DisconnectAfter
	relay           *Peer // to the broker that its requests are relayed to, or nil
}

// softwareNameSince is the first ApiVersions version in which a client names its software (KIP-511).
const softwareNameSince = 3

// NamesSoftware reports whether the client has named its software in an ApiVersions request.
func (c *Connection) NamesSoftware() bool { return c.namesSoftware }

// Opened returns when the server accepted the connection.
func (c *Connection) Opened() task.Instant { return c.opened }

// OnDisconnect sets the function to call when the connection closes, replacing any earlier one.
// A request that yields can outlive its connection. If that has already closed, f is called after the
// caller has returned to the event loop.
func (c *Connection) OnDisconnect(f func()) {
	if c.closed {
		c.server.loop.Later(f)
		return
	}
	c.onClose = f
}

// Closed reports whether the connection has ended.
func (c *Connection) Closed() bool { return c.closed }

// ID returns a number that identifies the connection within this process.
func (c *Connection) ID() uint64 { return c.conn.ID() }

// Listener returns the index of the listener that accepted the connection.
func (c *Connection) Listener() int { return c.listener }

// Principal returns the client's authenticated principal.
func (c *Connection) Principal() security.Principal { return c.principal }

// RemoteAddress returns the client's address, host:port.
func (c *Connection) RemoteAddress() string { return c.conn.RemoteAddress() }

// LocalAddress returns the address that the client connected to.
func (c *Connection) LocalAddress() string { return c.conn.LocalAddress() }

// Mute keeps the connection from starting requests for d, as Kafka does with throttled clients.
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

// armIdleTimer closes the connection once it has been idle for the server's limit.
func (c *Connection) armIdleTimer() {
	if c.server.maxIdle < 0 {
		return
	}
	c.idleTimer = c.server.loop.At(c.lastActive.Add(c.server.maxIdle), func() {
		now := c.server.loop.Now()
		isBusy := c.active.Len() > 0 || c.pauseCount > 0
		if isBusy { // check again after half the limit
			c.lastActive = max(c.lastActive, now.Add(-c.server.maxIdle/2))
		}
		if isBusy || now.Sub(c.lastActive) < c.server.maxIdle {
			c.armIdleTimer()
			return
		}
		c.server.traffic.Idle++
		c.conn.Close()
		delete(c.server.open, c.conn.ID())
		c.cleanUp()
	})
}

// OnFrame queues one request, and starts it if ordering allows.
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
	}
	f.Facts.(*Facts).receivedAt = c.lastActive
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

// OnMemoryPressure makes a parked request respond early.
func (c *Connection) OnMemoryPressure() {
	if c.active.Len() > 0 {
		c.active.First().signalPressure()
	}
}

// isUnderPressure reports whether a parked request should respond early, because the connection is
// closed or the requests queued behind it hold too much of the memory that all clients share.
func (c *Connection) isUnderPressure() bool {
	return c.waitingBytes >= c.server.maxWaitingBytes || c.closed
}

// dispatch starts as many queued requests as the ordering rules allow (rule T4).
func (c *Connection) dispatch() {
	for c.waiting.Len() > 0 && !c.closed && c.pauseCount == 0 && c.unsentBytes < c.server.maxUnsentBytes {
		f := c.waiting.First()
		facts, ok := f.Facts.(*Facts)
		assert.That(ok, "a server's frames must have been inspected by Inspect")
		overlaps := isProduce(f)
		if c.active.Len() > 0 && !(overlaps && c.active.Last().Header.RequestApiKey == protocol.KeyProduce) ||
			c.server.backlog.blocks(c, apiKey(f.Bytes), facts) {
			return
		}
		c.waiting.Pop()
		c.waitingBytes -= int64(len(f.Bytes))
		r := c.server.newRequest()
		*r = Request{
			Header: facts.Header, Message: facts.Message, Facts: facts, Arrived: c.server.loop.Now(),
			connection: c, frame: f,
		}
		if r.Header.RequestApiKey == protocol.KeyApiVersions && r.Header.RequestApiVersion >= softwareNameSince {
			c.namesSoftware = true
		}
		c.active.Push(r)
		c.server.startRequest(r)
	}
}

// drainResponses encodes the responses that are ready, in request order, and starts the requests
// that waited for them.
func (c *Connection) drainResponses() {
	now := c.server.loop.Now()
	if mutant.On(mutant.IdleSinceAsked) {
		now = c.lastActive
	}
	c.lastActive = now
	for c.active.Len() > 0 && c.active.First().isReady() && !c.closed {
		r := c.active.Pop()
		c.lastResponse = c.server.loop.Now()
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

// encode appends the response to the buffer that is sent at the end of the step. If encoding fails,
// it closes the connection after the earlier responses and returns false.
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
		if c.out.bytes == 0 { // the buffer holds no earlier response
			c.out.recycle()
			c.out = nil
		}
		c.close(&c.server.traffic.Unencodable, r.encodeErr.Error())
		return false
	}
	bytes := c.out.writer.Len() - before
	c.out.bytes += bytes
	c.server.backlog.add(c, bytes)
	if c.entry != nil {
		c.entry.Count(c.lastResponse, protocol.ClientCounts{BytesOut: int64(bytes)})
	}
	return true
}

// send passes the encoded responses to the network.
func (c *Connection) send() {
	c.isFlushQueued = false
	out := c.out
	c.out = nil
	if out != nil {
		if mutant.On(mutant.ResponseReleasedEarly) {
			defer c.releaseUnsent(out)
		}
		out.release, c.release = c.release, out.release
		out.parts = out.writer.Pieces(out.parts)
		c.server.traffic.sent(out.parts)
		c.conn.Send(out.parts, out.onSent) // the network owns the buffer until onSent
		return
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

// reject closes the connection because of a bad request, after sending the earlier responses.
func (c *Connection) reject(reason error) {
	c.close(&c.server.traffic.BadRequests, reason.Error())
}

// close sends the encoded responses, closes the connection, increments the counter and logs the
// reason.
func (c *Connection) close(counted *int64, reason string) {
	if c.closed {
		return
	}
	*counted++
	event.NetworkConnectionClosed.With(c.conn.RemoteAddress()).Logf(c.server.rateLimitedLog(),
		"closing a connection: %s", reason)
	c.disconnect()
}

// OnClose is called by the network when the connection has closed.
func (c *Connection) OnClose(err error) {
	if errors.Is(err, env.ErrFrameLength) {
		event.NetworkConnectionRefused.Logf(c.server.rateLimitedLog(),
			"closing a connection from %s: %v", c.conn.RemoteAddress(), err)
	}
	delete(c.server.open, c.conn.ID())
	c.cleanUp()
}

// cleanUp releases everything held for a closed connection. Requests in progress continue, and
// their responses are discarded. Parked ones are woken, because they could otherwise wait for as
// long as the client chose.
func (c *Connection) cleanUp() {
	if c.closed {
		return
	}
	c.closed = true
	c.server.backlog.endAdmission(c)
	c.server.fence.Remove(c)
	if c.entry != nil {
		c.entry.Close(c.server.loop.Now())
		c.entry = nil
	}
	if c.relay != nil { // later, because that completes a request that is still active
		c.server.loop.Later(c.relay.Close)
	}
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
		if r.isReady() { // otherwise it is discarded when it completes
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
	// Freeing response memory resumes other requests, so it cannot wait for the flush hook.
	if out := c.out; out != nil {
		c.out = nil
		c.server.loop.Later(out.onSent)
	}
}
