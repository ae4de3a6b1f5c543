package replica

import (
	"time"

	"barnabas/core/task"
)

// A leader that reaches the controller is not fenced, even if its followers cannot reach it. Its ISR
// shrinks below min.insync.replicas, and it would reject acks=all writes indefinitely. It therefore
// asks the controller to elect another replica (rule S30).

const (
	// minSilentFollowers is how many followers must fail to fetch. With only one, the fault is as
	// likely to be that follower's, and it would be the next leader.
	minSilentFollowers = 2
	// maxHandoverDoublings bounds the backoff between handovers, to 16 minutes by default.
	maxHandoverDoublings = 6
)

// handover is a replica's state for giving up its leadership.
type handover struct {
	isSuspected bool         // the last ISR check found this leader unreachable
	dueAt       task.Instant // when to ask the controller, if all checks until then do so
	// attempts counts the requests since the ISR last had its minimum size. Each doubles the wait,
	// because a handover discards uncommitted records, and does not help if all links are down.
	attempts int
	isDue    bool // the next AlterPartition request asks for a handover
	isSent   bool // the last one did
}

// recordContact records that a fetch from a broker has arrived, for whichever partitions.
func (m *Manager) recordContact(follower int32) { m.lastContact[follower] = m.env.Loop.Now() }

// isUnreachable reports whether this leader lacks min.insync.replicas only because unfenced
// followers send it no fetches at all. Followers that are merely slow do not count.
func (p *Partition) isUnreachable() bool {
	m := p.manager
	connected, silent := 1, 0
	for id := range p.followers.All {
		switch {
		case !m.options.IsAlive(id):
		case m.HasFetchedWithin(id, m.options.LagMax):
			connected++
		default:
			silent++
		}
	}
	least := p.effectiveMinISR()
	return silent >= minSilentFollowers && connected < least && connected+silent >= least
}

// checkISR is the periodic check of a partition's ISR. A handover needs two consecutive checks, so
// that followers have time to fetch after they were unfenced, or after this process was paused.
func (p *Partition) checkISR() {
	h, now := &p.handover, p.manager.env.Loop.Now()
	switch {
	case p.role != roleLeader || len(p.desiredISR()) >= p.effectiveMinISR() || !p.isUnreachable():
		h.isSuspected, h.isDue = false, false
	case !h.isSuspected:
		h.isSuspected, h.dueAt = true, now.Add(h.wait(p.manager.options.LagMax))
	case now >= h.dueAt:
		h.attempts++
		h.isDue, h.dueAt = true, now.Add(h.wait(p.manager.options.LagMax))
	}
	p.maybeAlterISR()
}

// wait returns how long a leader must be unreachable before its next request.
func (h *handover) wait(lagMax time.Duration) time.Duration {
	return min(lagMax, 24*time.Hour) / 2 << min(h.attempts, maxHandoverDoublings)
}

// wantsHandover reports whether to ask for a handover now. The ISR must have shrunk first, which
// keeps this replica eligible in case its successor is dead.
func (p *Partition) wantsHandover() bool {
	return p.handover.isDue && len(p.isr) < p.effectiveMinISR() && p.isUnreachable()
}

// updateHandover is called when metadata has been applied. isNewEpoch is set if the leader epoch
// has changed.
func (p *Partition) updateHandover(isNewEpoch bool) {
	h := &p.handover
	if isNewEpoch {
		h.isSuspected, h.isDue = false, false
	}
	if len(p.isr) >= p.effectiveMinISR() {
		h.attempts = 0
	}
}
