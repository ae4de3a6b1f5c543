package clustertest

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"barnabas/core/env"
	"barnabas/sim/simnet"
)

// A connection holds so many bytes that the test's code has not read, or that have not left, before the other side has to wait.
const (
	maxUnreadBytes = 1 << 20
	maxUnsentBytes = 1 << 20
)

// conn is a connection of the test's own code to a broker. The simulated network hands out the frames of Kafka's protocol, and they are put
// together to a stream again here. The driver calls the methods of env.ConnHandler, and any goroutine those of net.Conn.
type conn struct {
	driver        *driver
	id            uint64 // among those of the test
	remote        address
	readDeadline  deadline
	writeDeadline deadline
	dialResult    chan error    // nil, or why there is no connection
	readable      chan struct{} // there is more to read, or an end
	writable      chan struct{} // there is room to write, or an end

	// Of the driver alone.
	simConn  env.Conn // nil: it is not there yet
	deferred []func() // what was done to it before

	mu          sync.Mutex
	local       address
	unread      []byte
	heldFrame   *env.Frame // its memory is kept until there is room for more
	unsentBytes int
	err         error // why nothing comes behind unread
	closed      bool  // by the test's code
}

// address is a net.Addr.
type address string

// Network returns "tcp".
func (address) Network() string { return "tcp" }

// String returns HOST:PORT.
func (a address) String() string { return string(a) }

func newConn(d *driver, number uint64, to string) *conn {
	return &conn{
		driver: d, id: number, remote: address(to), readDeadline: newDeadline(), writeDeadline: newDeadline(),
		dialResult: make(chan error, 1), readable: make(chan struct{}, 1), writable: make(chan struct{}, 1),
	}
}

// onDialed is told how the dial went.
func (c *conn) onDialed(end env.Conn, err error) {
	if err != nil {
		c.OnClose(err)
		c.dialResult <- systemError("connect", err)
		return
	}
	c.mu.Lock()
	c.local = address(end.LocalAddress())
	c.mu.Unlock()
	c.simConn = end
	for _, f := range c.deferred {
		f()
	}
	c.deferred = nil
	c.dialResult <- nil
}

// post has the driver do something to the connection, as soon as it is there.
func (c *conn) post(f func()) {
	c.driver.post(c.id, func() {
		if c.simConn == nil {
			c.deferred = append(c.deferred, f)
		} else {
			f()
		}
	})
}

// OnFrame takes what a broker has sent.
func (c *conn) OnFrame(f *env.Frame) {
	c.mu.Lock()
	c.unread = binary.BigEndian.AppendUint32(c.unread, uint32(len(f.Bytes)))
	c.unread = append(c.unread, f.Bytes...)
	if len(c.unread) > maxUnreadBytes && !c.closed {
		c.heldFrame = f
	} else {
		f.Release()
	}
	c.mu.Unlock()
	signal(c.readable)
}

// OnClose is told of the end.
func (c *conn) OnClose(err error) {
	c.mu.Lock()
	if c.err = err; err == nil {
		c.err = net.ErrClosed
	}
	c.mu.Unlock()
	signal(c.readable)
	signal(c.writable)
}

// Read waits for bytes of the broker.
func (c *conn) Read(p []byte) (int, error) {
	for {
		n, err := c.tryRead(p)
		if n > 0 || err != nil || len(p) == 0 {
			return n, err
		}
		select {
		case <-c.readable:
		case <-c.readDeadline.done():
			return 0, c.opError("read", os.ErrDeadlineExceeded)
		}
	}
}

// tryRead takes what is there, if anything is.
func (c *conn) tryRead(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.closed:
		signal(c.readable) // for the next reader
		return 0, c.opError("read", net.ErrClosed)
	case c.readDeadline.isExpired():
		return 0, c.opError("read", os.ErrDeadlineExceeded)
	case len(c.unread) > 0:
		n := copy(p, c.unread)
		if c.unread = c.unread[n:]; len(c.unread) == 0 {
			c.unread = nil
		}
		c.releaseHeldFrame()
		return n, nil
	case c.err == nil:
		return 0, nil
	}
	signal(c.readable)
	if errors.Is(c.err, env.ErrClosed) && !errors.Is(c.err, simnet.ErrReset) {
		return 0, io.EOF
	}
	return 0, c.opError("read", systemError("read", c.err))
}

// releaseHeldFrame lets the network go on when the test's code has read enough. Requires: mu is held.
func (c *conn) releaseHeldFrame() {
	if held := c.heldFrame; held != nil && (len(c.unread) < maxUnreadBytes/2 || c.closed) {
		c.heldFrame = nil
		c.post(held.Release)
	}
}

// Write hands bytes to the network. It waits while those before them can't leave.
func (c *conn) Write(p []byte) (int, error) {
	for {
		done, err := c.tryWrite(p)
		if err != nil {
			return 0, err
		}
		if done {
			return len(p), nil
		}
		select {
		case <-c.writable:
		case <-c.writeDeadline.done():
			return 0, c.opError("write", os.ErrDeadlineExceeded)
		}
	}
}

// tryWrite says whether there was room for the bytes.
func (c *conn) tryWrite(p []byte) (bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed || c.err != nil {
		signal(c.writable) // for the next writer
	}
	switch {
	case c.closed:
		return false, c.opError("write", net.ErrClosed)
	case c.writeDeadline.isExpired():
		return false, c.opError("write", os.ErrDeadlineExceeded)
	case c.err != nil:
		return false, c.opError("write", systemError("write", c.err))
	case c.unsentBytes >= maxUnsentBytes:
		return false, nil
	}
	c.unsentBytes += len(p)
	parts := [][]byte{append([]byte(nil), p...)}
	c.post(func() {
		c.simConn.Send(parts, func() {
			c.mu.Lock()
			c.unsentBytes -= len(parts[0])
			c.mu.Unlock()
			signal(c.writable)
		})
	})
	return true, nil
}

// Close ends the connection when all that was written has left.
func (c *conn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return c.opError("close", net.ErrClosed)
	}
	c.closed = true
	c.releaseHeldFrame()
	c.post(func() { c.simConn.Close() })
	signal(c.readable)
	signal(c.writable)
	return c.SetDeadline(time.Time{})
}

func (c *conn) opError(what string, err error) error {
	return &net.OpError{Op: what, Net: "tcp", Addr: c.remote, Err: err}
}

// systemError returns the error that a real connection would have.
func systemError(call string, err error) error {
	switch {
	case errors.Is(err, env.ErrRefused):
		return os.NewSyscallError(call, syscall.ECONNREFUSED)
	case errors.Is(err, env.ErrNoResponse):
		return os.NewSyscallError(call, syscall.ETIMEDOUT)
	case errors.Is(err, env.ErrClosed):
		return os.NewSyscallError(call, syscall.ECONNRESET)
	}
	return err
}

// LocalAddr returns the end of the test's code.
func (c *conn) LocalAddr() net.Addr {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.local
}

// RemoteAddr returns the broker's end.
func (c *conn) RemoteAddr() net.Addr { return c.remote }

// SetDeadline sets both deadlines.
func (c *conn) SetDeadline(t time.Time) error {
	c.readDeadline.set(t)
	c.writeDeadline.set(t)
	return nil
}

// SetReadDeadline has reads fail from then on.
func (c *conn) SetReadDeadline(t time.Time) error {
	c.readDeadline.set(t)
	return nil
}

// SetWriteDeadline has writes fail from then on.
func (c *conn) SetWriteDeadline(t time.Time) error {
	c.writeDeadline.set(t)
	return nil
}
