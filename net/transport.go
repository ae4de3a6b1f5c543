package net

import (
	stdnet "net"
	"syscall"
	"time"
)

// transport moves the bytes of one connection. What a connection can do to its socket stands here, so that nothing goes around encryption.
// The reader's goroutine reads. The loop and a writer write in turn.
type transport interface {
	// readInto reads into p. It waits for bytes, as shared does.
	readInto(p []byte) (int, error)
	// readPooled reads into a buffer from the pool, which the caller gives back.
	readPooled() (*readBuffer, int, error)
	// tryWrite sends what can leave without waiting, and returns how much that was. Only the loop calls it.
	tryWrite(out []outgoing) (int, error)
	// writeAll sends everything, as long as the peer takes some of it now and then.
	writeAll(buffers stdnet.Buffers) error
	// closeWrite tells the peer that nothing more comes. It does not wait.
	closeWrite()

	SetReadDeadline(at time.Time) error
	SetWriteDeadline(at time.Time) error
	// Close gives the socket up. It does not wait either.
	Close() error
}

// plainTransport is a carrier without encryption.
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
