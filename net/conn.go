package net

import (
	stdnet "net"
	"sync"
	"sync/atomic"
	"time"

	"barnabas/core/env"
)

// conn is one connection. Whichever side closes it, the sequence is the same: the reader stops
// delivering frames, queued data is flushed (within lingerTimeout), OnClose is posted once, and
// then the socket is closed.
type conn struct {
	network       *Network
	id            uint64
	transport     transport
	options       env.ConnOptions
	local, remote string
	peer          string
	isAccepted    bool  // accepted by a listener rather than dialed
	resetsOnClose bool  // see env.ConnOptions
	slot          *slot // an accepted connection's share of the connection limits
	progress      readProgress
	reader        reader

	// Owned by the loop.
	handler env.ConnHandler
	out     []outgoing // queued in this step
	dirty   bool       // in network.dirty
	closing bool       // Close was called
	dead    bool       // nothing more is sent

	sent atomic.Int64 // bytes

	// hasFailedWrite belongs to the writer. Later output is then discarded, because the peer would read
	// it as the rest of the frame that was cut short.
	hasFailedWrite bool

	nextOptions atomic.Pointer[env.ConnOptions] // set by Allow, applied by the reader

	readStopped     chan struct{} // closed when no more frames are delivered
	closable        chan struct{} // closed when the socket may be closed
	readStoppedOnce sync.Once
	closableOnce    sync.Once

	mu             sync.Mutex
	queue          []outgoing // flushed and not yet taken by the writer
	spare          []outgoing // an empty slice for reuse
	writing        bool       // a flush or a writer goroutine owns the socket's write side
	closeRequested bool
	readerDone     bool
	closePosted    bool
	cause          error // why it ended, unless it was closed locally
	lingering      bool  // the deadlines are set for closing
}

// outgoing is one queued Send.
type outgoing struct {
	parts [][]byte
	sent  func()
}

func (o outgoing) size() (bytes int) {
	for _, p := range o.parts {
		bytes += len(p)
	}
	return bytes
}

// newConn wraps a socket. dialled is the HOST:PORT that was dialed, or "" for an accepted
// connection.
func (n *Network) newConn(socket *stdnet.TCPConn, options env.ConnOptions, dialled string) (*conn, error) {
	c := &conn{
		network: n, id: n.ids.Add(1), options: options, isAccepted: dialled == "", resetsOnClose: options.ResetOnClose,
		local: socket.LocalAddr().String(), remote: socket.RemoteAddr().String(),
		readStopped: make(chan struct{}), closable: make(chan struct{}),
	}
	if c.resetsOnClose {
		_ = socket.SetLinger(0) // it fails only on a connection that has ended
	}
	if err := c.initTransport(socket, dialled); err != nil {
		_ = socket.Close()
		return nil, err
	}
	c.reader.init(c)
	if !n.register(c) {
		_ = c.transport.Close()
		return nil, stdnet.ErrClosed
	}
	return c, nil
}

// start sets the handler and starts reading. It runs on the loop.
func (c *conn) start(handler env.ConnHandler) {
	c.handler = handler
	c.network.group.Add(1)
	c.transport.Serve(func() {
		defer c.network.group.Done()
		c.readLoop()
	})
}

// ID returns the connection's unique ID.
func (c *conn) ID() uint64 { return c.id }

// LocalAddress returns the local address.
func (c *conn) LocalAddress() string { return c.local }

// RemoteAddress returns the peer's address.
func (c *conn) RemoteAddress() string { return c.remote }

// Peer returns the subject of the client's certificate, or "".
func (c *conn) Peer() string { return c.peer }

// Allow replaces the options from the next frame on. The reader applies them once the current frame
// is released.
func (c *conn) Allow(options env.ConnOptions) {
	c.nextOptions.Store(&options)
	if c.isAccepted {
		c.network.markAuthenticated(c.slot)
	}
}

// BytesSent returns the number of bytes written.
func (c *conn) BytesSent() int64 { return c.sent.Load() }

// Send queues bytes to be written after the step.
func (c *conn) Send(parts [][]byte, sent func()) {
	if c.closing || c.dead {
		if sent != nil {
			c.network.host.Post(newSentEvent([]func(){sent}), true)
		}
		return
	}
	c.out = append(c.out, outgoing{parts, sent})
	c.markDirty()
}

// Close closes the connection after flushing queued data.
func (c *conn) Close() {
	if !c.closing && !c.dead {
		c.closing = true
		c.markDirty()
	}
}

func (c *conn) markDirty() {
	if !c.dirty {
		c.dirty = true
		c.network.dirty = append(c.network.dirty, c)
	}
}

// outputDone half-closes a closing connection once its output is flushed, and gives the peer time
// to read it. A full close with unread input would reset the connection and discard that output,
// which only resetsOnClose asks for.
func (c *conn) outputDone() {
	c.stopReading()
	if !c.resetsOnClose {
		c.transport.closeWrite()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lingering = true
	_ = c.transport.SetReadDeadline(c.lingerDeadline())
	c.postClose()
}

// fail ends the connection after an error. It may run on any goroutine.
func (c *conn) fail(err error) {
	c.mu.Lock()
	if c.cause == nil {
		c.cause = closedError(err)
	}
	c.lingering = true
	_ = c.transport.SetReadDeadline(time.Unix(1, 0))
	c.mu.Unlock()
	c.stopReading()
}

// setReadDeadline sets the read deadline unless the connection is closing.
func (c *conn) setReadDeadline(at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.lingering {
		_ = c.transport.SetReadDeadline(at)
	}
}

// setWriteTimeout sets the write deadline. It returns false if the connection is closing and has
// its own deadline.
func (c *conn) setWriteTimeout(within time.Duration) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closeRequested || c.readerDone {
		return false
	}
	_ = c.transport.SetWriteDeadline(time.Now().Add(within))
	return true
}

// readerEnded records that the reader has stopped.
func (c *conn) readerEnded(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.readerDone = true
	if c.cause == nil {
		c.cause = err
	}
	if c.writing {
		_ = c.transport.SetWriteDeadline(c.lingerDeadline())
		return // the writer posts the close
	}
	c.postClose()
}

// postClose posts the closeEvent to the loop, once. Requires: c.mu is held.
func (c *conn) postClose() {
	if !c.closePosted {
		c.closePosted = true
		c.network.host.Post((*closeEvent)(c), false)
	}
}

// stopReading stops frame delivery, and unblocks a reader that waits for frames to be released.
func (c *conn) stopReading() { c.readStoppedOnce.Do(func() { close(c.readStopped) }) }

// allowClose lets the reader close the socket.
func (c *conn) allowClose() { c.closableOnce.Do(func() { close(c.closable) }) }

// abort closes the socket immediately without notifying the handler. It is used at shutdown.
func (c *conn) abort() {
	c.stopReading()
	c.allowClose()
	_ = c.transport.Close()
}

// closeEvent is the input that calls a connection's OnClose.
type closeEvent conn

func (e *closeEvent) Happen() {
	c := (*conn)(e)
	if !c.closing {
		c.dead = true
	}
	if len(c.out) > 0 { // data queued earlier in this step is flushed first
		c.network.host.Post(e, false)
		return
	}
	c.mu.Lock()
	if c.writing { // the writer still owns data from an earlier step
		c.closePosted = false
		_ = c.transport.SetWriteDeadline(c.lingerDeadline())
		c.mu.Unlock()
		return
	}
	cause := c.cause
	c.mu.Unlock()
	if c.closing {
		cause = nil
	}
	c.dead = true
	c.allowClose()
	c.handler.OnClose(cause)
}

// frameBatch delivers the frames of one read as one input.
type frameBatch struct {
	conn   *conn
	frames []*env.Frame
}

func (b *frameBatch) Happen() {
	c := b.conn
	for i, f := range b.frames {
		b.frames[i] = nil
		if c.closing || c.dead {
			f.Release()
		} else {
			c.handler.OnFrame(f)
		}
	}
	b.conn, b.frames = nil, b.frames[:0]
	frameBatchPool.Put(b)
}

// frameBatchPool holds empty batches.
var frameBatchPool = sync.Pool{New: func() any { return new(frameBatch) }}

// inFlightLimit tracks the count and memory of a connection's unreleased frames, and blocks the
// reader at either limit.
type inFlightLimit struct {
	max           int64
	bytesMax      int64
	held          atomic.Int64
	bytes         atomic.Int64
	readerWaiting atomic.Bool
	wakeup        chan struct{}
}

// add counts a frame that is about to be delivered.
func (r *inFlightLimit) add(bytes int64) {
	r.held.Add(1)
	r.bytes.Add(bytes)
}

// remove uncounts a released frame.
func (r *inFlightLimit) remove(bytes int64) {
	r.bytes.Add(-bytes)
	r.held.Add(-1)
	if r.readerWaiting.CompareAndSwap(true, false) {
		select {
		case r.wakeup <- struct{}{}:
		default:
		}
	}
}

func (r *inFlightLimit) full() bool { return r.held.Load() >= r.max || r.bytes.Load() >= r.bytesMax }

// wait blocks until the connection is below its limits (true) or gone is closed (false).
func (r *inFlightLimit) wait(gone chan struct{}) bool {
	for r.full() {
		r.readerWaiting.Store(true)
		if !r.full() {
			r.readerWaiting.Store(false)
			break
		}
		select {
		case <-r.wakeup:
		case <-gone:
			return false
		}
	}
	return true
}

// lingerDeadline returns when a closing connection stops waiting for its peer.
func (c *conn) lingerDeadline() time.Time {
	if c.resetsOnClose {
		return time.Unix(1, 0)
	}
	return time.Now().Add(lingerTimeout)
}
