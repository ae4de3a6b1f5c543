package groups

import "time"

// A member's rebalance timeout starts when it is notified of the rebalance. The coordinator waits
// for a member that has not been notified until its next heartbeat is overdue. The model therefore
// tracks each member's notification time and heartbeat interval.

type heartbeatTracker struct {
	last       timeRange // the member's latest heartbeat, or the start of its generation
	isFirst    bool      // the member has sent no heartbeat in this generation
	interval   timeRange // between its last two heartbeats
	isNotified bool
	notifiedAt timeRange
}

func (p *heartbeatTracker) startGeneration(at timeRange) { p.last, p.isFirst = at, true }

func (p *heartbeatTracker) onHeartbeat(at timeRange) {
	if !p.isFirst {
		p.interval = timeRange{at.from - p.last.to, at.to - p.last.from}
	}
	p.last, p.isFirst = at, false
}

func (p *heartbeatTracker) markNotified(at timeRange) {
	if !p.isNotified {
		p.isNotified, p.notifiedAt = true, at
	}
}

// defaultHeartbeatInterval is a member's assumed interval until it has sent two heartbeats. All
// session timeouts in these scenarios are more than three times as long.
const defaultHeartbeatInterval = 3 * time.Second

func (g *group) joinDeadline(m *member) timeRange {
	switch {
	case m.isNotified:
		return m.notifiedAt.plus(g.rebalanceTimeout())
	case m.interval == timeRange{}:
		return m.last.plus(defaultHeartbeatInterval * 3 / 2)
	}
	return timeRange{m.last.from + m.interval.from*3/2, m.last.to + m.interval.to*3/2}
}

// onJoinTimeout starts the next generation, unless a member's join deadline has not passed yet.
func (g *group) onJoinTimeout() {
	until := g.decidedAt
	for _, m := range g.members {
		if m.awaitingJoin == nil {
			until = latest(until, g.joinDeadline(m))
		}
	}
	if until.to > g.decidedAt.to {
		g.joinTimer = &deadline{at: until, fire: g.onJoinTimeout}
		return
	}
	g.completeJoin()
}
