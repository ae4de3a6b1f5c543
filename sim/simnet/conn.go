package simnet

import (
	"fmt"
	"math"
	"strings"

	"barnabas/core/env"
	"barnabas/core/task"
)

// connEnd is one process's end of a connection.
type connEnd struct {
	endpoint      *endpoint
	host          *host
	index         int // in host.conns
	peer          *connEnd
	number        uint64 // twice the connection's number, plus 1 for the accepting end
	options       env.ConnOptions
	handler       env.ConnHandler
	local, remote string
	openAt        task.Instant // when the process learns of the connection

	// Sending.
	sendQueue        []queuedSend
	headOffset       int // bytes of sendQueue[0] already transmitted
	queuedBytes      int // bytes not yet transmitted
	dirty            bool
	sentCallbacks    []func()     // callbacks of transmitted sends
	bytesSent        int64        // bytes transmitted
	waitingSince     task.Instant // since when the send queue has not been empty, or 0
	inFlight         int          // bytes transmitted but not yet read by the peer
	chunksSent       uint64       // chunks transmitted
	tail             *chunk       // the last chunk, while it is in flight
	lastArrival      task.Instant
	busySince        task.Instant // since when data has been queued or in flight without a break
	stalled          []*chunk     // a lost chunk, and those behind it
	backoff          backoff
	pumpDeferred     bool
	slowNanosPerByte uint64 // read time per byte if the peer is a slow reader, else 0

	// Receiving.
	splitter      env.Splitter
	onRelease     func(*env.Frame)
	heldFrames    int
	bytesReceived int64
	receiveLimit  int64 // stream offset beyond which data is lost
	backlog       []*chunk
	resuming      bool

	// Closing.
	resetsOnClose    bool // see env.ConnOptions; false behind a proxy
	isStreamEnded    bool // the socket is closed, and the rest of sendQueue is lost
	isAborted        bool // the kernel has forgotten the connection, and resets it for whatever arrives
	isHalfClosed     bool // the peer's FIN has arrived, and the close waits for the held frames
	closing          bool // Close was called
	finSent          bool // a FIN or reset has been sent or scheduled
	sendClosed       bool // further sends are dropped
	closed           bool // OnClose was called
	unanswered       int  // sends minus received frames
	peerDeathNoticed bool // a send discovered that the peer is dead
	lingering        bool // closing, and the linger timer for queued data is running
	cause            error
}

// queuedSend is a Send that has not been fully transmitted.
type queuedSend struct {
	parts [][]byte
	bytes int
	sent  func()
}

// ErrReset is the close cause when a fault broke the connection or the peer process died, as
// opposed to an orderly close.
var ErrReset = fmt.Errorf("%w: connection reset", env.ErrClosed)

var errResetMidFrame = fmt.Errorf("%w inside a frame", ErrReset)

func newConnEnd(p *endpoint, number uint64, options env.ConnOptions) *connEnd {
	n := p.host.network
	e := &connEnd{
		endpoint: p, host: p.host, index: len(p.host.conns), number: number, options: options,
		receiveLimit: math.MaxInt64,
	}
	e.splitter = env.NewSplitter(options.FrameBytesMax, &n.frames)
	e.onRelease = e.releaseFrame
	p.host.conns = append(p.host.conns, e)
	if options.ResetOnClose {
		e.resetsOnClose = !percentChance(n.kernel.Random.Uint64(streamConn, number, 1), n.faults.ProxyPercent)
	}
	if n.faults.SlowPercent > 0 {
		random := n.kernel.Random.Uint64(streamConn, number)
		if percentChance(random, n.faults.SlowPercent) {
			e.slowNanosPerByte = 1000 + random>>32%15_000 // 66 KB/s to 1 MB/s
		}
	}
	return e
}

// ID returns a unique ID. The two ends of a connection have different IDs.
func (e *connEnd) ID() uint64 { return e.number }

// LocalAddress returns the address of this end.
func (e *connEnd) LocalAddress() string { return e.local }

// RemoteAddress returns the address of the other end.
func (e *connEnd) RemoteAddress() string { return e.remote }

// Peer returns the certificate subject of the dialing side: the one chosen for this connection with
// ListenerForSubject, or else the node's (see Network.SetSubject).
func (e *connEnd) Peer() string {
	if e.number&1 == 0 {
		return "" // this end dialed
	}
	if subject, shows := strings.CutPrefix(e.peer.options.Listener, subjectPrefix); shows {
		return subject
	}
	return e.peer.host.subject
}

// Allow changes the connection's options, starting with the next frame.
func (e *connEnd) Allow(options env.ConnOptions) {
	e.options = options
	e.splitter.SetMaxFrameBytes(options.FrameBytesMax)
}

const subjectPrefix = "as "

// ListenerForSubject returns the listener name to put in the dial options so that the connection
// presents subject instead of the node's own.
func ListenerForSubject(subject string) string { return subjectPrefix + subject }

// BytesSent returns the number of bytes transmitted.
func (e *connEnd) BytesSent() int64 { return e.bytesSent }

// Send queues data, which is transmitted at the end of the step.
func (e *connEnd) Send(parts [][]byte, sent func()) {
	if e.endpoint.dead {
		return
	}
	if e.closing || e.sendClosed || e.closed {
		switch {
		case sent == nil:
		case len(e.sendQueue) > 0:
			e.sendQueue = append(e.sendQueue, queuedSend{sent: sent}) // keep the callbacks in order
		default:
			e.sentCallbacks = append(e.sentCallbacks, sent)
			e.scheduleSentCallbacks(1)
		}
		return
	}
	e.unanswered++
	size := 0
	for _, p := range parts {
		size += len(p)
	}
	e.sendQueue = append(e.sendQueue, queuedSend{parts, size, sent})
	e.queuedBytes += size
	e.markDirty()
}

// Close closes the connection after the queued data has been transmitted.
func (e *connEnd) Close() {
	if !e.closing && !e.closed && !e.endpoint.dead {
		e.closing = true
		e.markDirty()
	}
}

func (e *connEnd) markDirty() {
	if !e.dirty {
		e.dirty = true
		e.host.dirty = append(e.host.dirty, e)
	}
}
