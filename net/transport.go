package net

import (
	stdnet "net"
	"syscall"
	"time"
)

// carrier moves the bytes of one connection. What a connection can do to its socket stands here, so that nothing goes around encryption.
// The reader's goroutine reads. The loop and a writer write in turn.
type carrier interface {
	// into reads into p. It waits for bytes, as shared does.
	into(p []byte) (int, error)
	// shared reads into a buffer from the pool, which the caller gives back.
	shared() (*readBuffer, int, error)
	// attempt sends what can leave without waiting, and returns how much that was. Only the loop calls it.
	attempt(out []outgoing) (int, error)
	// writeAll sends everything, as long as the peer takes some of it now and then.
	writeAll(buffers stdnet.Buffers) error
	// endWriting tells the peer that nothing more comes. It does not wait.
	endWriting()

	SetReadDeadline(at time.Time) error
	SetWriteDeadline(at time.Time) error
	// Close gives the socket up. It does not wait either.
	Close() error
}

// plain is a carrier without encryption.
type plain struct {
	*stdnet.TCPConn
	conn *conn
	raw  syscall.RawConn
	turn turn
}

func newPlain(c *conn, socket *stdnet.TCPConn) (*plain, error) {
	raw, err := socket.SyscallConn()
	if err != nil {
		return nil, err
	}
	p := &plain{TCPConn: socket, conn: c, raw: raw}
	p.turn.prepare()
	return p, nil
}

func (p *plain) into(gap []byte) (int, error) { return p.turn.into(p, gap) }

func (p *plain) shared() (*readBuffer, int, error) { return p.turn.shared(p) }

func (p *plain) attempt(out []outgoing) (int, error) { return p.conn.network.attempt.write(p.raw, out) }

func (p *plain) writeAll(buffers stdnet.Buffers) error {
	return p.conn.persist(func() (int64, error) { return buffers.WriteTo(p.TCPConn) })
}

func (p *plain) endWriting() { _ = p.CloseWrite() }
