package group

import (
	"slices"

	"barnabas/core/assert"
)

// Audit checks that each group's member indexes are consistent and that every member has a timer
// that would expire it. Requires: the log has been replayed, and no decision is pending.
func (s *Groups) Audit(a *assert.Audit) {
	for id, g := range s.groups.All {
		if g.id != id {
			a.Failf("group %s is indexed under ID %s", g.id, id)
		}
		g.auditMemory(a)
		switch k := g.typed().(type) {
		case *classicGroup:
			k.audit(a)
		case *consumerGroup:
			k.audit(a)
		case *shareGroup:
			k.audit(a)
		case *streamsGroup:
			k.audit(a)
		}
	}
	if a.Quiet && s.remoteRequests.Len() > 0 {
		a.Failf("%d requests are still waiting for other brokers", s.remoteRequests.Len())
	}
}

func (c *classicGroup) audit(a *assert.Audit) {
	id := c.group.id
	if c.hasStaleTotals() {
		a.Failf("group %s: the cached sums differ from those of its members", id)
	}
	for instanceID, at := range c.staticMembers.All {
		if m := c.members.At(at); m == nil || m.instanceID.Value != instanceID {
			a.Failf("group %s: instance ID %s maps to member %s, which does not exist or has another instance ID", id, instanceID, at)
		}
	}
	for _, at := range c.pendingSync.Keys() {
		if c.members.At(at) == nil {
			a.Failf("group %s is waiting for member %s, which does not exist", id, at)
		}
	}
	for _, m := range c.members.All {
		if !m.sessionTimer.isSet() && m.awaitingJoin == nil && m.awaitingSync == nil {
			a.Failf("group %s in state %s: member %s has no session timer", id, c.state, m.id)
		}
	}
	switch {
	case c.members.Len() > 0 && c.members.At(c.leader) == nil:
		a.Failf("group %s has members, but its leader %q is not one of them", id, c.leader)
	case c.state == statePreparingRebalance && !c.joinTimer.isSet():
		a.Failf("group %s is preparing a rebalance, but has no join timer", id)
	case c.state == stateCompletingRebalance && c.pendingSync.Len() > 0 && !c.syncTimer.isSet():
		a.Failf("group %s is waiting for SyncGroup from %d members, but has no sync timer", id, c.pendingSync.Len())
	}
}

func (c *consumerGroup) audit(a *assert.Audit) {
	id, owned, subscribers := c.group.id, 0, make(map[*subscription]int)
	for _, m := range c.members.All {
		for _, has := range []partitionSet{m.assigned, m.revoking} {
			owned += len(has)
			for _, p := range has {
				if owner := c.owners[p.key()]; owner != m.id {
					a.Failf("group %s: member %s has partition %d of topic %s, but its recorded owner is %q", id, m.id, p.partition, p.topic, owner)
				}
			}
		}
		if instanceID := m.instanceID(); instanceID.Valid && c.staticMembers.At(instanceID.Value) != m.id {
			a.Failf("group %s: member %s is not indexed under its instance ID %s", id, m.id, instanceID.Value)
		}
		if m.subscription != nil {
			subscribers[m.subscription]++
		}
		m.audit(a, id)
	}
	if owned != len(c.owners) {
		a.Failf("group %s: members have %d partitions, but %d have recorded owners", id, owned, len(c.owners))
	}
	for _, s := range c.subscriptions.All {
		if s.members != subscribers[s] {
			a.Failf("group %s: %d members subscribe to %q, but the reference count is %d", id, subscribers[s], s.names, s.members)
		}
	}
}

// audit checks the member's timers. A classic member also uses its rebalance timer for joins and
// syncs.
func (m *consumerMember) audit(a *assert.Audit, group string) {
	revokes := m.state == memberUnrevoked
	switch {
	case !m.sessionTimer.isSet():
		a.Failf("group %s: member %s has no session timer", group, m.id)
	case !m.isClassic() && m.rebalanceTimer.isSet() != revokes:
		a.Failf("group %s: member %s is revoking partitions: %t, has a revocation timer: %t", group, m.id, revokes, m.rebalanceTimer.isSet())
	}
}

func (c *shareGroup) audit(a *assert.Audit) {
	for _, m := range c.members.All {
		if !m.sessionTimer.isSet() {
			a.Failf("share group %s: member %s has no session timer", c.group.id, m.id)
		}
	}
	if len(c.stateMetadata.initializing)+len(c.stateMetadata.deleting) > 0 && !c.hasRequestInFlight && !c.retryTimer.isSet() {
		a.Failf("share group %s: %d partitions to initialize and %d topics to delete, but no request or retry is pending", c.group.id, len(c.stateMetadata.initializing), len(c.stateMetadata.deleting))
	}
}

func (c *streamsGroup) audit(a *assert.Audit) {
	id, taken := c.group.id, make(map[taskID]bool)
	for _, m := range c.members.All {
		for _, tasks := range []taskSet{m.assigned, m.revoking} {
			for _, t := range tasks {
				taken[t.taskID] = true
				if !slices.Contains(c.owners[t.taskID], taskOwner{m.id, t.role}) {
					a.Failf("streams group %s: member %s has task %s_%d, but is not a recorded owner", id, m.id, t.subtopology, t.partition)
				}
			}
		}
		revokes := m.state == memberUnrevoked
		switch {
		case !m.sessionTimer.isSet():
			a.Failf("streams group %s: member %s has no session timer", id, m.id)
		case m.rebalanceTimer.isSet() != revokes:
			a.Failf("streams group %s: member %s is revoking tasks: %t, has a revocation timer: %t", id, m.id, revokes, m.rebalanceTimer.isSet())
		}
	}
	if len(taken) != len(c.owners) {
		a.Failf("streams group %s: members have %d tasks, but %d have recorded owners", id, len(taken), len(c.owners))
	}
}
