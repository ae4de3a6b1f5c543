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
	stalled          []*chunk     // held back by Network.Block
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

// scheduleClose schedules the delivery of the close to the process.
func (e *connEnd) scheduleClose(when task.Instant, cause error) {
	if e.cause == nil {
		e.cause = cause
	}
	e.host.node.Deliver(max(when, e.openAt+1), kernel.KindConnection, false, e.number, (*closeEvent)(e))
}

// closeEvent is the kernel input that closes a connEnd.
type closeEvent connEnd

// What describes the close.
func (in *closeEvent) What() string {
	return fmt.Sprintf("%s to %s closes: %v", in.local, in.remote, in.cause)
}

// ClosedEnd returns the ID of the connection end that closes.
func (in *closeEvent) ClosedEnd() uint64 { return in.number }

func (in *closeEvent) Happen() { (*connEnd)(in).handleClose() }

// handleClose delivers the close to the process. Data sent earlier in the step is transmitted
// first.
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

// finish releases the connection's resources and calls OnClose if there is a handler.
func (e *connEnd) finish() {
	e.closed, e.sendClosed = true, true
	n := e.host.network
	e.sendFIN()
	for _, c := range e.backlog {
		if c != nil { // nil while it is being read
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
	switch {
	case e.handler == nil:
	case e.closing:
		e.handler.OnClose(nil)
	default:
		e.handler.OnClose(e.cause)
	}
	e.detach()
}

// detach drops the references to the process of an end that gets no more events. The peer still
// refers to the end, and would otherwise keep all memory of a dead process reachable.
func (e *connEnd) detach() {
	e.handler, e.options.Inspect, e.sendQueue, e.sentCallbacks = nil, nil, nil, nil
}

func (e *connEnd) unlink() {
	ends := e.host.conns
	last := ends[len(ends)-1]
	ends[e.index], last.index = last, e.index
	ends[len(ends)-1] = nil
	e.host.conns = ends[:len(ends)-1]
}

// sendFIN sends end of stream to the peer, ordered after the data.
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

// reset breaks the connection at both ends. Some in-flight data may still arrive.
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

// loseInFlight drops a random suffix of the data in flight to this end. Data lost earlier stays
// lost.
func (e *connEnd) loseInFlight() {
	flying := uint64(e.peer.bytesSent - e.bytesReceived)
	e.receiveLimit = min(e.receiveLimit, e.bytesReceived+int64(e.host.network.kernel.Random.Below(flying+1, streamClose, e.number, flying, 7)))
}

// onPeerDied handles the death of the peer process: this end is either notified or left half-open.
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

// noticePeerDeath notifies this end that its peer is dead, after it has sent something or the
// half-open time has expired.
func (e *connEnd) noticePeerDeath() {
	if e.peerDeathNoticed || e.closed || e.endpoint.dead {
		return
	}
	e.peerDeathNoticed = true
	n := e.host.network
	there, back := n.link(e.host, e.peer.host), n.link(e.peer.host, e.host)
	if there.blocked+back.blocked > 0 {
		e.peerDeathNoticed = false // the peer is unreachable; a later send may notice
		return
	}
	if e.unanswered > 0 {
		n.reportDelay(e.host, e.peer.host, Lost, 0)
	}
	random := n.kernel.Random.Uint64(streamClose, e.number, 1001)
	e.scheduleClose(n.now().Add(n.delay(there, random)+n.delay(back, random>>1)), ErrReset)
}

// fail closes the connection because the peer sent an invalid frame.
func (e *connEnd) fail(err error) {
	if e.cause == nil || errors.Is(err, env.ErrFrameLength) {
		e.cause = err
	}
	e.handleClose()
}
