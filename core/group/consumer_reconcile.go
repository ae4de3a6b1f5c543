package group

import (
	"barnabas/core/assert"
	"barnabas/core/mutant"
)

// ownedPartitions holds the partitions that a member reports as owned. Heartbeats omit them when
// they are unchanged.
type ownedPartitions struct {
	isReported bool
	partitions partitionSet
}

// hasRevoked reports whether the member has released all of these partitions.
func (r ownedPartitions) hasRevoked(revoking partitionSet) bool {
	return r.isReported && !r.partitions.intersects(revoking)
}

// reconcile moves a member as far toward its target assignment as possible. The member first
// revokes the partitions that are not in its target, and stays in its epoch until it has done so.
// It then advances to the assignment epoch and receives the target partitions that no other member
// owns.
func (c *consumerGroup) reconcile(m *consumerMember, r ownedPartitions) {
	next := m.currentAssignment
	kept, toRevoke := m.assigned.split(c.effectiveTarget(m))
	awaitsRevocation := m.state == memberUnrevoked && !r.hasRevoked(m.revoking)
	if mutant.On(mutant.RevocationAssumed) && m.state == memberUnrevoked && !r.isReported {
		awaitsRevocation = false
	}
	switch {
	case awaitsRevocation:
		// A newer target waits for the acknowledgement, so that each revocation gets a whole
		// rebalance timeout. Only partitions of unsubscribed topics are added to the pending one.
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
		for _, p := range free {
			if owner, isOwned := c.owners[p.key()]; isOwned {
				assert.Equal(owner, m.id, c.group.id, "a partition is assigned only after its owner has released it")
			}
		}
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

func (p currentAssignment) equal(q currentAssignment) bool {
	return p.epoch == q.epoch && p.previousEpoch == q.previousEpoch && p.state == q.state && p.assigned.equal(q.assigned) && p.revoking.equal(q.revoking)
}

// effectiveTarget returns the member's target assignment without the topics that it has since
// unsubscribed from.
func (c *consumerGroup) effectiveTarget(m *consumerMember) partitionSet {
	if c.assignmentEpoch == c.epoch || len(m.target) == 0 {
		return m.target
	}
	return c.subscribedOnly(m, m.target)
}

// subscribedOnly returns the partitions whose topics the member subscribes to.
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

// unownedPartitions returns the partitions in toAssign that no other member owns.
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

// startRevocationTimer fences the member unless it revokes its partitions within its rebalance
// timeout.
func (c *consumerGroup) startRevocationTimer(m *consumerMember) {
	m.rebalanceTimer.setFromCommit(c.groups.host, m.rebalanceTimeout(), func() { c.fenceMember(m) })
}

// fenceMember removes a member whose session or rebalance timeout has expired.
func (c *consumerGroup) fenceMember(m *consumerMember) { c.removeMembers(m) }

// removeMembers removes members and releases their partitions immediately. If only classic members
// remain, the group is converted to a classic group.
func (c *consumerGroup) removeMembers(members ...*consumerMember) {
	for _, m := range members {
		c.groups.observeRemoval(c.group, m.id)
	}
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
	c.UpdateGroupEpoch(true)
}
