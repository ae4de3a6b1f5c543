package groups

import "time"

// A member's rebalance timeout begins when it is told of the rebalance. One that has not been told is waited for until its next heartbeat is overdue.
// So the model knows when each member was told, and how often it sends heartbeats.

type heartbeatTracker struct {
	last       timeRange // its latest heartbeat, or the start of its generation
	isFirst    bool      // it has sent no heartbeat in this generation
	interval   timeRange // between its latest two heartbeats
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

// defaultHeartbeatInterval is how often a member is taken to send heartbeats until it has sent two. All sessions here are more than three times as long.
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

// onJoinTimeout begins the next generation, unless a member still has time to join.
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
