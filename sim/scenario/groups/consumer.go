package groups

import (
	"fmt"
	"regexp"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model of a group of the new protocol (KIP-848) knows when a group epoch must begin, and how each member gets from its partitions to those of
// the target. The epoch's number and the target are free. So it takes them from the group's description, and judges them there (target.go).

type consumer struct {
	epoch, targetEpoch int32
	unseen             int    // epochs that have begun since the latest description
	topicsRead         string // what members read when the latest epoch began
}

// The member epochs with which a member leaves: for good, or for a while.
const epochLeft, epochAway = -1, -2

// inConsumer is what a member has in a group of the new protocol.
type inConsumer struct {
	names                      []string // in ascending order
	expression, rack, assignor protocol.NullString
	epoch, previous            int32
	assigned, revoking, target places
	isShort                    bool   // others still had partitions of its target when it last asked
	limit                      *alarm // by then it has to give up partitions, or to join or sync
}

func (m *member) reads(topic string) bool {
	if slices.Contains(m.names, topic) || m.expression.Value == "" {
		return slices.Contains(m.names, topic)
	}
	matches, _ := regexp.MatchString("^("+m.expression.Value+")$", topic)
	return matches
}

func (m *member) subscription() string { return fmt.Sprint(m.names, m.expression.Value) }

// update begins a group epoch if members have changed, or the topics that they read.
func (g *group) update(changed bool) {
	read := ""
	for _, t := range g.topics {
		if t.exists() && g.reads(t.name) {
			read += fmt.Sprint(*t)
		}
	}
	if c := g.consumer; changed || read != c.topicsRead {
		c.unseen, c.topicsRead = c.unseen+1, read
	}
}

// learnTarget takes the epoch and the target from the description, if an epoch has begun.
func (g *group) learnTarget() {
	c := g.consumer
	if c.unseen == 0 {
		return
	}
	d := g.describeConsumer(g.coordinator(), scenario.Latest, g.id)[0]
	if d.ErrorCode != protocol.ErrNone || d.GroupEpoch <= c.epoch {
		g.Wrong("%s must have an epoch after %d, and has %d: %v", g.id, c.epoch, d.GroupEpoch, d.ErrorCode)
	}
	if c.epoch, c.targetEpoch = d.GroupEpoch, d.GroupEpoch; len(g.members) > 0 {
		g.takeTarget(d, c.unseen == 1)
	}
	c.unseen = 0
}

// free returns the partitions of a member's target that nobody has.
func (g *group) free(m *member) places {
	free := m.target
	for _, other := range g.members {
		free = free.without(other.assigned).without(other.revoking)
	}
	return free
}

// reconcile brings a member as far as its partitions allow. It stays in its epoch until it has given up what the target takes from it. Then it gets
// what nobody has. owned is what it says it has, or nil.
func (g *group) reconcile(m *member, owned places) {
	holds := func(some places) bool { return len(some) > 0 && (owned == nil || len(some.without(owned)) < len(some)) }
	loses := m.assigned.without(m.target)
	if holds(m.revoking) { // until it acknowledges, it loses only partitions of unsubscribed topics
		loses = loses.where(func(p place) bool { return !g.mayHave(m, p) })
	}
	m.assigned = m.assigned.without(loses)
	switch epoch := g.consumer.targetEpoch; {
	case holds(m.revoking):
		m.revoking = m.revoking.with(loses)
	case holds(loses):
		m.revoking, m.isShort = loses, false
		g.awaitMember(m)
	default:
		m.revoking, m.limit = nil, nil
		m.assigned = m.assigned.with(g.free(m).gotIn(epoch))
		if m.isShort = len(m.assigned) < len(m.target); m.epoch != epoch {
			m.epoch, m.previous = epoch, m.epoch
		}
	}
}

// awaitMember begins a member's rebalance timeout.
func (g *group) awaitMember(m *member) {
	m.limit = g.after(m.patience, func() { g.lose(m, "its rebalance timeout") })
}

// replaceConsumer gives the partitions of a static member to its next process.
func (g *group) replaceConsumer(old *member, id string) *member {
	m := *old
	m.id, m.epoch, m.previous, m.assigned, m.revoking, m.limit = id, 0, 0, old.assigned.gotIn(0), nil, nil
	g.drop(old)
	g.add(&m)
	return &m
}

func (g *group) removeConsumers(gone ...*member) {
	downgrades := g.downgradesWithout(gone...)
	for _, m := range gone {
		g.drop(m)
	}
	if downgrades {
		g.downgrade()
	} else {
		g.update(true)
	}
}

// restoreConsumer follows a new coordinator. It knows all of the group, and begins the time limits anew.
func (g *group) restoreConsumer() {
	for _, m := range g.members {
		g.watch(m)
		if m.limit = nil; len(m.revoking) > 0 && !m.isClassic() {
			g.awaitMember(m)
		}
	}
}

func (g *group) consumerState() string {
	switch {
	case len(g.members) == 0:
		return "Empty"
	case g.first(func(m *member) bool { return m.epoch != g.consumer.targetEpoch || m.isShort || len(m.revoking) > 0 }) != nil:
		return "Reconciling"
	}
	return "Stable"
}

func sortedNames(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }
