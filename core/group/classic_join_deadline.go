package group

import (
	"time"

	"barnabas/core/task"
)

// Members learn of a rebalance from the answer to their next heartbeat. If a rebalance timeout is shorter than the time between two
// heartbeats, some members are not told in time. Would the next generation begin without them, they would join when their heartbeat is
// refused, and the members of that generation would not be told in time either: so it could go on for ever. Therefore the rebalance
// timeout of each member begins when it is told. One whose next heartbeat does not come counts as gone.

// defaultHeartbeatInterval is how often clients send heartbeats that are not told otherwise.
const defaultHeartbeatInterval = 3 * time.Second

// heartbeatTracker is what is known of a member's heartbeats.
type heartbeatTracker struct {
	last       task.Instant  // when the latest came, or when the member was told of its generation
	isFirst    bool          // the next one is the first of a generation, which some clients send early
	interval   time.Duration // between the latest two; 0: not known
	isNotified bool          // of the present rebalance
	notifiedAt task.Instant
}

// startGeneration notes that the member has a new generation, and sends heartbeats in it.
func (p *heartbeatTracker) startGeneration(now task.Instant) { p.last, p.isFirst = now, true }

// onHeartbeat notes a heartbeat.
func (p *heartbeatTracker) onHeartbeat(now task.Instant) {
	if !p.isFirst {
		p.interval = now.Sub(p.last)
	}
	p.last, p.isFirst = now, false
}

// markNotified notes that the member knows of the rebalance.
func (p *heartbeatTracker) markNotified(now task.Instant) {
	if !p.isNotified {
		p.isNotified, p.notifiedAt = true, now
	}
}

// joinDeadline returns until when the next generation waits for a member that has not joined.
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

// onJoinTimeout begins the next generation, unless a member still has time to join.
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
