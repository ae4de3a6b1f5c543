package groups

import (
	"fmt"
	"regexp"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model of a consumer group (KIP-848) predicts when the group epoch must increase, and how each
// member reconciles toward its target. The epoch's value and the target assignment are up to the
// coordinator, so the model reads them from the group's description and checks them separately
// (target.go).

type consumerGroupState struct {
	epoch, assignmentEpoch int32
	unobservedEpochs       int    // epoch bumps since the last description
	topicsSignature        string // the subscribed topics as of the last epoch bump
}

// The member epochs for leaving permanently and temporarily.
const leaveEpoch, staticLeaveEpoch = -1, -2

// consumerMemberState is the state of a member in a consumer group.
type consumerMemberState struct {
	topicNames                 []string // sorted
	regex, rack, assignor      protocol.NullString
	epoch, previousEpoch       int32
	assigned, revoking, target partitionSet
	hasUnreleased              bool      // other members still owned partitions of its target at its last heartbeat
	rebalanceTimer             *deadline // deadline to revoke partitions, or to join or sync
}

func (m *member) isSubscribedTo(topic string) bool {
	if slices.Contains(m.topicNames, topic) || m.regex.Value == "" {
		return slices.Contains(m.topicNames, topic)
	}
	matches, _ := regexp.MatchString("^("+m.regex.Value+")$", topic)
	return matches
}

func (m *member) subscription() string { return fmt.Sprint(m.topicNames, m.regex.Value) }

// updateGroupEpoch bumps the group epoch if the members or their subscribed topics have changed.
func (g *group) updateGroupEpoch(changed bool) {
	read := ""
	for _, t := range g.topics {
		if t.exists() && g.isSubscribedTo(t.name) {
			read += fmt.Sprint(*t)
		}
	}
	if c := g.consumer; changed || read != c.topicsSignature {
		c.unobservedEpochs, c.topicsSignature = c.unobservedEpochs+1, read
	}
}

// discoverTarget reads the group epoch and the target assignment from the description after an
// epoch bump.
func (g *group) discoverTarget() {
	c := g.consumer
	if c.unobservedEpochs == 0 {
		return
	}
	d := g.describeConsumer(g.coordinator(), scenario.Latest, g.id)[0]
	if d.ErrorCode != protocol.ErrNone || d.GroupEpoch <= c.epoch {
		g.Wrong("epoch of %s: want more than %d, got %d (%v)", g.id, c.epoch, d.GroupEpoch, d.ErrorCode)
	}
	if c.epoch, c.assignmentEpoch = d.GroupEpoch, d.GroupEpoch; len(g.members) > 0 {
		g.adoptTarget(d, c.unobservedEpochs == 1)
	}
	c.unobservedEpochs = 0
}

// unownedPartitions returns the partitions of a member's target that have no owner.
func (g *group) unownedPartitions(m *member) partitionSet {
	free := m.target
	for _, other := range g.members {
		free = free.difference(other.assigned).difference(other.revoking)
	}
	return free
}

// reconcile moves a member as far toward its target as possible. The member stays in its epoch
// until it has revoked the partitions that are not in its target, and then receives the unowned
// ones. owned is what it reports, or nil.
func (g *group) reconcile(m *member, owned partitionSet) {
	holds := func(some partitionSet) bool {
		return len(some) > 0 && (owned == nil || len(some.difference(owned)) < len(some))
	}
	toRevoke := m.assigned.difference(m.target)
	if holds(m.revoking) { // until it acknowledges, it loses only partitions of unsubscribed topics
		toRevoke = toRevoke.filter(func(p topicPartition) bool { return !g.isAssignable(m, p) })
	}
	m.assigned = m.assigned.difference(toRevoke)
	switch epoch := g.consumer.assignmentEpoch; {
	case holds(m.revoking):
		m.revoking = m.revoking.union(toRevoke)
	case holds(toRevoke):
		m.revoking, m.hasUnreleased = toRevoke, false
		g.startRebalanceTimer(m)
	default:
		m.revoking, m.rebalanceTimer = nil, nil
		m.assigned = m.assigned.union(g.unownedPartitions(m).withEpoch(epoch))
		if m.hasUnreleased = len(m.assigned) < len(m.target); m.epoch != epoch {
			m.epoch, m.previousEpoch = epoch, m.epoch
		}
	}
}

// startRebalanceTimer starts a member's rebalance timeout.
func (g *group) startRebalanceTimer(m *member) {
	m.rebalanceTimer = g.newDeadline(m.rebalanceTimeout, func() { g.expireMember(m, "its rebalance timeout") })
}

// replaceStaticConsumer transfers a static member's partitions to its new process.
func (g *group) replaceStaticConsumer(old *member, id string) *member {
	m := *old
	m.id, m.epoch, m.previousEpoch, m.assigned, m.revoking, m.rebalanceTimer = id, 0, 0, old.assigned.withEpoch(0), nil, nil
	g.removeMember(old)
	g.addMember(&m)
	return &m
}

func (g *group) removeConsumers(removed ...*member) {
	downgrades := g.shouldDowngrade(removed...)
	for _, m := range removed {
		g.removeMember(m)
	}
	if downgrades {
		g.downgrade()
	} else {
		g.updateGroupEpoch(true)
	}
}

// restoreConsumer models a coordinator change, which preserves the group's state and restarts its
// timers.
func (g *group) restoreConsumer() {
	for _, m := range g.members {
		g.resetSessionTimer(m)
		if m.rebalanceTimer = nil; len(m.revoking) > 0 && !m.isClassic() {
			g.startRebalanceTimer(m)
		}
	}
}

func (g *group) consumerState() string {
	switch {
	case len(g.members) == 0:
		return "Empty"
	case g.findMember(func(m *member) bool {
		return m.epoch != g.consumer.assignmentEpoch || m.hasUnreleased || len(m.revoking) > 0
	}) != nil:
		return "Reconciling"
	}
	return "Stable"
}

func sortedNames(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }
