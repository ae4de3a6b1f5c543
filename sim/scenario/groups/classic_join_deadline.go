package groups

import "time"

// A member's rebalance timeout begins when it is told of the rebalance. One that has not been told is waited for until its next heartbeat is overdue.
// So the model knows when each member was told, and how often it sends heartbeats.

type pulse struct {
	last    span // its latest heartbeat, or the start of its generation
	isFirst bool // it has sent no heartbeat in this generation
	every   span // between its latest two heartbeats
	isTold  bool
	toldAt  span
}

func (p *pulse) begin(at span) { p.last, p.isFirst = at, true }

func (p *pulse) beat(at span) {
	if !p.isFirst {
		p.every = span{at.from - p.last.to, at.to - p.last.from}
	}
	p.last, p.isFirst = at, false
}

func (p *pulse) tell(at span) {
	if !p.isTold {
		p.isTold, p.toldAt = true, at
	}
}

// usualInterval is how often a member is taken to send heartbeats until it has sent two. All sessions here are more than three times as long.
const usualInterval = 3 * time.Second

func (g *group) joinsBy(m *member) span {
	switch {
	case m.isTold:
		return m.toldAt.plus(g.rebalanceTimeout())
	case m.every == span{}:
		return m.last.plus(usualInterval * 3 / 2)
	}
	return span{m.last.from + m.every.from*3/2, m.last.to + m.every.to*3/2}
}

// joinTimeIsUp begins the next generation, unless a member still has time to join.
func (g *group) joinTimeIsUp() {
	until := g.at
	for _, m := range g.members {
		if m.join == nil {
			until = later(until, g.joinsBy(m))
		}
	}
	if until.to > g.at.to {
		g.joinLimit = &alarm{at: until, ring: g.joinTimeIsUp}
		return
	}
	g.beginGeneration()
}
