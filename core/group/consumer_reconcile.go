package group

import "barnabas/core/mutant"

// ownedPartitions is what a member says of its partitions. Heartbeats that bring nothing new leave it out.
type ownedPartitions struct {
	isReported bool
	partitions partitionSet
}

// hasRevoked says whether the member has given up all of these partitions.
func (r ownedPartitions) hasRevoked(revoking partitionSet) bool {
	return r.isReported && !r.partitions.intersects(revoking)
}

// reconcile brings a member as far towards the target as its partitions allow. It first gives up what the target takes from it, and stays
// in its epoch until it has. Then it comes to the target's epoch, and gets what no other member has any more.
func (c *consumerGroup) reconcile(m *consumerMember, r ownedPartitions) {
	next := m.currentAssignment
	kept, toRevoke := m.assigned.split(c.effectiveTarget(m))
	awaitsRevocation := m.state == memberUnrevoked && !r.hasRevoked(m.revoking)
	switch {
	case awaitsRevocation:
		// A newer target waits for the acknowledgement, so that each revocation gets a whole rebalance
		// timeout. Only partitions of unsubscribed topics are added to the pending one.
		_, unsubscribed := toRevoke.split(c.subscribedOnly(m, toRevoke))
		_, next.assigned = m.assigned.split(unsubscribed)
		next.revoking = m.revoking.union(unsubscribed)
		if mutant.On(mutant.RevocationReplaced) && len(toRevoke) > 0 {
			next.assigned, next.revoking = kept, toRevoke
		}
	case len(toRevoke) > 0 && !r.hasRevoked(toRevoke):
		next.assigned, next.revoking, next.state = kept, toRevoke, memberUnrevoked
	default:
		_, toAssign := c.effectiveTarget(m).split(kept)
		free := c.unownedPartitions(m, toAssign)
		next.assigned, next.revoking, next.state = kept.union(free.withEpoch(c.assignmentEpoch)), nil, memberStable
		if len(free) < len(toAssign) {
			next.state = memberUnreleased
		}
		if m.epoch != c.assignmentEpoch {
			next.epoch, next.previousEpoch = c.assignmentEpoch, m.epoch
		}
	}
	if next.equal(m.currentAssignment) && m.hasAssignmentRecord {
		return
	}
	c.putCurrentAssignment(m, next)
	isRevoking := next.state == memberUnrevoked
	if mutant.On(mutant.WaitingMemberHurried) {
		isRevoking = next.state != memberStable
	}
	switch {
	case !isRevoking:
		m.rebalanceTimer.stop()
	case !awaitsRevocation && !m.isClassic():
		c.startRevocationTimer(m)
	}
}

// equal says whether nothing has changed.
func (p currentAssignment) equal(q currentAssignment) bool {
	return p.epoch == q.epoch && p.previousEpoch == q.previousEpoch && p.state == q.state && p.assigned.equal(q.assigned) && p.revoking.equal(q.revoking)
}

// effectiveTarget returns what the target gives the member, without topics that the member has stopped reading since.
func (c *consumerGroup) effectiveTarget(m *consumerMember) partitionSet {
	if c.assignmentEpoch == c.epoch || len(m.target) == 0 {
		return m.target
	}
	return c.subscribedOnly(m, m.target)
}

// subscribedOnly returns those of the partitions whose topics the member subscribes to.
func (c *consumerGroup) subscribedOnly(m *consumerMember, partitions partitionSet) partitionSet {
	if len(partitions) == 0 {
		return nil
	}
	reads := make(map[topicPartition]bool)
	c.topicsOf(m.subscription).forEach(func(name string) {
		id, _ := c.groups.options.Topics.Topic(name)
		reads[topicPartition{topic: id}] = true
	})
	var all partitionSet
	for _, p := range partitions {
		if reads[topicPartition{topic: p.topic}] {
			all = append(all, p)
		}
	}
	return all
}

// unownedPartitions returns those of the partitions that no other member has.
func (c *consumerGroup) unownedPartitions(m *consumerMember, toAssign partitionSet) partitionSet {
	var all partitionSet
	for _, p := range toAssign {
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

// startRevocationTimer gives the member up if it does not give up its partitions within its rebalance timeout.
func (c *consumerGroup) startRevocationTimer(m *consumerMember) {
	m.rebalanceTimer.set(c.groups.host, m.rebalanceTimeout(), func() { c.fenceMember(m) })
}

// fenceMember takes a member out that did not show itself, or did not give up its partitions, in time.
func (c *consumerGroup) fenceMember(m *consumerMember) { c.removeMembers(m) }

// removeMembers takes members out. What they had is free at once. If they were the last ones that speak the new protocol, the group goes back to
// the classic one.
func (c *consumerGroup) removeMembers(members ...*consumerMember) {
	switch {
	case len(members) == 0:
		return
	case c.shouldDowngrade(members...):
		c.downgrade(members...)
		return
	}
	for _, m := range members {
		c.writeMemberTombstones(m.id)
	}
	c.updateGroupEpoch(true)
}
