package net

import (
	"cmp"
	"fmt"
	stdnet "net"
	"sync"
	"time"
)

// tlsSocket is the socket under crypto/tls. It handles write timeouts itself, because crypto/tls
// never writes again after one and a peer is allowed to pause.
//
// crypto/tls writes one record at a time, so the socket coalesces them. Reads are not buffered: the
// extra copy costs as much as the system calls that it saves.
type tlsSocket struct {
	socket         *stdnet.TCPConn
	conn           *conn
	handshakeSlots chan struct{} // nil if handshakes are not limited

	inHandshake  bool
	received     int  // bytes received during the handshake
	bufferedOnly bool // reads must not block

	// writeMutex guards the fields below. The reader writes too, for example after a key update.
	writeMutex sync.Mutex
	unwritten  []byte // nil unless writes are being coalesced
	writeErr   error  // the first failure; the stream may end within a record
}

// beginHandshake and endHandshake bracket a handshake, which holds a slot while it uses the CPU.
// That leaves cores for existing clients when thousands connect at once.
func (b *tlsSocket) beginHandshake() {
	b.inHandshake = true
	b.acquireSlot()
}

func (b *tlsSocket) endHandshake() {
	b.releaseSlot()
	b.inHandshake = false
}

func (b *tlsSocket) acquireSlot() {
	if b.handshakeSlots != nil {
		b.handshakeSlots <- struct{}{}
	}
}

func (b *tlsSocket) releaseSlot() {
	if b.handshakeSlots != nil {
		<-b.handshakeSlots
	}
}

// Read reads from the socket. A handshake releases its slot while it waits for the peer.
func (b *tlsSocket) Read(p []byte) (int, error) {
	switch {
	case b.bufferedOnly:
		return 0, errWouldBlock{}
	case b.inHandshake && b.received >= handshakeBytesMax:
		return 0, fmt.Errorf("the TLS handshake is longer than %d bytes", handshakeBytesMax)
	case b.inHandshake:
		b.releaseSlot()
		defer b.acquireSlot()
		n, err := b.socket.Read(p[:min(len(p), handshakeBytesMax-b.received)])
		b.received += n
		return n, err
	}
	return b.socket.Read(p)
}

// coalesce calls write, and sends the records that it produces in as few system calls as possible.
func (b *tlsSocket) coalesce(write func() error) error {
	buffer := readBuffers.Get().(*readBuffer)
	defer readBuffers.Put(buffer)
	b.writeMutex.Lock()
	b.unwritten = buffer[:0]
	b.writeMutex.Unlock()

	err := write()

	b.writeMutex.Lock()
	defer b.writeMutex.Unlock()
	b.send(b.unwritten)
	b.unwritten = nil
	return cmp.Or(err, b.writeErr)
}

// Write accepts everything or fails permanently.
func (b *tlsSocket) Write(p []byte) (int, error) {
	if b.inHandshake {
		return b.socket.Write(p)
	}
	b.writeMutex.Lock()
	defer b.writeMutex.Unlock()
	if len(b.unwritten)+len(p) > cap(b.unwritten) {
		b.send(b.unwritten)
		b.unwritten = b.unwritten[:0]
	}
	if len(p) <= cap(b.unwritten) {
		b.unwritten = append(b.unwritten, p...)
	} else {
		b.send(p)
	}
	if b.writeErr != nil {
		return 0, b.writeErr
	}
	return len(p), nil
}

// send writes p to the socket, unless a write has failed. Requires: writeMutex is held.
func (b *tlsSocket) send(p []byte) {
	if len(p) == 0 || b.writeErr != nil {
		return
	}
	b.writeErr = b.conn.retryWrite(func() (int64, error) {
		n, err := b.socket.Write(p)
		p = p[n:]
		return int64(n), err
	})
}

func (b *tlsSocket) Close() error                        { return b.socket.Close() }
func (b *tlsSocket) LocalAddr() stdnet.Addr              { return b.socket.LocalAddr() }
func (b *tlsSocket) RemoteAddr() stdnet.Addr             { return b.socket.RemoteAddr() }
func (b *tlsSocket) SetDeadline(at time.Time) error      { return b.socket.SetDeadline(at) }
func (b *tlsSocket) SetReadDeadline(at time.Time) error  { return b.socket.SetReadDeadline(at) }
func (b *tlsSocket) SetWriteDeadline(at time.Time) error { return b.socket.SetWriteDeadline(at) }

// errWouldBlock ends a read that must not block. It is a temporary error, so crypto/tls stays
// usable.
type errWouldBlock struct{}

func (errWouldBlock) Error() string   { return "no data available yet" }
func (errWouldBlock) Timeout() bool   { return true }
func (errWouldBlock) Temporary() bool { return true }
