package net

import (
	stdnet "net"
	"sync"
	"sync/atomic"
	"time"

	"barnabas/core/env"
)

// conn is one connection. Its end takes these steps, whoever began it: the reader stops delivering, what is queued
// leaves (within lingerTimeout), OnClose is posted once, and only then the socket is closed.
type conn struct {
	network       *Network
	id            uint64
	transport     transport
	options       env.ConnOptions
	local, remote string
	peer          string
	isAccepted    bool  // by a listener
	slot          *slot // its share of the limits, when taken
	progress      readProgress
	reader        reader

	// The loop's alone.
	handler  env.ConnHandler
	out      []outgoing // sent in this step
	outBytes int
	dirty    bool // in network.dirty
	closing  bool // Close was called
	dead     bool // nothing is sent any more

	sent atomic.Int64 // bytes

	nextOptions atomic.Pointer[env.ConnOptions] // that the reader is to take over

	readStopped     chan struct{} // closed: no frame is delivered any more
	closable        chan struct{} // closed: the socket may be closed
	readStoppedOnce sync.Once
	closableOnce    sync.Once

	mu             sync.Mutex
	queue          []outgoing // the writer's
	writing        bool       // a writer goroutine runs
	closeRequested bool
	readerDone     bool
	closePosted    bool
	cause          error // why it ended, when we did not close it
	lingering      bool  // the deadlines are those of the end
}

// outgoing is one Send on its way.
type outgoing struct {
	parts [][]byte
	sent  func()
}

// newConn makes a connection of a socket. dialled is the HOST:PORT that was asked for, or "" if a listener took the connection.
func (n *Network) newConn(socket *stdnet.TCPConn, options env.ConnOptions, dialled string) (*conn, error) {
	c := &conn{
		network: n, id: n.ids.Add(1), options: options, isAccepted: dialled == "",
		local: socket.LocalAddr().String(), remote: socket.RemoteAddr().String(),
		readStopped: make(chan struct{}), closable: make(chan struct{}),
	}
	if err := c.initTransport(socket, dialled); err != nil {
		_ = socket.Close()
		return nil, err
	}
	c.reader.init(c)
	if !n.register(c) {
		_ = socket.Close()
		return nil, stdnet.ErrClosed
	}
	return c, nil
}

// start gives the connection its handler and begins to read. On the loop.
func (c *conn) start(handler env.ConnHandler) {
	c.handler = handler
	c.network.group.Go(c.readLoop)
}

// ID tells the connection apart.
func (c *conn) ID() uint64 { return c.id }

// LocalAddress is our end.
func (c *conn) LocalAddress() string { return c.local }

// RemoteAddress is the peer's end.
func (c *conn) RemoteAddress() string { return c.remote }

// Peer returns the subject of the client's certificate, or "".
func (c *conn) Peer() string { return c.peer }

// Allow has other options hold from the next frame on. The reader takes them over when the frame is released that is held now.
func (c *conn) Allow(options env.ConnOptions) {
	c.nextOptions.Store(&options)
	if c.isAccepted {
		c.network.markAuthenticated(c.slot)
	}
}

// BytesSent returns how much has left.
func (c *conn) BytesSent() int64 { return c.sent.Load() }

// Send queues bytes that leave after the step.
func (c *conn) Send(parts [][]byte, sent func()) {
	if c.closing || c.dead {
		if sent != nil {
			c.network.postSentCallbacks([]func(){sent})
		}
		return
	}
	c.out = append(c.out, outgoing{parts, sent})
	for _, p := range parts {
		c.outBytes += len(p)
	}
	c.markDirty()
}

// Close ends the connection after what was queued has left.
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

// outputDone runs when a connection that we close has nothing left to send. The peer is told, and has a while to read
// it: closing at once would destroy what it has not read yet, if we had not read all of its own.
func (c *conn) outputDone() {
	c.stopReading()
	c.transport.closeWrite()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lingering = true
	_ = c.transport.SetReadDeadline(lingerDeadline())
	c.postClose()
}

// fail ends the connection because a write failed. On the loop or the writer.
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

// setReadDeadline has reading end at a time, unless the connection is ending anyway.
func (c *conn) setReadDeadline(at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.lingering {
		_ = c.transport.SetReadDeadline(at)
	}
}

// setWriteTimeout has writing end after a while. It says false when the connection ends anyway, at a time of its own.
func (c *conn) setWriteTimeout(within time.Duration) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closeRequested || c.readerDone {
		return false
	}
	_ = c.transport.SetWriteDeadline(time.Now().Add(within))
	return true
}

// readerEnded notes that nothing is read any more.
func (c *conn) readerEnded(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.readerDone = true
	if c.cause == nil {
		c.cause = err
	}
	if c.writing {
		_ = c.transport.SetWriteDeadline(lingerDeadline())
		return // the writer posts the end
	}
	c.postClose()
}

// postClose tells the loop, once. Requires: c.mu is held.
func (c *conn) postClose() {
	if !c.closePosted {
		c.closePosted = true
		c.network.host.Post((*closeEvent)(c), false)
	}
}

// stopReading has the reader deliver no more frames, also one that waits for frames to be released.
func (c *conn) stopReading() { c.readStoppedOnce.Do(func() { close(c.readStopped) }) }

// allowClose lets the reader close the socket.
func (c *conn) allowClose() { c.closableOnce.Do(func() { close(c.closable) }) }

// abort gives the socket up at once, without telling anybody: the network ends.
func (c *conn) abort() {
	c.stopReading()
	c.allowClose()
	_ = c.transport.Close()
}

// closeEvent is the connection as the input that tells its handler of the end.
type closeEvent conn

func (e *closeEvent) Happen() {
	c := (*conn)(e)
	if !c.closing {
		c.dead = true
	}
	if len(c.out) > 0 { // sent in this very step, before this input: it leaves first
		c.network.host.Post(e, false)
		return
	}
	c.mu.Lock()
	if c.writing { // the step before left something to the writer, which owns it until it is sent
		c.closePosted = false
		_ = c.transport.SetWriteDeadline(lingerDeadline())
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

// frameBatch is the frames of one read, as one input.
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

// frameBatchPool holds emptied bursts.
var frameBatchPool = sync.Pool{New: func() any { return new(frameBatch) }}

// inFlightLimit counts the frames that are held, and their memory, and lets the reader wait for less.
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

// remove counts a frame that was released.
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

// wait returns when there is room (true) or gone is closed.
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

func lingerDeadline() time.Time { return time.Now().Add(lingerTimeout) }
