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

// The buffer limits of a connection. Beyond them, the sender blocks.
const (
	maxUnreadBytes = 1 << 20
	maxUnsentBytes = 1 << 20
)

// conn is a connection from the test's code to a broker. The simulated network delivers Kafka
// frames, which conn reassembles into a byte stream. The driver calls the env.ConnHandler methods,
// and any goroutine may call the net.Conn methods.
type conn struct {
	driver        *driver
	host          *clientHost
	id            uint64 // unique within the test
	remote        address
	readDeadline  deadline
	writeDeadline deadline
	dialResult    chan error    // receives nil on success
	readable      chan struct{} // signaled when data arrives or the connection ends
	writable      chan struct{} // signaled when buffer space frees up or the connection ends

	// Accessed only by the driver.
	simConn  env.Conn // nil until the dial completes
	deferred []func() // calls posted before then

	mu          sync.Mutex
	local       address
	unread      []byte
	heldFrame   *env.Frame // not released until unread has room, for backpressure
	unsentBytes int
	err         error // returned once unread is drained
	closed      bool  // Close was called
}

// address is a net.Addr.
type address string

// Network returns "tcp".
func (address) Network() string { return "tcp" }

// String returns HOST:PORT.
func (a address) String() string { return string(a) }

func newConn(d *driver, h *clientHost, number uint64, to string) *conn {
	return &conn{
		driver: d, host: h, id: number, remote: address(to),
		readDeadline: newDeadline(), writeDeadline: newDeadline(),
		dialResult: make(chan error, 1), readable: make(chan struct{}, 1), writable: make(chan struct{}, 1),
	}
}

// onDialed handles the result of the dial.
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

// post runs f on the driver once the connection is established.
func (c *conn) post(f func()) {
	c.driver.post(c.host.machine.Node, c.id, func() {
		if c.simConn == nil {
			c.deferred = append(c.deferred, f)
		} else {
			f()
		}
	})
}

// OnFrame buffers a frame from the broker.
func (c *conn) OnFrame(f *env.Frame) {
	c.mu.Lock()
	c.unread = binary.BigEndian.AppendUint32(c.unread, uint32(len(f.Bytes)))
	c.unread = append(c.unread, f.Bytes...)
	replaceEndpoints(c.unread[len(c.unread)-len(f.Bytes):], c.host.endpoints)
	if len(c.unread) > maxUnreadBytes && !c.closed {
		c.heldFrame = f
	} else {
		f.Release()
	}
	c.mu.Unlock()
	signal(c.readable)
}

// OnClose records the end of the connection.
func (c *conn) OnClose(err error) {
	c.mu.Lock()
	if c.err = err; err == nil {
		c.err = net.ErrClosed
	}
	c.mu.Unlock()
	signal(c.readable)
	signal(c.writable)
}

// OnMemoryPressure implements env.ConnHandler.
func (*conn) OnMemoryPressure() {}

// Read blocks until data from the broker is available.
func (c *conn) Read(p []byte) (int, error) {
	defer c.host.awaitResume()
	for {
		n, err := c.tryRead(p)
		if n > 0 || err != nil || len(p) == 0 {
			return n, err
		}
		select {
		case <-c.readable:
		case <-c.host.killed:
		case <-c.readDeadline.done():
			return 0, c.opError("read", os.ErrDeadlineExceeded)
		}
	}
}

// tryRead is a non-blocking Read. It returns 0 and nil if no data is available.
func (c *conn) tryRead(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.closed:
		signal(c.readable) // wake the next reader
		return 0, c.opError("read", net.ErrClosed)
	case c.host.isKilled():
		return 0, c.opError("read", errKilled)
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

// releaseHeldFrame resumes delivery once enough has been read. c.mu must be held.
func (c *conn) releaseHeldFrame() {
	if held := c.heldFrame; held != nil && (len(c.unread) < maxUnreadBytes/2 || c.closed) {
		c.heldFrame = nil
		c.post(held.Release)
	}
}

// Write sends bytes to the broker. It blocks while the send buffer is full.
func (c *conn) Write(p []byte) (int, error) {
	defer c.host.awaitResume()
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
		case <-c.host.killed:
		case <-c.writeDeadline.done():
			return 0, c.opError("write", os.ErrDeadlineExceeded)
		}
	}
}

// tryWrite is a non-blocking Write. It reports whether the buffer had room.
func (c *conn) tryWrite(p []byte) (bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed || c.err != nil {
		signal(c.writable) // wake the next writer
	}
	switch {
	case c.closed:
		return false, c.opError("write", net.ErrClosed)
	case c.host.isKilled():
		return false, c.opError("write", errKilled)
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

// Close closes the connection after all written bytes have been sent.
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

// systemError converts a simulated error to the one that a real connection would return.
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

// LocalAddr returns the client's address.
func (c *conn) LocalAddr() net.Addr {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.local
}

// RemoteAddr returns the broker's address.
func (c *conn) RemoteAddr() net.Addr { return c.remote }

// SetDeadline sets both deadlines.
func (c *conn) SetDeadline(t time.Time) error {
	c.readDeadline.set(t)
	c.writeDeadline.set(t)
	return nil
}

// SetReadDeadline sets the time after which reads fail.
func (c *conn) SetReadDeadline(t time.Time) error {
	c.readDeadline.set(t)
	return nil
}

// SetWriteDeadline sets the time after which writes fail.
func (c *conn) SetWriteDeadline(t time.Time) error {
	c.writeDeadline.set(t)
	return nil
}
