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

// readBufferBytes is how much one read takes at most.
const readBufferBytes = 128 << 10

type readBuffer [readBufferBytes]byte

// readBuffers are shared by all connections: one holds a buffer only from a read until its frames are cut.
var readBuffers = sync.Pool{New: func() any { return new(readBuffer) }}

// reader is the part of a connection that its reader goroutine owns.
type reader struct {
	conn             *conn
	splitter         env.Splitter
	inFlight         inFlightLimit
	ready            *frameBatch // frames that are whole, not posted yet
	release          func(f *env.Frame)
	releaseOverdraft func(f *env.Frame) // the release of one that exceeded the budget
	account          account
	holdsOverdraft   atomic.Bool  // a frame of its does that the loop has not released
	partialBytes     atomic.Int64 // memory of the unfinished frame
	totalBytes       atomic.Int64 // bytes, ever
	totalFrames      atomic.Int64 // frames, ever
	received         int64        // of the unfinished frame
	frameStart       time.Time    // when it began to come, without what was waited for memory
	inFrame          bool         // since and received are of it
	hasDeadline      bool         // the socket has a deadline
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

// heldBytesMax is how much a connection may have delivered that the loop has not released, before it is read further. It takes the
// requests that a client sends ahead, and keeps one connection from holding what all share.
const heldBytesMax = 16 << 20

// onRelease gives a delivered frame's memory back. On the loop.
func (r *reader) onRelease(f *env.Frame) {
	bytes := f.Charge
	(*budgetedMemory)(r).Give(f)
	r.inFlight.remove(bytes)
}

// onOverdraftRelease does that, and lets another one exceed the budget.
func (r *reader) onOverdraftRelease(f *env.Frame) {
	r.onRelease(f)
	r.holdsOverdraft.Store(false)
	r.account.budget.endOverdraft()
}

// budgetedMemory is the memory of a connection's frames: the network's, on the connection's account.
type budgetedMemory reader

// Take waits when the budget is used up. What is there is posted before: it may be what others wait for.
func (m *budgetedMemory) Take(size int) *env.Frame {
	n := int64(classBytes(size))
	if !m.account.tryAcquire(n) {
		(*reader)(m).post()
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
		f.Facts = nil // too large to keep
	}
	m.conn.network.frames.Give(f)
	m.account.release(n, added)
}

// readLoop is the reader goroutine: it reads until the stream ends, then closes the socket when the loop has heard of it.
func (c *conn) readLoop() {
	r := &c.reader
	err := r.readUntilError()
	r.dropPartialFrame()
	c.readerEnded(err)
	<-c.closable
	_ = c.transport.Close()
	if c.isAccepted {
		c.network.releaseSlot(c.slot)
	}
	c.network.unregister(c)
}

// dropPartialFrame gives up the unfinished frame. The socket may stay a while, for what is still to be sent.
func (r *reader) dropPartialFrame() {
	r.splitter.Drop()
	r.partialBytes.Store(0)
	if r.account.endFrame() {
		r.account.budget.endOverdraft()
	}
}

// errReadStopped ends the reading of a connection whose frames nobody wants any more.
var errReadStopped = errors.New("no frame is delivered any more")

// readUntilError returns why the stream ended, in the words of env.
func (r *reader) readUntilError() error {
	for {
		var err error
		gap := r.splitter.Unfilled() // may wait for memory, which is not the peer's time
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
			return fmt.Errorf("%w: %d bytes of a request came in %v and no more", env.ErrClosed, r.received, time.Since(r.frameStart).Round(time.Second))
		case errors.Is(err, io.EOF) && r.splitter.Partial():
			return fmt.Errorf("%w inside a frame", env.ErrClosed)
		default:
			return closedError(err)
		}
	}
}

// updateDeadline has an unfinished frame come on: it has a while, and more for every byte that came.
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

// minBytesPerSecond is how many bytes of a frame must come a second, once PartialFrameTimeout is over.
const minBytesPerSecond = 16 << 10

// readDirect reads straight into an unfinished frame.
func (r *reader) readDirect(gap []byte) error {
	n, err := r.conn.transport.readInto(gap)
	if err != nil {
		return err
	}
	r.received += int64(n)
	r.totalBytes.Add(int64(n))
	if f := r.splitter.Filled(n); f != nil {
		r.inFrame = false
		r.addFrame(f)
	}
	r.post()
	return r.awaitCapacity()
}

// readBuffered reads through a shared buffer and delivers the frames that are whole.
func (r *reader) readBuffered() error {
	buffer, n, err := r.conn.transport.readPooled()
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
		r.inFrame = false // the next one has its own time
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

// addFrame has a frame that is whole posted with the next ones.
func (r *reader) addFrame(f *env.Frame) {
	r.partialBytes.Store(0) // first: a look at many records takes long, and the peer has done its part
	r.totalFrames.Add(1)
	f.Free = r.release
	if r.account.endFrame() {
		f.Free = r.releaseOverdraft
		r.holdsOverdraft.Store(true)
	}
	if inspect := r.conn.options.Inspect; inspect != nil {
		f.Facts = inspect(f.Bytes, f.Facts)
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

// httpResponse is for those who point a browser or a health check at the port.
const httpResponse = "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nConnection: close\r\nContent-Length: 60\r\n\r\n" +
	"This port speaks Kafka's protocol. Use a Kafka client here.\n"

// respondToHTTP tells a peer that speaks HTTP what it has found. Nothing else was sent on the connection before.
func (r *reader) respondToHTTP(err error) {
	if err == nil {
		return // and no garbage for each read
	}
	var length *env.LengthError
	if errors.As(err, &length) && length.GuessProtocol() == env.HTTP {
		_ = r.conn.transport.writeAll(stdnet.Buffers{[]byte(httpResponse)})
		r.conn.transport.closeWrite()
	}
}

// post hands the frames that are ready to the loop.
func (r *reader) post() {
	if r.ready != nil {
		r.conn.network.host.Post(r.ready, false)
		r.ready = nil
	}
}

// awaitCapacity returns when one more frame may be delivered, or errReadStopped when none may.
func (r *reader) awaitCapacity() error {
	if r.inFlight.full() {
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

// drain throws away what the peer still sends, until it closes or the deadline of outputDone passes.
func (r *reader) drain() {
	for {
		buffer, _, err := r.conn.transport.readPooled()
		if buffer != nil {
			readBuffers.Put(buffer)
		}
		if err != nil {
			return
		}
	}
}

// closedError says in the words of env that the peer or the network ended the connection.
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
