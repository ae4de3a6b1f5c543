package tier

import (
	"math"
	"slices"
	"time"

	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/task"
)

// A slow reader holds a chunk for up to maxHold, so a queue of them advances slowly. A quarter of the
// cache is therefore an express lane, which holds chunks only briefly (rule T9). A client may have one
// chunk there. If it does not finish that in time, it is barred for a while, which bounds the
// repeated downloads.

const (
	expressDivisor = 4
	expressHold    = 500 * time.Millisecond
	expressBarTime = time.Minute
	// NoClient is the client of the broker's own reads.
	NoClient = math.MaxUint64
)

// expressLane records until when each client is barred.
type expressLane struct {
	barred ordered.Map[uint64, task.Instant]
}

func (l *expressLane) admits(client uint64) bool {
	_, isBarred := l.barred.Get(client)
	return client != NoClient && !isBarred
}

func (l *expressLane) sweep(now task.Instant) {
	for _, client := range slices.Clone(l.barred.Keys()) {
		if now >= l.barred.At(client) {
			l.barred.Delete(client)
		}
	}
}

func (e *cacheEntry) fitsExpress() bool { return e.bytes <= e.pool.capacity/expressDivisor }

// expressRoom returns the part of the lane that is not held.
func (p *cachePool) expressRoom(now task.Instant) int {
	room := p.capacity / expressDivisor
	for _, e := range p.resident {
		if e.isExpress && e.isHeld(now) {
			room -= e.bytes
		}
	}
	return max(room, 0)
}

// offerExpress lets a queued chunk use the lane on the client's account.
func (m *Manager) offerExpress(e *cacheEntry, client uint64) {
	if lane := &m.reads.express; e.state == entryQueued && !lane.admits(e.client) && lane.admits(client) {
		e.client = client
		m.admitSoon()
	}
}

// settleExpress lifts the bar of a client that has finished its chunk in time.
func (m *Manager) settleExpress(e *cacheEntry) {
	if e.isExpress && !e.isAwaited && m.env.Loop.Now() < e.loadedAt.Add(expressHold) {
		m.reads.express.barred.Delete(e.client)
		e.client = NoClient
	}
}

// admitExpress starts the loads that admit has left queued, while the lane has room. It overtakes
// neither a search nor a load that needs the lane's room too.
func (m *Manager) admitExpress() {
	if mutant.On(mutant.RemoteReadersShareQueue) {
		return
	}
	p, now := &m.reads.chunks, m.env.Loop.Now()
	if len(p.searches) > 0 || len(p.fetches) == 0 || !p.fetches[0].fitsExpress() {
		return
	}
	for room := min(p.expressRoom(now), p.capacity-p.heldBytes(now)); !m.isReadThrottled(); {
		e := m.reads.express.next(p.fetches)
		if e == nil || e.bytes > room {
			return
		}
		room -= e.bytes
		e.isExpress, e.since = true, now
		m.reads.express.barred.Set(e.client, now.Add(expressBarTime))
		m.startLoad(e)
	}
}

// next returns the oldest load of the client that has queued last, or nil. A new client thus need
// not wait until each of many slow ones has been tried. The others keep their places in the queue.
func (l *expressLane) next(queue []*cacheEntry) (next *cacheEntry) {
	for _, e := range slices.Backward(queue) {
		isEligible := e.state == entryQueued && e.err == nil && e.fitsExpress()
		if isEligible && (next == nil && l.admits(e.client) || next != nil && e.client == next.client) {
			next = e
		}
	}
	return next
}
