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

// readBytes is how much one read takes at most.
const readBytes = 128 << 10

type readBuffer [readBytes]byte

// readBuffers are shared by all connections: one holds a buffer only from a read until its frames are cut.
var readBuffers = sync.Pool{New: func() any { return new(readBuffer) }}

// reader is the part of a connection that its reader goroutine owns.
type reader struct {
	conn     *conn
	splitter env.Splitter
	room     room
	ready    *burst // frames that are whole, not posted yet
	release  func(f *env.Frame)
	settle   func(f *env.Frame) // the release of one that exceeded the budget
	account  account
	exceeds  atomic.Bool  // a frame of its does that the loop has not released
	partial  atomic.Int64 // memory of the unfinished frame
	came     atomic.Int64 // bytes, ever
	whole    atomic.Int64 // frames, ever
	received int64        // of the unfinished frame
	since    time.Time    // when it began to come, without what was waited for memory
	begun    bool         // since and received are of it
	watched  bool         // the socket has a deadline
}

func (r *reader) prepare(c *conn) {
	r.conn = c
	r.account.budget = &c.network.budget
	r.splitter = env.NewSplitter(c.options.FrameBytesMax, (*charged)(r))
	r.room.max = int64(c.options.FramesHeldMax)
	r.room.bytesMax = heldBytesMax
	r.room.token = make(chan struct{}, 1)
	r.release, r.settle = r.released, r.settled
}

// heldBytesMax is how much a connection may have delivered that the loop has not released, before it is read further. It takes the
// requests that a client sends ahead, and keeps one connection from holding what all share.
const heldBytesMax = 16 << 20

// released gives a delivered frame's memory back. On the loop.
func (r *reader) released(f *env.Frame) {
	bytes := f.Charge
	(*charged)(r).Give(f)
	r.room.leave(bytes)
}

// settled does that, and lets another one exceed the budget.
func (r *reader) settled(f *env.Frame) {
	r.released(f)
	r.exceeds.Store(false)
	r.account.budget.settle()
}

// charged is the memory of a connection's frames: the network's, on the connection's account.
type charged reader

// Take waits when the budget is used up. What is there is posted before: it may be what others wait for.
func (m *charged) Take(size int) *env.Frame {
	n := int64(classBytes(size))
	if !m.account.take(n) {
		(*reader)(m).post()
		m.since = m.since.Add(m.account.await(n, m.conn.gone))
	}
	m.partial.Store(n)
	f := m.conn.network.memory.Take(size)
	f.Charge = n
	return f
}

func (m *charged) Give(f *env.Frame) {
	n, added := int64(cap(f.Bytes)), f.Charge-int64(cap(f.Bytes))
	if sized, ok := f.Facts.(env.Sized); ok && sized.MemoryBytes() > 0 {
		f.Facts = nil // too large to keep
	}
	m.conn.network.memory.Give(f)
	m.account.leave(n, added)
}

// read is the reader goroutine: it reads until the stream ends, then closes the socket when the loop has heard of it.
func (c *conn) read() {
	r := &c.reader
	err := r.untilEnd()
	r.drop()
	c.readerEnded(err)
	<-c.over
	_ = c.carrier.Close()
	if c.taken {
		c.network.giveBack(c.slot)
	}
	c.network.leave(c)
}

// drop gives up the unfinished frame. The socket may stay a while, for what is still to be sent.
func (r *reader) drop() {
	r.splitter.Drop()
	r.partial.Store(0)
	if r.account.end() {
		r.account.budget.settle()
	}
}

// errGone ends the reading of a connection whose frames nobody wants any more.
var errGone = errors.New("no frame is delivered any more")

// untilEnd returns why the stream ended, in the words of env.
func (r *reader) untilEnd() error {
	for {
		var err error
		gap := r.splitter.Gap() // may wait for memory, which is not the peer's time
		r.watch()
		if len(gap) >= readBytes {
			err = r.large(gap)
		} else {
			err = r.small()
		}
		r.answerStranger(err)
		switch {
		case err == nil:
		case errors.Is(err, errGone):
			r.drop()
			r.drain()
			return nil
		case errors.Is(err, os.ErrDeadlineExceeded):
			return fmt.Errorf("%w: %d bytes of a request came in %v and no more", env.ErrClosed, r.received, time.Since(r.since).Round(time.Second))
		case errors.Is(err, io.EOF) && r.splitter.Partial():
			return fmt.Errorf("%w inside a frame", env.ErrClosed)
		default:
			return closedError(err)
		}
	}
}

// watch has an unfinished frame come on: it has a while, and more for every byte that came.
func (r *reader) watch() {
	if !r.splitter.Partial() {
		r.begun = false
		if r.watched {
			r.watched = false
			r.conn.deadline(time.Time{})
		}
		return
	}
	if !r.begun {
		r.begun, r.since, r.received = true, time.Now(), 0
	}
	r.watched = true
	patience := r.conn.network.options.HalfSentTimeout + time.Duration(r.received)*time.Second/slowestBytes
	r.conn.deadline(r.since.Add(patience))
}

// slowestBytes is how many bytes of a frame must come a second, once HalfSentTimeout is over.
const slowestBytes = 16 << 10

// large reads straight into an unfinished frame.
func (r *reader) large(gap []byte) error {
	n, err := r.conn.carrier.into(gap)
	if err != nil {
		return err
	}
	r.received += int64(n)
	r.came.Add(int64(n))
	if f := r.splitter.Filled(n); f != nil {
		r.begun = false
		r.add(f)
	}
	r.post()
	return r.await()
}

// small reads through a shared buffer and delivers the frames that are whole.
func (r *reader) small() error {
	buffer, n, err := r.conn.carrier.shared()
	r.received += int64(n)
	r.came.Add(int64(n))
	if err == nil {
		err = r.cut(buffer[:n])
	}
	if buffer != nil {
		readBuffers.Put(buffer)
	}
	return err
}

func (r *reader) cut(p []byte) error {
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
		r.begun = false // the next one has its own time
		r.add(f)
		if r.room.full() {
			r.post()
			if err := r.await(); err != nil {
				return err
			}
		}
	}
	r.post()
	return r.await()
}

// add has a frame that is whole posted with the next ones.
func (r *reader) add(f *env.Frame) {
	r.partial.Store(0) // first: a look at many records takes long, and the peer has done its part
	r.whole.Add(1)
	f.Free = r.release
	if r.account.end() {
		f.Free = r.settle
		r.exceeds.Store(true)
	}
	if inspect := r.conn.options.Inspect; inspect != nil {
		f.Facts = inspect(f.Bytes, f.Facts)
		if sized, ok := f.Facts.(env.Sized); ok {
			if n := sized.MemoryBytes(); n > 0 {
				f.Charge += n
				r.account.add(n)
			}
		}
	}
	r.room.enter(f.Charge)
	if r.ready == nil {
		r.ready = bursts.Get().(*burst)
		r.ready.conn = r.conn
	}
	r.ready.frames = append(r.ready.frames, f)
}

// httpAnswer is for those who point a browser or a health check at the port.
const httpAnswer = "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nConnection: close\r\nContent-Length: 60\r\n\r\n" +
	"This port speaks Kafka's protocol. Use a Kafka client here.\n"

// answerStranger tells a peer that speaks HTTP what it has found. Nothing else was sent on the connection before.
func (r *reader) answerStranger(err error) {
	if err == nil {
		return // and no garbage for each read
	}
	var length *env.LengthError
	if errors.As(err, &length) && length.Speaks() == env.HTTP {
		_ = r.conn.carrier.writeAll(stdnet.Buffers{[]byte(httpAnswer)})
		r.conn.carrier.endWriting()
	}
}

// post hands the frames that are ready to the loop.
func (r *reader) post() {
	if r.ready != nil {
		r.conn.network.host.Post(r.ready, false)
		r.ready = nil
	}
}

// await returns when one more frame may be delivered, or errGone when none may.
func (r *reader) await() error {
	if r.room.full() {
		r.account.waits.Store(true)
		room := r.room.wait(r.conn.gone)
		r.account.waits.Store(false)
		if !room {
			return errGone
		}
	}
	if allowed := r.conn.allowed.Load(); allowed != nil {
		r.conn.allowed.Store(nil)
		r.conn.options = *allowed
		r.splitter.Allow(allowed.FrameBytesMax)
		r.room.max = int64(allowed.FramesHeldMax)
	}
	select {
	case <-r.conn.gone:
		return errGone
	default:
		return nil
	}
}

// drain throws away what the peer still sends, until it closes or the deadline of outputDone passes.
func (r *reader) drain() {
	for {
		buffer, _, err := r.conn.carrier.shared()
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
