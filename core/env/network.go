package env

import (
	"errors"

	"barnabas/core/task"
)

// Network carries Kafka frames (a 4-byte big-endian length, then that many bytes) over byte
// streams.
//
// Framing and Inspect are pure and run off the loop: in the connection's reader in production, and
// on delivery in the simulator. Data sent during a step is written when the step ends.
type Network interface {
	// Listen accepts connections at address ("host:port", with port 0 for a free one). accept runs
	// on the loop for each connection and returns its handler. Errors: the address is in use or
	// invalid.
	Listen(address string, options ConnOptions, accept func(Conn) ConnHandler) *task.Pending[Listener]
	// Dial connects to address. The handler receives no frame before the result. Errors:
	// ErrRefused, ErrNoResponse.
	Dial(address string, options ConnOptions, handler ConnHandler) *task.Pending[Conn]
}

// ConnOptions limit the resources that a peer can use.
type ConnOptions struct {
	FrameBytesMax int     // a longer frame or a negative length closes the connection
	FramesHeldMax int     // reading pauses while this many delivered frames are unreleased
	Inspect       Inspect // may be nil
	// TryInspect, if not nil, is Inspect for a thread that serves many connections. It returns false
	// instead of doing work that is not linear in the frame's size, and Inspect then runs elsewhere.
	TryInspect func(frame []byte, last Facts) (Facts, bool)
	// Listener names the listener whose TLS config applies: the local one for accepted connections,
	// or the remote one for dialed connections. "" means no encryption.
	Listener string
	// ResetOnClose makes Close, or the end of the process, reset the connection and discard the data
	// that has not reached the peer. The kernel would otherwise retransmit it for minutes. Allow does
	// not change it.
	ResetOnClose bool
}

// Inspect preprocesses one frame off the loop (rule T6). It must not read shared state, retain the
// frame or block. It returns errors as part of its result, for the handler to interpret. last is
// the result for the previous frame in the same memory, or nil; Inspect may reuse it.
type Inspect func(frame []byte, last Facts) Facts

// Facts is the result of Inspect; wire and api know the concrete type. It is valid until its frame
// is released. Facts that hold much memory implement Sized, so that the network charges it to the
// frame and does not pool it.
type Facts any

// Sized is implemented by Facts that report their memory use.
type Sized interface{ MemoryBytes() int64 }

// Listener accepts connections at an address.
type Listener interface {
	// Address returns the bound address, with the actual port.
	Address() string
	// Close stops accepting connections. Existing ones stay open.
	Close()
}

// EmptySubject is the Peer of a connection whose verified certificate has an empty subject, since
// "" means that there is no certificate. No distinguished name is written this way.
const EmptySubject = "<empty>"

// Conn is one connection.
type Conn interface {
	// ID is unique within the process and is never reused.
	ID() uint64
	// LocalAddress and RemoteAddress return "host:port" of each end. The local one is the address
	// that the peer dialed.
	LocalAddress() string
	RemoteAddress() string
	// Peer returns the subject of the client's verified certificate in Java's format, or "" if
	// there is none. A certificate without a subject gives EmptySubject.
	Peer() string
	// Send queues bytes, which are written in order after the step. The connection owns the parts
	// until sent is called. That happens exactly once, in a later step, even if the connection
	// closes first. sent may be nil. The peer receives a prefix of all bytes sent, without a gap.
	Send(parts [][]byte, sent func())
	// BytesSent returns the bytes written so far, including partial sends. It shows whether the
	// peer is reading.
	BytesSent() int64
	// Allow replaces the connection's options from the next frame on. Call it while a frame is held
	// and FramesHeldMax allows no more.
	Allow(options ConnOptions)
	// Close closes the connection after flushing queued data, for which the peer gets a few
	// seconds, unless ResetOnClose is set. No more frames are delivered. OnClose is called as for any
	// other close.
	Close()
}

// ConnHandler receives a connection's events.
type ConnHandler interface {
	// OnFrame receives one frame without its length prefix. The receiver must call Release exactly
	// once, and not use the frame afterwards.
	OnFrame(f *Frame)
	// OnClose is called exactly once, last. err is nil after a local Close.
	OnClose(err error)
	// OnMemoryPressure is called periodically while other connections wait for memory that this
	// connection's frames hold. A handler with long polls completes them early.
	OnMemoryPressure()
}

// Frame is one received frame in pooled memory.
type Frame struct {
	Bytes []byte
	Facts Facts
	// Charge is the memory accounted for the frame. Only the network uses it.
	Charge int64
	// Free is set by the network. Callers use Release.
	Free func(f *Frame)
}

// Release frees the frame. Nothing that points into Bytes may be used afterwards.
func (f *Frame) Release() {
	if f.Free != nil {
		free := f.Free
		f.Free = nil
		free(f)
	}
}

// Network errors, to be tested with errors.Is.
var (
	ErrClosed       = errors.New("connection closed by the peer")
	ErrFrameLength  = errors.New("frame length out of bounds")
	ErrAddressInUse = errors.New("address already in use")
	ErrRefused      = errors.New("connection refused")
	ErrNoResponse   = errors.New("no response")
)
