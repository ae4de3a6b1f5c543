package simnet

import (
	"cmp"
	"errors"
	"fmt"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/kernel"
)

// pumpClose continues a Close. It sends the FIN once the queue is empty, or when the peer has not read
// the queue in time. Data that the kernel has accepted is delivered in both cases.
func (e *connEnd) pumpClose() {
	n := e.host.network
	end := func() {
		e.endStream()
		e.scheduleClose(n.now().Add(localDelay), nil)
	}
	switch {
	case e.queuedBytes == 0 || e.resetsOnClose:
		end()
	case !e.lingering:
		e.lingering = true
		n.kernel.At(n.now().Add(lingerTimeout), func() {
			if !e.finSent && !e.closed && !e.endpoint.dead {
				end()
			}
		})
	}
}

// endStream does what closing the socket does. Nothing is transmitted afterwards.
func (e *connEnd) endStream() {
	e.isStreamEnded = true
	if e.resetsOnClose {
		e.abort()
	} else {
		e.sendFIN()
	}
}

// abort resets the connection from this end. Data that needs no retransmission still arrives. The reset
// itself is sent only once, so a blocked link leaves the peer half-open.
func (e *connEnd) abort() {
	if e.isAborted {
		return
	}
	e.isAborted, e.finSent = true, true
	e.discardStalled()
	n, peer := e.host.network, e.peer
	switch l := n.link(e.host, peer.host); {
	case peer.closed || peer.endpoint.dead:
	case l.blocked > 0:
		peer.leaveHalfOpen()
	default:
		c := n.chunks.get(0) // the peer reads the data before it first
		c.from, c.to, c.streamOffset, c.fin = e, peer, min(e.bytesSent, peer.receiveLimit), true
		e.scheduleArrival(c, n.now().Add(n.delay(l, n.kernel.Random.Uint64(streamClose, e.number, 1002))))
	}
}

// isGone reports whether data that arrives at this end causes a reset.
func (e *connEnd) isGone() bool { return e.endpoint.dead || e.isAborted }

// onFIN ends the connection after the peer's data. Unless it was reset, a server of package net first lets its process
// respond to the frames that it holds, since the client may still read. Here that happens on the
// connections that Faults.HalfOpenPercent selects.
func (e *connEnd) onFIN() {
	if e.peer.isAborted {
		e.fail(ErrReset)
		return
	}
	n := e.host.network
	mayRespond := e.number&1 == 1 && e.heldFrames > 0 && !e.closing && !e.splitter.Partial()
	if !mayRespond || !percentChance(n.kernel.Random.Uint64(streamClose, e.number, 1003), n.faults.HalfOpenPercent) {
		e.fail(e.endCause())
		return
	}
	e.isHalfClosed = true
	e.scheduleClose(n.now().Add(lingerTimeout), env.ErrClosed)
	e.handler.OnMemoryPressure()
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
	e.endStream()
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

// onProcessDied closes the socket of a dead process. The kernel keeps retransmitting for an orphaned
// socket, unless the machine is gone too. Half of the sockets with stalled data stand for each case.
func (e *connEnd) onProcessDied() {
	isOrphaned := len(e.stalled) > 0 && !e.resetsOnClose &&
		e.host.network.kernel.Random.Below(2, streamClose, e.number, 1004) == 0
	if isOrphaned {
		e.sendFIN()
		return
	}
	e.discardStalled()
	e.peer.onPeerDied()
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
	e.leaveHalfOpen()
}

// leaveHalfOpen closes this end when TCP's keepalive notices that the peer is gone.
func (e *connEnd) leaveHalfOpen() {
	n := e.host.network
	longest := cmp.Or(n.faults.HalfOpenMax, halfOpenMax)
	wait := halfOpenMin
	if longest > halfOpenMin {
		wait += randomDuration(n.kernel.Random.Uint64(streamClose, e.number, 1000)>>8, longest-halfOpenMin)
	}
	e.scheduleClose(n.now().Add(wait), ErrReset)
}

// noticePeerDeath notifies this end that its peer is gone, after it has sent something or the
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
