package net

import (
	stdnet "net"
	"syscall"
	"time"
)

// transport carries the bytes of one connection. All socket operations go through it, so that
// nothing can bypass encryption. The reader reads; a step's flush and the writer goroutine take
// turns writing.
type transport interface {
	scheduler

	// readInto reads into p. Like readPooled, it blocks until data arrives.
	readInto(p []byte) (int, error)
	// readPooled reads into a pooled buffer, which the caller returns.
	readPooled() (*readBuffer, int, error)
	// tryWrite writes what it can without blocking, and returns the byte count. If isBuffered is
	// true, some of those bytes reach the socket only with the next writeAll.
	tryWrite(w *directWrite, out []outgoing) (n int, isBuffered bool, err error)
	// writeAll writes everything, as long as the peer keeps making progress.
	writeAll(buffers stdnet.Buffers) error
	// closeWrite half-closes the connection without blocking.
	closeWrite()

	SetReadDeadline(at time.Time) error
	SetWriteDeadline(at time.Time) error
	// Close closes the socket without blocking.
	Close() error
}

// scheduler decides where a connection's reader runs. poll.Socket documents its methods.
type scheduler interface {
	Serve(read func())
	Detach()
	IsOnPoller() bool
	MarkDrained()
}

// ownGoroutine is the scheduler that gives the reader a goroutine.
type ownGoroutine struct{}

func (ownGoroutine) Serve(read func()) { go read() }
func (ownGoroutine) Detach()           {}
func (ownGoroutine) IsOnPoller() bool  { return false }
func (ownGoroutine) MarkDrained()      {}

// socket is a TCP connection that either Go's poller or one of Options.Pollers serves.
type socket interface {
	scheduler
	syscall.RawConn
	// writeBuffers writes and consumes the buffers, until an error or the write deadline.
	writeBuffers(buffers *stdnet.Buffers) (int64, error)

	SetReadDeadline(at time.Time) error
	SetWriteDeadline(at time.Time) error
	CloseWrite() error
	Close() error
}

// goSocket is a socket that Go's poller serves.
type goSocket struct {
	ownGoroutine
	syscall.RawConn
	tcp *stdnet.TCPConn
}

func (s *goSocket) writeBuffers(b *stdnet.Buffers) (int64, error) { return b.WriteTo(s.tcp) }
func (s *goSocket) SetReadDeadline(at time.Time) error            { return s.tcp.SetReadDeadline(at) }

func (s *goSocket) SetWriteDeadline(at time.Time) error { return s.tcp.SetWriteDeadline(at) }
func (s *goSocket) CloseWrite() error                   { return s.tcp.CloseWrite() }
func (s *goSocket) Close() error                        { return s.tcp.Close() }

// plainTransport is the transport for plaintext.
type plainTransport struct {
	socket
	conn   *conn
	readOp socketRead
}

// newSocket moves the connection to one of Options.Pollers, or else leaves it with Go's poller.
func (n *Network) newSocket(tcp *stdnet.TCPConn) (socket, error) {
	if polled := adopt(&n.options, tcp); polled != nil {
		return polled, nil
	}
	raw, err := tcp.SyscallConn()
	return &goSocket{RawConn: raw, tcp: tcp}, err
}

func newPlainTransport(c *conn, tcp *stdnet.TCPConn) (*plainTransport, error) {
	s, err := c.network.newSocket(tcp)
	if err != nil {
		return nil, err
	}
	p := &plainTransport{socket: s, conn: c}
	p.readOp.prepare()
	return p, nil
}

func (p *plainTransport) readInto(gap []byte) (int, error) { return p.readOp.readInto(p.socket, gap) }

func (p *plainTransport) readPooled() (*readBuffer, int, error) { return p.readOp.readPooled(p.socket) }

func (p *plainTransport) tryWrite(w *directWrite, out []outgoing) (int, bool, error) {
	n, err := w.write(p.socket, out)
	return n, false, err
}

func (p *plainTransport) writeAll(buffers stdnet.Buffers) error {
	return p.conn.retryWrite(func() (int64, error) { return p.writeBuffers(&buffers) })
}

func (p *plainTransport) closeWrite() { _ = p.CloseWrite() }
