package net

import (
	"errors"
	"fmt"
	stdnet "net"
	"sync"
)

// tlsSocket is the socket under crypto/tls. The handshake uses the TCP connection, on a goroutine of
// its own. Afterward the socket is served like a plaintext one.
//
// From then on Write only buffers, so crypto/tls never blocks while it holds its write lock, and a
// poller may call it. The connection's writer flushes that buffer. What the reader writes, such as
// the response to a key update, is sent before the next response.
//
// Reads are not buffered: the extra copy costs as much as the system calls that it saves.
type tlsSocket struct {
	*stdnet.TCPConn
	handshakeSlots chan struct{} // nil if handshakes are not limited

	inHandshake  bool
	received     int  // bytes received during the handshake, or later since the last short read
	bufferedOnly bool // reads must not block

	flushing sync.Mutex // held during a flush

	mutex  sync.Mutex
	plain  *plainTransport // set once, by establish
	unsent []byte          // ciphertext, in a readBuffer or nil
}

// establish moves the socket to its poller.
func (b *tlsSocket) establish(c *conn) (err error) {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.plain, err = newPlainTransport(c, b.TCPConn)
	return err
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
		n, err := b.TCPConn.Read(p[:min(len(p), handshakeBytesMax-b.received)])
		b.received += n
		return n, err
	}
	n, err := b.plain.readInto(p)
	b.received += n
	if b.received >= readBufferBytes { // a sender that never pauses must not keep the poller
		b.plain.Detach()
	}
	if n < len(p) {
		b.received = 0
	}
	return n, err
}

var errTLSBacklog = errors.New("too many TLS control messages are unsent")

// Write accepts everything or fails permanently.
func (b *tlsSocket) Write(p []byte) (int, error) {
	if b.inHandshake {
		return b.TCPConn.Write(p)
	}
	b.mutex.Lock()
	defer b.mutex.Unlock()
	if b.unsent == nil {
		b.unsent = readBuffers.Get().(*readBuffer)[:0]
	}
	if len(b.unsent)+len(p) > cap(b.unsent) {
		return 0, errTLSBacklog
	}
	b.unsent = append(b.unsent, p...)
	return len(p), nil
}

// tryFlush sends what the socket accepts without blocking, and reports whether ciphertext remains.
func (b *tlsSocket) tryFlush(w *directWrite) (remains bool, err error) {
	if !b.flushing.TryLock() {
		return true, nil
	}
	defer b.flushing.Unlock()
	n, _, err := b.plain.tryWrite(w, []outgoing{{parts: [][]byte{b.peekUnsent()}}})
	return b.discardSent(n), err
}

// flush sends the ciphertext, as long as the peer keeps making progress.
func (b *tlsSocket) flush() error {
	b.flushing.Lock()
	defer b.flushing.Unlock()
	p := b.peekUnsent()
	if len(p) == 0 {
		return nil
	}
	defer b.discardSent(len(p))
	return b.plain.writeAll(stdnet.Buffers{p})
}

func (b *tlsSocket) peekUnsent() []byte {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	return b.unsent
}

// discardSent removes n bytes from the buffer, and reports whether any remain.
func (b *tlsSocket) discardSent(n int) bool {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	b.unsent = b.unsent[:copy(b.unsent, b.unsent[n:])]
	if b.unsent != nil && len(b.unsent) == 0 {
		readBuffers.Put((*readBuffer)(b.unsent[:readBufferBytes]))
		b.unsent = nil
	}
	return b.unsent != nil
}

// Close may be called during the handshake.
func (b *tlsSocket) Close() error {
	b.mutex.Lock()
	defer b.mutex.Unlock()
	if b.plain != nil {
		return b.plain.Close()
	}
	return b.TCPConn.Close()
}

// errWouldBlock ends a read that must not block. It is a temporary error, so crypto/tls stays
// usable.
type errWouldBlock struct{}

func (errWouldBlock) Error() string   { return "no data available yet" }
func (errWouldBlock) Timeout() bool   { return true }
func (errWouldBlock) Temporary() bool { return true }
