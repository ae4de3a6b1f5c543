package net

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	stdnet "net"
	"os"
	"sync"
	"time"

	"barnabas/core/env"
)

// TLS says how the connections of one listener are encrypted. What it returns may change from one connection to the next.
type TLS interface {
	// Server is for clients that connect here.
	Server() *tls.Config
	// Client is for the same listener of another broker, which is dialled by this host name or address.
	Client(host string) *tls.Config
	// Subject returns who a client is by the certificate that was verified; "": it showed none.
	// A certificate without a subject gives env.EmptySubject.
	Subject(state *tls.ConnectionState) string
}

// encrypted is a carrier that speaks TLS. It offers no way to the socket beneath.
type encrypted struct {
	tls     *tls.Conn
	beneath *beneath
	conn    *conn
	subject func(*tls.ConnectionState) string
	first   [1]byte
}

// recordBytes is how much one TLS record holds at most. Each costs a system call.
const recordBytes = 16 << 10

// records are shared by all connections while they write.
var records = sync.Pool{New: func() any { return new([recordBytes]byte) }}

// handshakeTimeout is how long a client may take until it is known to speak TLS.
const handshakeTimeout = 10 * time.Second

// handshakeBytesMax bounds what a peer may send during the handshake. TLS buffers it outside the
// budget for requests, before the peer is authenticated.
const handshakeBytesMax = 64 << 10

// carry gives the connection its carrier. dialled is the HOST:PORT that this broker asked for, or "" if the peer connected to it.
func (c *conn) carry(socket *stdnet.TCPConn, dialled string) (err error) {
	settings := c.network.options.TLS[c.options.Listener]
	if settings == nil {
		c.carrier, err = newPlain(c, socket)
		return err
	}
	e := &encrypted{beneath: &beneath{socket: socket, conn: c}, conn: c, subject: settings.Subject}
	if dialled == "" {
		e.beneath.hands = c.network.hands
		e.tls = tls.Server(e.beneath, settings.Server())
	} else {
		host, _, _ := stdnet.SplitHostPort(dialled)
		e.tls = tls.Client(e.beneath, settings.Client(host))
	}
	c.carrier = e
	return nil
}

// shakeHands begins TLS, if it is spoken. It waits for the peer, so it does not run on the loop.
func (c *conn) shakeHands(within time.Duration) error {
	e, ok := c.carrier.(*encrypted)
	if !ok {
		return nil
	}
	b := e.beneath
	_ = b.SetDeadline(time.Now().Add(within))
	b.begin()
	err := e.tls.HandshakeContext(context.Background())
	b.end()
	if err != nil {
		return err
	}
	_ = b.SetDeadline(time.Time{})
	state := e.tls.ConnectionState()
	c.peer = e.subject(&state)
	return nil
}

// greet shakes hands with a client that connected. The loop hears of it only when it speaks TLS.
func (l *listener) greet(c *conn) {
	if err := c.shakeHands(handshakeTimeout); err != nil {
		c.refuse()
		if !errors.Is(err, io.EOF) && !errors.Is(err, stdnet.ErrClosed) { // a port probe, or closed at a limit
			l.network.misunderstood(fmt.Sprintf("closing a connection of %s to %s, which speaks TLS: %s", c.remote, l.address, explainHandshake(err)))
		}
		return
	}
	if !l.network.options.Listeners[l.options.Listener].HasSASL {
		l.network.authenticated(c.slot)
	}
	l.network.host.Post(&accepted{l, c}, false)
}

// explainHandshake says what an operator can do about a handshake with a client that failed.
func explainHandshake(err error) string {
	var header tls.RecordHeaderError
	switch {
	case errors.As(err, &header):
		return "the client does not; it needs security.protocol=SSL, or SASL_SSL with a user"
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Sprintf("the client did not finish the handshake within %v", handshakeTimeout)
	}
	return err.Error()
}

func (e *encrypted) into(p []byte) (int, error) {
	n, err := e.tls.Read(p)
	if err != nil {
		return n, err
	}
	return e.rest(p, n), nil
}

// shared waits with a single byte, so that an idle connection holds no buffer.
func (e *encrypted) shared() (*readBuffer, int, error) {
	if _, err := e.tls.Read(e.first[:]); err != nil {
		return nil, 0, err
	}
	buffer := readBuffers.Get().(*readBuffer)
	buffer[0] = e.first[0]
	return buffer, e.rest(buffer[:], 1), nil
}

// rest adds what has been received and decrypted already to the n bytes in p. An error that is due comes with the next read.
func (e *encrypted) rest(p []byte, n int) int {
	e.beneath.exhausted = true
	defer func() { e.beneath.exhausted = false }()
	for n < len(p) {
		more, err := e.tls.Read(p[n:])
		if n += more; err != nil || more == 0 {
			break
		}
	}
	return n
}

// attempt leaves everything to the writer.
func (e *encrypted) attempt([]outgoing) (int, error) { return 0, nil }

func (e *encrypted) writeAll(buffers stdnet.Buffers) error {
	record := records.Get().(*[recordBytes]byte)
	defer records.Put(record)
	for len(buffers) > 0 {
		n, err := fill(record[:], &buffers)
		if err != nil {
			return err
		}
		if _, err = e.tls.Write(record[:n]); err != nil {
			return err
		}
	}
	return nil
}

// endWriting has a goroutine of its own: the peer may take nothing for a while.
func (e *encrypted) endWriting() {
	e.conn.network.group.Go(func() {
		_ = e.tls.CloseWrite()
		_ = e.beneath.socket.CloseWrite()
	})
}

func (e *encrypted) SetReadDeadline(at time.Time) error { return e.beneath.SetReadDeadline(at) }

func (e *encrypted) SetWriteDeadline(at time.Time) error { return e.beneath.SetWriteDeadline(at) }

func (e *encrypted) Close() error { return e.beneath.Close() }

// beneath is the socket as TLS sees it. Time is measured here: TLS never writes again after a write that timed out, and a peer may pause.
type beneath struct {
	socket *stdnet.TCPConn
	conn   *conn
	hands  chan struct{} // nil: none is needed

	shaking   bool
	received  int  // bytes, during the handshake
	exhausted bool // the reader wants only what is here already
}

// begin and end are around a handshake. While it computes it has one of the network's hands: when ten thousand clients come at once, some
// cores go on serving the others.
func (b *beneath) begin() {
	b.shaking = true
	b.take()
}

func (b *beneath) end() {
	b.give()
	b.shaking = false
}

func (b *beneath) take() {
	if b.hands != nil {
		b.hands <- struct{}{}
	}
}

func (b *beneath) give() {
	if b.hands != nil {
		<-b.hands
	}
}

// Read reads from the socket. Whoever waits for the peer in a handshake needs no hand.
func (b *beneath) Read(p []byte) (int, error) {
	switch {
	case b.exhausted:
		return 0, errExhausted{}
	case b.shaking && b.received >= handshakeBytesMax:
		return 0, fmt.Errorf("the TLS handshake is longer than %d bytes", handshakeBytesMax)
	case b.shaking:
		b.give()
		defer b.take()
		n, err := b.socket.Read(p[:min(len(p), handshakeBytesMax-b.received)])
		b.received += n
		return n, err
	}
	return b.socket.Read(p)
}

// Write writes everything, or fails for good.
func (b *beneath) Write(p []byte) (int, error) {
	if b.shaking {
		return b.socket.Write(p)
	}
	done := 0
	err := b.conn.persist(func() (int64, error) {
		n, err := b.socket.Write(p[done:])
		done += n
		return int64(n), err
	})
	return done, err
}

func (b *beneath) Close() error                        { return b.socket.Close() }
func (b *beneath) LocalAddr() stdnet.Addr              { return b.socket.LocalAddr() }
func (b *beneath) RemoteAddr() stdnet.Addr             { return b.socket.RemoteAddr() }
func (b *beneath) SetDeadline(at time.Time) error      { return b.socket.SetDeadline(at) }
func (b *beneath) SetReadDeadline(at time.Time) error  { return b.socket.SetReadDeadline(at) }
func (b *beneath) SetWriteDeadline(at time.Time) error { return b.socket.SetWriteDeadline(at) }

// errExhausted ends a read that only wants what is here already. TLS goes on after it, as after any error that passes.
type errExhausted struct{}

func (errExhausted) Error() string   { return "nothing more is here yet" }
func (errExhausted) Timeout() bool   { return true }
func (errExhausted) Temporary() bool { return true }

// tlsDialError says why another broker could not be reached by TLS.
func tlsDialError(address string, err error) error {
	switch {
	case errors.Is(err, io.EOF):
		return fmt.Errorf("%w: %s ended the TLS handshake; does it speak TLS?", env.ErrClosed, address)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Errorf("%w: %s did not finish the TLS handshake", env.ErrNoAnswer, address)
	}
	return fmt.Errorf("dial %s: %w", address, err)
}
