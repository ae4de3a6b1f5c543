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

// TLS provides the TLS configuration of one listener. Its results may change between connections.
type TLS interface {
	// Server returns the configuration for an incoming connection.
	Server() *tls.Config
	// Client returns the configuration for dialing this listener on another broker, by the given
	// host name or address.
	Client(host string) *tls.Config
	// Subject returns the subject of the client's verified certificate, or "" if there is none. A
	// certificate without a subject gives env.EmptySubject.
	Subject(state *tls.ConnectionState) string
}

// tlsTransport is the transport for TLS. It does not expose the underlying socket.
type tlsTransport struct {
	scheduler // nil until the handshake has succeeded
	tls       *tls.Conn
	socket    *tlsSocket
	conn      *conn
	subject   func(*tls.ConnectionState) string
	first     [1]byte
	parts     stdnet.Buffers // scratch space of tryWrite
}

// tlsRecordBytes is the maximum payload of a TLS record.
const tlsRecordBytes = 16 << 10

// tlsRecordPool holds the write buffers that all connections share.
var tlsRecordPool = sync.Pool{New: func() any { return new([tlsRecordBytes]byte) }}

// handshakeTimeout bounds a client's TLS handshake.
const handshakeTimeout = 10 * time.Second

// handshakeBytesMax bounds what a peer may send during the handshake. TLS buffers it outside the
// budget for requests, before the peer is authenticated.
const handshakeBytesMax = 64 << 10

// initTransport sets the connection's transport. dialled is the HOST:PORT that was dialed, or ""
// for an accepted connection.
func (c *conn) initTransport(socket *stdnet.TCPConn, dialled string) (err error) {
	settings := c.network.options.TLS[c.options.Listener]
	if settings == nil {
		c.transport, err = newPlainTransport(c, socket)
		return err
	}
	e := &tlsTransport{socket: &tlsSocket{TCPConn: socket}, conn: c, subject: settings.Subject}
	if dialled == "" {
		e.socket.handshakeSlots = c.network.handshakeSlots
		e.tls = tls.Server(e.socket, settings.Server())
	} else {
		host, _, _ := stdnet.SplitHostPort(dialled)
		e.tls = tls.Client(e.socket, settings.Client(host))
	}
	c.transport = e
	return nil
}

// handshake performs the TLS handshake, if the transport has one. It blocks, so it does not run on
// the loop.
func (c *conn) handshake(within time.Duration) error {
	e, ok := c.transport.(*tlsTransport)
	if !ok {
		return nil
	}
	b := e.socket
	_ = b.SetDeadline(time.Now().Add(within))
	b.beginHandshake()
	err := e.tls.HandshakeContext(context.Background())
	b.endHandshake()
	if err != nil {
		return err
	}
	_ = b.SetDeadline(time.Time{})
	state := e.tls.ConnectionState()
	c.peer = e.subject(&state)
	if err = b.establish(c); err == nil {
		e.scheduler = b.plain
	}
	return err
}

// handshake performs the handshake with an accepted client. The loop sees the connection only if it
// succeeds.
func (l *listener) handshake(c *conn) {
	if err := c.handshake(handshakeTimeout); err != nil {
		c.reject()
		if !errors.Is(err, io.EOF) && !errors.Is(err, stdnet.ErrClosed) { // a port probe, or closed at a limit
			l.network.logHandshakeError(c.remote, l.address, explainHandshake(err))
		}
		return
	}
	if !l.network.options.Listeners[l.options.Listener].HasSASL {
		l.network.markAuthenticated(c.slot)
	}
	l.network.host.Post(&acceptEvent{l, c}, false)
}

// explainHandshake describes a failed client handshake and its likely remedy.
func explainHandshake(err error) string {
	var header tls.RecordHeaderError
	switch {
	case errors.As(err, &header):
		return "the client does not use TLS; it needs security.protocol=SSL or SASL_SSL"
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Sprintf("the client did not finish the handshake within %v", handshakeTimeout)
	}
	return err.Error()
}

func (e *tlsTransport) readInto(p []byte) (int, error) {
	n, err := e.tls.Read(p)
	if err != nil {
		return n, err
	}
	return e.readBuffered(p, n), nil
}

// readPooled first waits for a single byte, so that an idle connection holds no buffer.
func (e *tlsTransport) readPooled() (*readBuffer, int, error) {
	if _, err := e.tls.Read(e.first[:]); err != nil {
		return nil, 0, err
	}
	buffer := readBuffers.Get().(*readBuffer)
	buffer[0] = e.first[0]
	return buffer, e.readBuffered(buffer[:], 1), nil
}

// readBuffered appends already received data to the n bytes in p, without blocking. Any error is
// left for the next read.
func (e *tlsTransport) readBuffered(p []byte, n int) int {
	e.socket.bufferedOnly = true
	defer func() { e.socket.bufferedOnly = false }()
	for n < len(p) {
		more, err := e.tls.Read(p[n:])
		if n += more; err != nil || more == 0 {
			break
		}
	}
	return n
}

// tryWrite encrypts all of the output, and keeps the ciphertext that the socket does not accept.
func (e *tlsTransport) tryWrite(w *directWrite, out []outgoing) (n int, isBuffered bool, err error) {
	e.parts = e.parts[:0]
	for _, o := range out {
		e.parts, n = append(e.parts, o.parts...), n+o.size()
	}
	rest := e.parts
	if err = e.encrypt(&rest); err != nil {
		return 0, false, err
	}
	isBuffered, err = e.socket.tryFlush(w)
	return n, isBuffered, err
}

// recordsPerWrite is how many TLS records fit into a readBuffer. They hold more than directWriteBytes.
const recordsPerWrite = readBufferBytes/tlsRecordBytes - 1

// encrypt consumes the buffers, up to recordsPerWrite records. It does not block.
func (e *tlsTransport) encrypt(buffers *stdnet.Buffers) error {
	record := tlsRecordPool.Get().(*[tlsRecordBytes]byte)
	defer tlsRecordPool.Put(record)
	for i := 0; i < recordsPerWrite && len(*buffers) > 0; i++ {
		n, err := copyFromBuffers(record[:], buffers)
		if err != nil {
			return err
		}
		if _, err = e.tls.Write(record[:n]); err != nil {
			return err
		}
	}
	return nil
}

func (e *tlsTransport) writeAll(buffers stdnet.Buffers) error {
	err := e.socket.flush()
	for err == nil && len(buffers) > 0 {
		if err = e.encrypt(&buffers); err == nil {
			err = e.socket.flush()
		}
	}
	return err
}

// closeWrite runs in its own goroutine, because it blocks if the peer is not reading.
func (e *tlsTransport) closeWrite() {
	e.conn.network.group.Go(func() {
		_ = e.tls.CloseWrite()
		_ = e.SetWriteDeadline(e.conn.lingerDeadline())
		_ = e.socket.flush()
		e.socket.plain.closeWrite()
	})
}

func (e *tlsTransport) SetReadDeadline(at time.Time) error { return e.socket.plain.SetReadDeadline(at) }

func (e *tlsTransport) SetWriteDeadline(at time.Time) error {
	return e.socket.plain.SetWriteDeadline(at)
}

func (e *tlsTransport) Close() error { return e.socket.Close() }

// tlsDialError explains a failed TLS connection to another broker.
func tlsDialError(address string, err error) error {
	switch {
	case errors.Is(err, io.EOF):
		return fmt.Errorf("%w: %s closed the connection during the TLS handshake; is it a TLS listener?", env.ErrClosed, address)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Errorf("%w: %s did not finish the TLS handshake", env.ErrNoResponse, address)
	}
	return fmt.Errorf("dial %s: %w", address, err)
}
