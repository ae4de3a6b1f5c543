package groups

import (
	"time"

	"barnabas/sim/scenario"
)

// The model computes when each offset may expire, by Kafka's rules (KIP-211, KIP-496). The offset
// must be gone one sweep later, and so must a group without members and offsets.

// expiryInterval returns offsets.retention.check.interval.ms, or 0 if no sweep occurs during a run.
func (s *harness) expiryInterval() time.Duration {
	return s.durationConfig("offsets.retention.check.interval.ms")
}

// retentionStart returns when an offset's retention period starts, or false if it must not expire.
func (g *group) retentionStart(topic string, c committedOffset) (timeRange, bool) {
	switch {
	case g.consumer == nil && g.protocolType == "": // the group never had members
		return c.committedAt, true
	case g.consumer == nil && g.state == empty:
		return g.emptiedAt, true
	}
	return c.committedAt, (g.consumer != nil || g.state == stable) && !g.isSubscribedTo(topic)
}

func (g *group) expiryDeadlines() (all []*deadline) {
	interval := g.expiryInterval()
	if interval == 0 {
		return nil
	}
	add := func(due timeRange, fire func()) {
		all = append(all, &deadline{at: timeRange{due.from, max(due.to, g.lastRequestAt.to) + interval}, fire: fire, commutes: true})
	}
	if len(g.offsets) == 0 && g.isIdle() && g.exists() {
		add(g.lastRequestAt, g.reset)
	}
	for _, t := range g.topics {
		for partition := range t.partitions {
			n := namedPartition{t.name, partition}
			c, has := g.offsets[n]
			switch from, canExpire := g.retentionStart(t.name, c); {
			case !has || !canExpire:
			case c.retention >= 0:
				add(c.committedAt.plus(c.retention), func() { delete(g.offsets, n) })
			default:
				add(from.plus(g.retention()), func() { delete(g.offsets, n) })
			}
		}
	}
	return all
}

// jumpClockForward moves the wall clock far ahead after a commit. The offset must still last
// exactly its retention, and other groups must be unaffected.
func (g *group) jumpClockForward() {
	g.groups = []*group{g}
	g.leaveAll()
	g.deleteGroups()
	g.step(func() {
		g.commit(g.adminCommit(g.topics[1], 1), scenario.Latest)
		g.Step("move the clock a year ahead")
		g.SetClocksAhead(365 * 24 * time.Hour)
	})
	g.advanceTo(g.now() + g.retention())
}

func (s *harness) retention() time.Duration {
	return time.Duration(s.intConfig("offsets.retention.minutes")) * time.Minute
}
