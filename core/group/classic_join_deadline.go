package group

import (
	"time"

	"barnabas/core/task"
)

// Members learn of a rebalance from the answer to their next heartbeat. If a rebalance timeout is shorter than the time between two
// heartbeats, some members are not told in time. Would the next generation begin without them, they would join when their heartbeat is
// refused, and the members of that generation would not be told in time either: so it could go on for ever. Therefore the rebalance
// timeout of each member begins when it is told. One whose next heartbeat does not come counts as gone.

// heartbeatsUsual is how often clients send heartbeats that are not told otherwise.
const heartbeatsUsual = 3 * time.Second

// pulse is what is known of a member's heartbeats.
type pulse struct {
	last    task.Instant  // when the latest came, or when the member was told of its generation
	isFirst bool          // the next one is the first of a generation, which some clients send early
	every   time.Duration // between the latest two; 0: not known
	isTold  bool          // of the present rebalance
	toldAt  task.Instant
}

// begin notes that the member has a new generation, and sends heartbeats in it.
func (p *pulse) begin(now task.Instant) { p.last, p.isFirst = now, true }

// beat notes a heartbeat.
func (p *pulse) beat(now task.Instant) {
	if !p.isFirst {
		p.every = now.Sub(p.last)
	}
	p.last, p.isFirst = now, false
}

// tell notes that the member knows of the rebalance.
func (p *pulse) tell(now task.Instant) {
	if !p.isTold {
		p.isTold, p.toldAt = true, now
	}
}

// joinsBy returns until when the next generation waits for a member that has not joined.
func (c *classic) joinsBy(m *member) task.Instant {
	if m.pulse.isTold {
		return m.pulse.toldAt.Add(c.rebalanceTimeout())
	}
	every := m.pulse.every
	if every == 0 {
		every = min(heartbeatsUsual, m.sessionTimeout/3)
	}
	return m.pulse.last.Add(every + every/2)
}

// joinTimeIsUp begins the next generation, unless a member still has time to join.
func (c *classic) joinTimeIsUp() {
	now := c.groups.host.Now()
	until := now
	for _, m := range c.members.All {
		if m.join == nil {
			until = max(until, c.joinsBy(m))
		}
	}
	if until > now {
		c.joinAlarm.set(c.groups.host, until.Sub(now), c.joinTimeIsUp)
		return
	}
	c.begin()
}
