package net

import (
	"errors"
	"fmt"
	"io"
	stdnet "net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"barnabas/core/env"
)

// readBufferBytes is the maximum size of one buffered read.
const readBufferBytes = 128 << 10

type readBuffer [readBufferBytes]byte

// readBuffers is shared by all connections. A connection holds a buffer only until it has split the
// data into frames.
var readBuffers = sync.Pool{New: func() any { return new(readBuffer) }}

// reader is the part of a connection that its reader owns.
type reader struct {
	conn             *conn
	splitter         env.Splitter
	inFlight         inFlightLimit
	ready            *frameBatch // complete frames not posted yet
	release          func(f *env.Frame)
	releaseOverdraft func(f *env.Frame) // the Free function of a frame that overdrew the budget
	account          account
	holdsOverdraft   atomic.Bool  // an unreleased frame of this reader holds the overdraft
	partialBytes     atomic.Int64 // memory of the partial frame
	totalBytes       atomic.Int64 // received since the connection opened
	totalFrames      atomic.Int64 // completed since the connection opened
	received         int64        // bytes of the partial frame
	frameStart       time.Time    // when the partial frame began, shifted by any time spent waiting for memory
	inFrame          bool         // frameStart and received are valid
	pace             uploadPace
	hasQueued        bool // the partial frame has waited in admitUpload
	hasDeadline      bool // the socket has a read deadline
}

func (r *reader) init(c *conn) {
	r.conn = c
	r.account.budget = &c.network.budget
	r.splitter = env.NewSplitter(c.options.FrameBytesMax, (*budgetedMemory)(r))
	r.inFlight.max = int64(c.options.FramesHeldMax)
	r.inFlight.bytesMax = heldBytesMax
	r.inFlight.wakeup = make(chan struct{}, 1)
	r.release, r.releaseOverdraft = r.onRelease, r.onOverdraftRelease
}

// heldBytesMax bounds a connection's delivered but unreleased frames. It leaves room for pipelined
// requests, and keeps one connection from monopolizing the shared budget.
const heldBytesMax = 16 << 20

// onRelease frees a delivered frame. It runs on the loop.
func (r *reader) onRelease(f *env.Frame) {
	bytes := f.Charge
	(*budgetedMemory)(r).Give(f)
	r.inFlight.remove(bytes)
}

// onOverdraftRelease frees a delivered frame that overdrew the budget, and ends the overdraft.
func (r *reader) onOverdraftRelease(f *env.Frame) {
	r.onRelease(f)
	r.holdsOverdraft.Store(false)
	r.account.budget.endOverdraft()
}

// budgetedMemory allocates frames from the network's pool and charges them to the connection's
// account.
type budgetedMemory reader

// Take blocks while the budget is exhausted. It first posts any complete frames, since others may
// be waiting for their memory.
func (m *budgetedMemory) Take(size int) *env.Frame {
	n := int64(classBytes(size))
	if size > readBufferBytes { // allocating it and copying into it take long
		m.conn.transport.Detach()
	}
	(*reader)(m).admitUpload(n)
	if !m.account.tryAcquire(n) {
		(*reader)(m).post()
		m.conn.transport.Detach()
		m.frameStart = m.frameStart.Add(m.account.acquire(n, m.conn.readStopped))
	}
	m.partialBytes.Store(n)
	f := m.conn.network.frames.Take(size)
	f.Charge = n
	return f
}

func (m *budgetedMemory) Give(f *env.Frame) {
	n, added := int64(cap(f.Bytes)), f.Charge-int64(cap(f.Bytes))
	if sized, ok := f.Facts.(env.Sized); ok && sized.MemoryBytes() > 0 {
		f.Facts = nil // too large to pool
	}
	m.conn.network.frames.Give(f)
	m.account.release(n, added)
}

// readLoop is the reader. It reads until the stream ends, and closes the socket once the loop has
// handled the close. It may run on a poller, and detaches before it blocks or does bulk work.
func (c *conn) readLoop() {
	r := &c.reader
	err := r.readUntilError()
	c.transport.Detach()
	r.dropPartialFrame()
	c.readerEnded(err)
	<-c.closable
	_ = c.transport.Close()
	if c.isAccepted {
		c.network.releaseSlot(c.slot)
	}
	c.network.unregister(c)
}

// dropPartialFrame frees the partial frame. The socket may linger for unsent data.
func (r *reader) dropPartialFrame() {
	r.splitter.Drop()
	r.partialBytes.Store(0)
	if r.account.endFrame() {
		r.account.budget.endOverdraft()
	}
}

// errReadStopped ends the reader after stopReading.
var errReadStopped = errors.New("reading has stopped")

// readUntilError reads frames and returns why the stream ended, as an env error.
func (r *reader) readUntilError() error {
	for {
		var err error
		gap := r.splitter.Unfilled() // may wait for memory, which does not count against the peer
		r.updateDeadline()
		if len(gap) >= readBufferBytes {
			err = r.readDirect(gap)
		} else {
			err = r.readBuffered()
		}
		r.respondToHTTP(err)
		switch {
		case err == nil:
		case errors.Is(err, errReadStopped):
			r.dropPartialFrame()
			r.drain()
			return nil
		case errors.Is(err, os.ErrDeadlineExceeded):
			return fmt.Errorf("%w: a request stalled after %d bytes and %v", env.ErrClosed, r.received, time.Since(r.frameStart).Round(time.Second))
		case errors.Is(err, io.EOF) && r.splitter.Partial():
			return fmt.Errorf("%w inside a frame", env.ErrClosed)
		case errors.Is(err, io.EOF) && r.conn.isAccepted:
			r.awaitResponses()
			return closedError(err)
		default:
			return closedError(err)
		}
	}
}

// awaitResponses gives the handler lingerTimeout to release its frames, because a client that has
// closed only its sending side still reads. Most have closed both, so long polls complete at once.
func (r *reader) awaitResponses() {
	if r.inFlight.held.Load() == 0 {
		return
	}
	c := r.conn
	c.transport.Detach()
	c.network.host.Post((*pressureEvent)(c), false)
	timeout := time.AfterFunc(lingerTimeout, c.stopReading)
	defer timeout.Stop()
	r.inFlight.max = 1
	r.inFlight.wait(c.readStopped)
}

// updateDeadline sets the read deadline for a partial frame: a base timeout plus an allowance per
// byte received.
func (r *reader) updateDeadline() {
	if !r.splitter.Partial() {
		r.inFrame = false
		if r.hasDeadline {
			r.hasDeadline = false
			r.conn.setReadDeadline(time.Time{})
		}
		return
	}
	if !r.inFrame {
		r.inFrame, r.frameStart, r.received = true, time.Now(), 0
	}
	r.hasDeadline = true
	patience := r.conn.network.options.PartialFrameTimeout + time.Duration(r.received)*time.Second/minBytesPerSecond
	r.conn.setReadDeadline(r.frameStart.Add(patience))
}

// minBytesPerSecond is the rate at which a frame must arrive after PartialFrameTimeout.
const minBytesPerSecond = 16 << 10

// readDirect reads directly into a partial frame.
func (r *reader) readDirect(gap []byte) error {
	n, err := r.conn.transport.readInto(gap)
	r.conn.transport.Detach()
	if err != nil {
		return err
	}
	r.received += int64(n)
	r.totalBytes.Add(int64(n))
	if f := r.splitter.Filled(n); f != nil {
		r.addFrame(f)
	}
	r.post()
	return r.awaitCapacity()
}

// readBuffered reads through a pooled buffer and delivers the complete frames.
func (r *reader) readBuffered() error {
	buffer, n, err := r.conn.transport.readPooled()
	if n == readBufferBytes {
		r.conn.transport.Detach()
	}
	r.received += int64(n)
	r.totalBytes.Add(int64(n))
	if err == nil {
		err = r.splitFrames(buffer[:n])
	}
	if buffer != nil {
		readBuffers.Put(buffer)
	}
	return err
}

func (r *reader) splitFrames(p []byte) error {
	for len(p) > 0 {
		f, rest, err := r.splitter.Next(p)
		if err != nil {
			r.post()
			return err
		}
		p = rest
		if f == nil {
			break
		}
		r.addFrame(f)
		if r.inFlight.full() {
			r.post()
			if err := r.awaitCapacity(); err != nil {
				return err
			}
		}
	}
	r.post()
	return r.awaitCapacity()
}

// addFrame adds a complete frame to the next batch.
func (r *reader) addFrame(f *env.Frame) {
	r.recordPace(len(f.Bytes))
	r.inFrame = false       // the next frame gets its own deadline
	r.partialBytes.Store(0) // before Inspect, which can be slow and must not count as a stall
	r.totalFrames.Add(1)
	f.Free = r.release
	if r.account.endFrame() {
		f.Free = r.releaseOverdraft
		r.holdsOverdraft.Store(true)
	}
	if r.conn.options.Inspect != nil {
		r.inspect(f)
		if sized, ok := f.Facts.(env.Sized); ok {
			if n := sized.MemoryBytes(); n > 0 {
				f.Charge += n
				r.account.charge(n)
			}
		}
	}
	r.inFlight.add(f.Charge)
	if r.ready == nil {
		r.ready = frameBatchPool.Get().(*frameBatch)
		r.ready.conn = r.conn
	}
	r.ready.frames = append(r.ready.frames, f)
}

// inspect sets a frame's Facts, off the poller unless that is quick.
func (r *reader) inspect(f *env.Frame) {
	c, isDone := r.conn, false
	if c.transport.IsOnPoller() && c.options.TryInspect != nil && len(f.Bytes) <= readBufferBytes {
		f.Facts, isDone = c.options.TryInspect(f.Bytes, f.Facts)
	}
	if !isDone {
		c.transport.Detach()
		f.Facts = c.options.Inspect(f.Bytes, f.Facts)
	}
}

// httpResponse is sent to a browser or health check that connects to the Kafka port.
const httpResponse = "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nConnection: close\r\nContent-Length: 60\r\n\r\n" +
	"This port speaks Kafka's protocol. Use a Kafka client here.\n"

// respondToHTTP sends httpResponse if the peer spoke HTTP. Nothing has been sent on the connection
// before.
func (r *reader) respondToHTTP(err error) {
	if err == nil {
		return // avoids an allocation per read
	}
	var length *env.LengthError
	if errors.As(err, &length) && length.GuessProtocol() == env.HTTP {
		r.conn.transport.Detach()
		_ = r.conn.transport.writeAll(stdnet.Buffers{[]byte(httpResponse)})
		r.conn.transport.closeWrite()
	}
}

// post delivers the complete frames to the loop.
func (r *reader) post() {
	switch h := r.conn.network.host; {
	case r.ready == nil:
	case r.conn.transport.IsOnPoller():
		h.Queue(r.ready, false)
	default:
		h.Post(r.ready, false)
	}
	r.ready = nil
}

// awaitCapacity blocks until another frame may be delivered. It returns errReadStopped if reading
// has stopped.
func (r *reader) awaitCapacity() error {
	if r.inFlight.full() {
		r.conn.transport.Detach()
		r.account.isWaiting.Store(true)
		room := r.inFlight.wait(r.conn.readStopped)
		r.account.isWaiting.Store(false)
		if !room {
			return errReadStopped
		}
	}
	if allowed := r.conn.nextOptions.Load(); allowed != nil {
		r.conn.nextOptions.Store(nil)
		r.conn.options = *allowed
		r.splitter.SetMaxFrameBytes(allowed.FrameBytesMax)
		r.inFlight.max = int64(allowed.FramesHeldMax)
	}
	select {
	case <-r.conn.readStopped:
		return errReadStopped
	default:
		return nil
	}
}

// drain discards input until the peer closes or the deadline set by outputDone passes.
func (r *reader) drain() {
	for {
		buffer, _, err := r.conn.transport.readPooled()
		r.conn.transport.Detach()
		if buffer != nil {
			readBuffers.Put(buffer)
		}
		if err != nil {
			return
		}
	}
}

// closedError converts a socket error to an env error.
func closedError(err error) error {
	switch {
	case errors.Is(err, io.EOF):
		return env.ErrClosed
	case errors.Is(err, env.ErrFrameLength):
		return err
	default:
		return fmt.Errorf("%w: %w", env.ErrClosed, err)
	}
}
