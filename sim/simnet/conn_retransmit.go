package simnet

import (
	"time"

	"barnabas/core/task"
)

// This file has TCP's retransmission. A lost chunk holds back all later ones of its stream. The kernel
// sends it again after a timeout that doubles each time, whether or not the process still has the
// socket. An outage can therefore delay data by as long again after its end.

const (
	minRetransmitTimeout = 200 * time.Millisecond // Linux adds the round-trip time and its variation
	retransmitSpread     = 100 * time.Millisecond
	maxRetransmitTimeout = 2 * time.Minute
	maxRandomLosses      = 5 // in a row, which delays a chunk by 6 to 9 seconds
	minIdleTime          = 20 * time.Millisecond
)

// backoff is the retransmission timer of a stream that has stalled chunks.
type backoff struct {
	next    task.Instant
	timeout time.Duration // the time between the previous attempt and next
}

func (b *backoff) advance() {
	b.timeout = min(2*b.timeout, maxRetransmitTimeout)
	b.next = b.next.Add(b.timeout)
}

// stall holds back a lost chunk, which must be the only one. Its next losses-1 retransmissions are lost
// too.
func (e *connEnd) stall(c *chunk, losses int) {
	n := e.host.network
	random := n.kernel.Random.Uint64(streamLoss, e.key(), e.chunksSent, 2)
	timeout := minRetransmitTimeout + randomDuration(random, retransmitSpread)
	e.backoff = backoff{n.now().Add(timeout), timeout}
	for range losses - 1 {
		e.backoff.advance()
	}
	e.stalled, e.tail = append(e.stalled, c), nil
	e.awaitRetransmission()
}

// awaitRetransmission waits until the link is not blocked, and then for the timer.
func (e *connEnd) awaitRetransmission() {
	n := e.host.network
	l := n.link(e.host, e.peer.host)
	switch {
	case len(e.stalled) == 0: // a reset has discarded them
	case l.blocked > 0:
		n.reportBlocked(e.host, e.peer.host)
		l.waiting = append(l.waiting, e)
	default:
		for e.backoff.next < n.now() {
			e.backoff.advance()
		}
		if !e.peer.closed {
			n.reportDelay(e.host, e.peer.host, Lost, e.backoff.next.Sub(n.now()))
		}
		n.kernel.At(e.backoff.next, e.retransmit)
	}
}

// retransmit sends the stalled chunks. The sender may have closed the connection or died in the
// meantime.
func (e *connEnd) retransmit() {
	n := e.host.network
	l := n.link(e.host, e.peer.host)
	if l.blocked > 0 {
		e.backoff.advance()
		e.awaitRetransmission()
		return
	}
	stalled := e.stalled
	e.stalled = nil
	random := n.kernel.Random.Uint64(streamLoss, e.key(), e.chunksSent, 3)
	for _, c := range stalled {
		e.scheduleArrival(c, n.now().Add(n.delay(l, random)))
	}
}

// discardStalled loses the stalled chunks for good.
func (e *connEnd) discardStalled() {
	for _, c := range e.stalled {
		e.peer.receiveLimit = min(e.peer.receiveLimit, c.streamOffset)
		e.host.network.chunks.put(c)
	}
	e.stalled = nil
}

// randomLosses decides whether a chunk is lost (N2). It returns how often in a row, or that the
// connection is reset instead.
func (e *connEnd) randomLosses() (losses int, isReset bool) {
	n := e.host.network
	if e.isLostAfterIdling() {
		n.countFault("N2")
		return maxRandomLosses, false
	}
	if n.faults.LossIn == 0 || n.kernel.Random.Uint64(streamLoss, e.key(), e.chunksSent)%n.faults.LossIn != 0 {
		return 0, false
	}
	n.countFault("N2")
	random := n.kernel.Random.Uint64(streamLoss, e.key(), e.chunksSent, 1)
	if random&1 == 0 {
		return 0, true
	}
	// Losses come in bursts: each retransmission is lost with a probability of two thirds.
	for losses, random = 1, random>>1; losses < maxRandomLosses && random%3 > 0; random /= 3 {
		losses++
	}
	return losses, false
}

// isLostAfterIdling reports whether Faults.IdleLossPercent selects the chunk that is sent now.
func (e *connEnd) isLostAfterIdling() bool {
	n, from, to := e.host.network, e.host, e.peer.host
	isBetweenServers := from != to && len(from.listeners) > 0 && len(to.listeners) > 0
	isIdle := n.now().Sub(max(e.lastArrival, e.peer.lastArrival)) > minIdleTime
	if n.faults.IdleLossPercent == 0 || !isBetweenServers || !isIdle || e.number&1 == 1 {
		return false
	}
	return percentChance(n.kernel.Random.Uint64(streamLoss, e.key(), e.chunksSent, 4), n.faults.IdleLossPercent)
}
