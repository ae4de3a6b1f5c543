package simnet

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/kernel"
)

// connEnd is one process's end of a connection: what it sends, what it has received, and how it ends.
type connEnd struct {
	endpoint      *endpoint
	host          *host
	index         int // in place.ends
	peer          *connEnd
	number        uint64 // the connection's, twice, plus one for the end that was dialled
	options       env.ConnOptions
	handler       env.ConnHandler
	local, remote string
	openAt        task.Instant // when the process hears of the connection

	// Sending.
	sendQueue        []queuedSend
	headOffset       int // bytes of out[0] that have left
	queuedBytes      int // that have not left
	dirty            bool
	sentCallbacks    []func() // of what has left
	bytesSent        int64    // bytes that have left
	inFlight         int      // of them, not yet read by the peer
	chunksSent       uint64   // that have left
	tail             *chunk   // the last one, while it is on its way
	lastArrival      task.Instant
	stalled          []*chunk // held back by a block
	pumpDeferred     bool
	slowNanosPerByte uint64 // nanoseconds a byte takes a slow reader; zero: not slow

	// Receiving.
	splitter      env.Splitter
	onRelease     func(*env.Frame)
	heldFrames    int
	bytesReceived int64 // bytes
	receiveLimit  int64 // bytes after which the stream is lost
	backlog       []*chunk
	resuming      bool

	// Ending.
	closing          bool // Close was called
	finSent          bool // the peer has been, or will be, told that nothing more comes
	sendClosed       bool // nothing is sent any more
	closed           bool // OnClose was called
	peerDeathNoticed bool // a send found the peer gone
	lingering        bool // closing, and the time it has for what is queued runs
	cause            error
}

// queuedSend is one Send on its way.
type queuedSend struct {
	parts [][]byte
	bytes int
	sent  func()
}

// ErrReset is the end of a connection that a fault broke, or the death of the other process. Who closes one in order is told apart by it.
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
	if n.faults.SlowPercent > 0 {
		random := n.kernel.Random.Uint64(streamConn, number)
		if percentChance(random, n.faults.SlowPercent) {
			e.slowNanosPerByte = 1000 + random>>32%15_000 // 66 KB/s to 1 MB/s
		}
	}
	return e
}

// ID tells the connection apart, also from its other end.
func (e *connEnd) ID() uint64 { return e.number }

// LocalAddress is our end.
func (e *connEnd) LocalAddress() string { return e.local }

// RemoteAddress is the peer's end.
func (e *connEnd) RemoteAddress() string { return e.remote }

// Peer is what Certify said of the node that dialled, or what the client itself shows on this connection (see Shows).
func (e *connEnd) Peer() string {
	if e.number&1 == 0 {
		return "" // this end dialled
	}
	if subject, shows := strings.CutPrefix(e.peer.options.Listener, subjectPrefix); shows {
		return subject
	}
	return e.peer.host.subject
}

// Allow has other options hold from the next frame on.
func (e *connEnd) Allow(options env.ConnOptions) {
	e.options = options
	e.splitter.SetMaxFrameBytes(options.FrameBytesMax)
}

const subjectPrefix = "as "

// ListenerForSubject returns the listener to name in the options of a dial whose connection is to have another subject than the node.
func ListenerForSubject(subject string) string { return subjectPrefix + subject }

// BytesSent returns how much has left.
func (e *connEnd) BytesSent() int64 { return e.bytesSent }

// Send queues bytes that leave after the step.
func (e *connEnd) Send(parts [][]byte, sent func()) {
	if e.endpoint.dead {
		return
	}
	if e.closing || e.sendClosed || e.closed {
		switch {
		case sent == nil:
		case len(e.sendQueue) > 0:
			e.sendQueue = append(e.sendQueue, queuedSend{sent: sent}) // after those before it
		default:
			e.sentCallbacks = append(e.sentCallbacks, sent)
			e.scheduleSentCallbacks(1)
		}
		return
	}
	size := 0
	for _, p := range parts {
		size += len(p)
	}
	e.sendQueue = append(e.sendQueue, queuedSend{parts, size, sent})
	e.queuedBytes += size
	e.markDirty()
}

// Close ends the connection after what was queued before has left.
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

// scheduleClose has the process hear of the end at when.
func (e *connEnd) scheduleClose(when task.Instant, cause error) {
	if e.cause == nil {
		e.cause = cause
	}
	e.host.node.Deliver(max(when, e.openAt+1), kernel.KindConnection, false, e.number, (*closeEvent)(e))
}

// closeEvent is an end as the input that ends it.
type closeEvent connEnd

// What describes the end.
func (in *closeEvent) What() string {
	return fmt.Sprintf("%s to %s ends: %v", in.local, in.remote, in.cause)
}

func (in *closeEvent) Happen() { (*connEnd)(in).handleClose() }

// handleClose is the connection's end as its process sees it. What the step has sent before leaves first.
func (e *connEnd) handleClose() {
	if e.closed {
		return
	}
	if !e.closing {
		e.sendClosed = true
	}
	if e.dirty {
		e.host.node.Deliver(e.host.network.now(), kernel.KindConnection, false, e.number, (*closeEvent)(e))
		return
	}
	e.finish()
}

// finish gives everything back and calls OnClose, if there is anybody to call.
func (e *connEnd) finish() {
	e.closed, e.sendClosed = true, true
	n := e.host.network
	e.sendFIN()
	for _, c := range e.backlog {
		if c != nil { // nil: it is being read
			n.chunks.put(c)
		}
	}
	e.backlog = nil
	if e.cause == ErrReset && e.splitter.Partial() {
		e.cause = errResetMidFrame
	}
	e.splitter.Drop()
	sents := e.sentCallbacks
	for _, o := range e.sendQueue {
		if o.sent != nil {
			sents = append(sents, o.sent)
		}
	}
	e.sentCallbacks, e.sendQueue, e.queuedBytes = nil, nil, 0
	e.unlink()
	for _, sent := range sents {
		sent()
	}
	if e.handler == nil {
		return
	}
	if e.closing {
		e.handler.OnClose(nil)
	} else {
		e.handler.OnClose(e.cause)
	}
}

func (e *connEnd) unlink() {
	ends := e.host.conns
	last := ends[len(ends)-1]
	ends[e.index], last.index = last, e.index
	ends[len(ends)-1] = nil
	e.host.conns = ends[:len(ends)-1]
}

// sendFIN tells the peer, in the stream's order, that nothing more comes.
func (e *connEnd) sendFIN() {
	if e.finSent {
		return
	}
	e.finSent = true
	if e.peer.closed || e.peer.finSent && e.peer.closing {
		return
	}
	c := e.host.network.chunks.get(0)
	c.streamOffset, c.fin = e.bytesSent, true
	e.transmit(c)
}

// reset breaks the connection for both ends. Some of what is on its way still arrives.
func (e *connEnd) reset() {
	n := e.host.network
	for i, side := range []*connEnd{e, e.peer} {
		side.finSent = true
		if side.endpoint.dead || side.closed {
			continue
		}
		side.loseInFlight()
		random := n.kernel.Random.Uint64(streamClose, side.number, uint64(i), e.chunksSent)
		side.scheduleClose(n.now().Add(n.delay(n.link(side.peer.host, side.host), random)), ErrReset)
	}
}

// loseInFlight loses a drawn part of what is on its way to the end. What was lost before stays lost.
func (e *connEnd) loseInFlight() {
	flying := uint64(e.peer.bytesSent - e.bytesReceived)
	e.receiveLimit = min(e.receiveLimit, e.bytesReceived+int64(e.host.network.kernel.Random.Below(flying+1, streamClose, e.number, flying, 7)))
}

// onPeerDied is called when the peer's process has died: the end will be told, or it is left half-open.
func (e *connEnd) onPeerDied() {
	n := e.host.network
	if e.endpoint.dead || e.closed {
		return
	}
	e.loseInFlight()
	random := n.kernel.Random.Uint64(streamClose, e.number, 1000)
	l := n.link(e.peer.host, e.host)
	half := percentChance(random, n.faults.HalfOpenPercent)
	if !half && l.blocked == 0 {
		e.scheduleClose(n.now().Add(n.delay(l, random)), ErrReset)
		return
	}
	if half {
		n.countFault("N8")
	}
	longest := n.faults.HalfOpenMax
	if longest == 0 {
		longest = halfOpenMax
	}
	wait := halfOpenMin
	if longest > halfOpenMin {
		wait += randomDuration(random>>8, longest-halfOpenMin)
	}
	e.scheduleClose(n.now().Add(wait), ErrReset)
}

// noticePeerDeath has an end whose peer is dead hear of it, because it sent something or because the silence was noticed.
func (e *connEnd) noticePeerDeath() {
	if e.peerDeathNoticed || e.closed || e.endpoint.dead {
		return
	}
	e.peerDeathNoticed = true
	n := e.host.network
	there, back := n.link(e.host, e.peer.host), n.link(e.peer.host, e.host)
	if there.blocked+back.blocked > 0 {
		e.peerDeathNoticed = false // nobody answers; a later send may find out
		return
	}
	random := n.kernel.Random.Uint64(streamClose, e.number, 1001)
	e.scheduleClose(n.now().Add(n.delay(there, random)+n.delay(back, random>>1)), ErrReset)
}

// fail ends the connection because the peer sent what can't be a frame.
func (e *connEnd) fail(err error) {
	if e.cause == nil || errors.Is(err, env.ErrFrameLength) {
		e.cause = err
	}
	e.handleClose()
}
