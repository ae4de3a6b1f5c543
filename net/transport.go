package net

import (
	stdnet "net"
	"syscall"
	"time"
)

// transport carries the bytes of one connection. All socket operations go through it, so that
// nothing can bypass encryption. The reader goroutine reads; the loop and the writer goroutine take
// turns writing.
type transport interface {
	// readInto reads into p. Like readPooled, it blocks until data arrives.
	readInto(p []byte) (int, error)
	// readPooled reads into a pooled buffer, which the caller returns.
	readPooled() (*readBuffer, int, error)
	// tryWrite writes what it can without blocking, and returns the byte count. Only the loop calls
	// it.
	tryWrite(out []outgoing) (int, error)
	// writeAll writes everything, as long as the peer keeps making progress.
	writeAll(buffers stdnet.Buffers) error
	// closeWrite half-closes the connection without blocking.
	closeWrite()

	SetReadDeadline(at time.Time) error
	SetWriteDeadline(at time.Time) error
	// Close closes the socket without blocking.
	Close() error
}

// plainTransport is the transport for plaintext.
type plainTransport struct {
	*stdnet.TCPConn
	conn   *conn
	raw    syscall.RawConn
	readOp socketRead
}

func newPlainTransport(c *conn, socket *stdnet.TCPConn) (*plainTransport, error) {
	raw, err := socket.SyscallConn()
	if err != nil {
		return nil, err
	}
	p := &plainTransport{TCPConn: socket, conn: c, raw: raw}
	p.readOp.prepare()
	return p, nil
}

func (p *plainTransport) readInto(gap []byte) (int, error) { return p.readOp.readInto(p, gap) }

func (p *plainTransport) readPooled() (*readBuffer, int, error) { return p.readOp.readPooled(p) }

func (p *plainTransport) tryWrite(out []outgoing) (int, error) {
	return p.conn.network.directWrite.write(p.raw, out)
}

func (p *plainTransport) writeAll(buffers stdnet.Buffers) error {
	return p.conn.retryWrite(func() (int64, error) { return buffers.WriteTo(p.TCPConn) })
}

func (p *plainTransport) closeWrite() { _ = p.CloseWrite() }
