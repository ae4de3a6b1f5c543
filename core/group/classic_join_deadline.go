package group

import (
	"time"

	"barnabas/core/task"
)

// Members learn of a rebalance from their next heartbeat response. If the rebalance timeout is
// shorter than the heartbeat interval, some members learn of it too late. If the next generation
// started without them, they would rejoin after their heartbeat is rejected. That would start
// another rebalance, which the others would miss in turn, and the group might never stabilize. A
// member's rebalance timeout therefore starts when it is notified. A member whose next heartbeat is
// overdue is considered dead.

// defaultHeartbeatInterval is the clients' default heartbeat.interval.ms.
const defaultHeartbeatInterval = 3 * time.Second

// heartbeatTracker tracks the timing of a member's heartbeats.
type heartbeatTracker struct {
	last       task.Instant  // time of the last heartbeat, or of the start of the member's generation
	isFirst    bool          // the next heartbeat is the generation's first, which some clients send early
	interval   time.Duration // between the last two heartbeats; 0 if unknown
	isNotified bool          // the member knows of the current rebalance
	notifiedAt task.Instant
}

// startGeneration records that the member has entered a new generation.
func (p *heartbeatTracker) startGeneration(now task.Instant) { p.last, p.isFirst = now, true }

func (p *heartbeatTracker) onHeartbeat(now task.Instant) {
	if !p.isFirst {
		p.interval = now.Sub(p.last)
	}
	p.last, p.isFirst = now, false
}

// markNotified records that the member has learned of the rebalance.
func (p *heartbeatTracker) markNotified(now task.Instant) {
	if !p.isNotified {
		p.isNotified, p.notifiedAt = true, now
	}
}

// joinDeadline returns how long the rebalance waits for a member that has not rejoined.
func (c *classicGroup) joinDeadline(m *classicMember) task.Instant {
	if m.heartbeats.isNotified {
		return m.heartbeats.notifiedAt.Add(c.rebalanceTimeout())
	}
	interval := m.heartbeats.interval
	if interval == 0 {
		interval = min(defaultHeartbeatInterval, m.sessionTimeout/3)
	}
	return m.heartbeats.last.Add(interval + interval/2)
}

// onJoinTimeout starts the next generation, unless a member's join deadline has not passed yet.
func (c *classicGroup) onJoinTimeout() {
	now := c.groups.host.Now()
	until := now
	for _, m := range c.members.All {
		if m.awaitingJoin == nil {
			until = max(until, c.joinDeadline(m))
		}
	}
	if until > now {
		c.joinTimer.set(c.groups.host, until.Sub(now), c.onJoinTimeout)
		return
	}
	c.completeJoin()
}
