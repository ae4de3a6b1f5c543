package group

import "barnabas/core/mutant"

// report is what a member says of its partitions. Heartbeats that bring nothing new leave it out.
type report struct {
	told bool
	has  places
}

// gaveUp says whether the member has given up all of these partitions.
func (r report) gaveUp(revoking places) bool { return r.told && !r.has.touches(revoking) }

// reconcile brings a member as far towards the target as its partitions allow. It first gives up what the target takes from it, and stays
// in its epoch until it has. Then it comes to the target's epoch, and gets what no other member has any more.
func (c *consumer) reconcile(m *consumerMember, r report) {
	next := m.progress
	keeps, loses := m.assigned.split(c.wanted(m))
	waits := m.state == memberUnrevoked && !r.gaveUp(m.revoking)
	switch {
	case waits:
		// A newer target waits for the acknowledgement, so that each revocation gets a whole rebalance
		// timeout. Only partitions of unsubscribed topics are added to the pending one.
		_, unsubscribed := loses.split(c.subscribedOnly(m, loses))
		_, next.assigned = m.assigned.split(unsubscribed)
		next.revoking = m.revoking.with(unsubscribed)
		if mutant.On(mutant.RevocationReplaced) && len(loses) > 0 {
			next.assigned, next.revoking = keeps, loses
		}
	case len(loses) > 0 && !r.gaveUp(loses):
		next.assigned, next.revoking, next.state = keeps, loses, memberUnrevoked
	default:
		_, gets := c.wanted(m).split(keeps)
		free := c.free(m, gets)
		next.assigned, next.revoking, next.state = keeps.with(free.since(c.targetEpoch)), nil, memberStable
		if len(free) < len(gets) {
			next.state = memberUnreleased
		}
		if m.epoch != c.targetEpoch {
			next.epoch, next.previous = c.targetEpoch, m.epoch
		}
	}
	if next.isSame(m.progress) && m.progressWritten {
		return
	}
	c.putProgress(m, next)
	isRevoking := next.state == memberUnrevoked
	if mutant.On(mutant.WaitingMemberHurried) {
		isRevoking = next.state != memberStable
	}
	switch {
	case !isRevoking:
		m.rebalance.stop()
	case !waits && !m.isClassic():
		c.awaitRevocation(m)
	}
}

// isSame says whether nothing has changed.
func (p progress) isSame(q progress) bool {
	return p.epoch == q.epoch && p.previous == q.previous && p.state == q.state && p.assigned.isSame(q.assigned) && p.revoking.isSame(q.revoking)
}

// wanted returns what the target gives the member, without topics that the member has stopped reading since.
func (c *consumer) wanted(m *consumerMember) places {
	if c.targetEpoch == c.epoch || len(m.target) == 0 {
		return m.target
	}
	return c.subscribedOnly(m, m.target)
}

// subscribedOnly returns those of the partitions whose topics the member subscribes to.
func (c *consumer) subscribedOnly(m *consumerMember, partitions places) places {
	if len(partitions) == 0 {
		return nil
	}
	reads := make(map[place]bool)
	c.topicsOf(m.reads).each(func(name string) {
		id, _ := c.groups.options.Topics.Topic(name)
		reads[place{topic: id}] = true
	})
	var all places
	for _, p := range partitions {
		if reads[place{topic: p.topic}] {
			all = append(all, p)
		}
	}
	return all
}

// free returns those of the partitions that no other member has.
func (c *consumer) free(m *consumerMember, gets places) places {
	var all places
	for _, p := range gets {
		owner, taken := c.owners[p.key()]
		if mutant.On(mutant.GivenBeforeReleased) {
			taken = false
		}
		if !taken || owner == m.id {
			all = append(all, p)
		}
	}
	return all
}

// awaitRevocation gives the member up if it does not give up its partitions within its rebalance timeout.
func (c *consumer) awaitRevocation(m *consumerMember) {
	m.rebalance.set(c.groups.host, m.rebalanceTimeout(), func() { c.lose(m) })
}

// lose takes a member out that did not show itself, or did not give up its partitions, in time.
func (c *consumer) lose(m *consumerMember) { c.remove(m) }

// remove takes members out. What they had is free at once. If they were the last ones that speak the new protocol, the group goes back to
// the classic one.
func (c *consumer) remove(members ...*consumerMember) {
	switch {
	case len(members) == 0:
		return
	case c.endsWithout(members...):
		c.downgrade(members...)
		return
	}
	for _, m := range members {
		c.dropMember(m.id)
	}
	c.update(true)
}
