package groups

import (
	"time"

	"barnabas/sim/scenario"
)

// The model knows from when on each offset may expire, by Kafka's rules (KIP-211, KIP-496). The offset must be gone one sweep later. So must a group
// that has neither members nor offsets.

// sweepInterval returns offsets.retention.check.interval.ms, or 0 where no sweep comes during a play.
func (s *stage) sweepInterval() time.Duration {
	return s.duration("offsets.retention.check.interval.ms")
}

// unreadSince returns from when the retention of an offset counts, or false if the offset must stay.
func (g *group) unreadSince(topic string, c committed) (span, bool) {
	switch {
	case g.consumer == nil && g.protocolType == "": // it never had members
		return c.at, true
	case g.consumer == nil && g.state == empty:
		return g.emptied, true
	}
	return c.at, (g.consumer != nil || g.state == stable) && !g.reads(topic)
}

func (g *group) expiries() (all []*alarm) {
	interval := g.sweepInterval()
	if interval == 0 {
		return nil
	}
	add := func(due span, ring func()) {
		all = append(all, &alarm{at: span{due.from, max(due.to, g.acted.to) + interval}, ring: ring, commutes: true})
	}
	if len(g.offsets) == 0 && g.isIdle() && g.exists() {
		add(g.acted, g.forget)
	}
	for _, t := range g.topics {
		for partition := range t.partitions {
			n := named{t.name, partition}
			c, has := g.offsets[n]
			switch from, isUnread := g.unreadSince(t.name, c); {
			case !has || !isUnread:
			case c.retention >= 0:
				add(c.at.plus(c.retention), func() { delete(g.offsets, n) })
			default:
				add(from.plus(g.retention()), func() { delete(g.offsets, n) })
			}
		}
	}
	return all
}

// outliveClock sets the clock far ahead after a commit. The offset must still stay for its retention, and no longer. The other groups are left alone.
func (g *group) outliveClock() {
	g.groups = []*group{g}
	g.clearOut()
	g.deleteGroups()
	g.step(func() {
		g.commit(g.plainCommit(g.topics[1], 1), scenario.Latest)
		g.Step("the clock is set a year ahead")
		g.SetClocksAhead(365 * 24 * time.Hour)
	})
	g.pass(g.now() + g.retention())
}

func (s *stage) retention() time.Duration {
	return time.Duration(s.number("offsets.retention.minutes")) * time.Minute
}
