package groups

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The exact assignment is unspecified. A target assignment must give each subscribed partition to
// one of its subscribers, and have the properties of its assignor.

type description = protocol.ConsumerGroupDescribeDescribedGroup

func describedPartitions(a protocol.ConsumerGroupDescribeAssignment) partitionSet {
	all := partitionSet{}
	for _, row := range a.TopicPartitions {
		all.add(row.TopicId, row.Partitions, 0)
	}
	return all
}

// adoptTarget checks a described target assignment and stores it in the members. isNext is set if
// it was computed from their current one.
func (g *group) adoptTarget(d description, isNext bool) {
	kept := make([]partitionSet, len(g.members))
	for i, m := range g.members {
		at := slices.IndexFunc(d.Members, func(row protocol.ConsumerGroupDescribeMember) bool { return row.MemberId == m.id })
		if at < 0 {
			g.Wrong("%s lacks member %s", g.id, m.id)
		}
		kept[i] = m.target.filter(func(p topicPartition) bool { return g.isAssignable(m, p) })
		m.target = describedPartitions(d.Members[at].TargetAssignment)
		if unsubscribed := m.target.filter(func(p topicPartition) bool { return !g.isAssignable(m, p) }); len(unsubscribed) > 0 {
			g.Wrong("the target assignment gives %s partitions that it does not subscribe to: %v", m.id, unsubscribed)
		}
	}
	layouts := make(map[string]string)
	for _, t := range g.topics {
		subscribers := g.filterMembers(func(m *member) bool { return m.isSubscribedTo(t.name) })
		if len(subscribers) == 0 {
			continue
		}
		if owners := g.ownersOf(t); d.AssignorName == "range" {
			g.checkRanges(t, subscribers, owners, layouts)
		} else {
			g.checkBalance(t, subscribers, owners)
		}
	}
	if isNext && d.AssignorName != "range" {
		g.checkStickiness(kept)
	}
}

func (g *group) isAssignable(m *member, p topicPartition) bool {
	t := g.topicByID(p.topic)
	return t != nil && t.has(p.partition) && m.isSubscribedTo(t.name)
}

// ownersOf returns the target owner of each partition of a subscribed topic.
func (g *group) ownersOf(t *topic) (owners []*member) {
	for partition := range t.partitions {
		all := g.filterMembers(func(m *member) bool { return m.target.has(topicPartition{t.id, partition}) })
		if len(all) != 1 {
			g.Wrong("the target assignment gives %s-%d to %d members", t.name, partition, len(all))
		}
		owners = append(owners, all[0])
	}
	return owners
}

// checkRanges requires one range per subscriber, all of nearly equal length. Static members are
// ordered by instance ID, so that they keep their ranges across restarts. Topics with the same
// subscribers and partition count have the same layout, so that they can be joined.
func (g *group) checkRanges(t *topic, subscribers, owners []*member, layouts map[string]string) {
	var lengths []int
	key, layout := fmt.Sprint(t.partitions), ""
	for _, m := range subscribers {
		length := len(m.target.filter(func(p topicPartition) bool { return p.topic == t.id }))
		lengths, key, layout = append(lengths, length), key+" "+m.id, layout+fmt.Sprintf(" %d+%d", slices.Index(owners, m), length)
	}
	var instances []string
	ranges := slices.Compact(owners)
	for i, m := range ranges {
		if slices.Index(ranges, m) != i {
			g.Wrong("%s has several ranges of %s", m.id, t.name)
		}
		if m.instanceID.Valid {
			instances = append(instances, m.instanceID.Value)
		}
	}
	if slices.Max(lengths) > slices.Min(lengths)+1 || !slices.IsSorted(instances) {
		g.Wrong("the ranges of %s are%s, with static members in the order %q", t.name, layout, instances)
	}
	if other, known := layouts[key]; known {
		scenario.Same(g.Run, "ranges of "+t.name+", compared with a topic that has the same subscribers", layout, other)
	}
	layouts[key] = layout
}

// checkBalance requires that no partition could move to a subscriber with two fewer partitions than
// its owner.
func (g *group) checkBalance(t *topic, subscribers, owners []*member) {
	for _, owner := range owners {
		for _, m := range subscribers {
			if len(owner.target) > len(m.target)+1 {
				g.Wrong("unbalanced target: %s has %d partitions, and %s only %d, although it also subscribes to %s", owner.id, len(owner.target), m.id, len(m.target), t.name)
			}
		}
	}
}

// checkStickiness applies when all members have the same subscription. Only members that had two
// more partitions than another may lose any. With one topic, no member both loses and gains.
func (g *group) checkStickiness(kept []partitionSet) {
	if g.findMember(func(m *member) bool { return m.subscription() != g.members[0].subscription() }) != nil {
		return
	}
	lowest := len(slices.MinFunc(kept, func(a, b partitionSet) int { return len(a) - len(b) }))
	hasOneTopic := len(g.members[0].topicNames) == 1 && g.members[0].regex.Value == ""
	for i, m := range g.members {
		if len(kept[i].difference(m.target)) > 0 && (len(kept[i]) <= lowest+1 || hasOneTopic && len(m.target.difference(kept[i])) > 0) {
			g.Wrong("%s loses partitions unnecessarily: it had %v, and its target is %v", m.id, kept[i], m.target)
		}
	}
}

// checkAssignor requires the assignor with the most votes, or the first configured one if no member
// has a preference.
func (g *group) checkAssignor(name string) {
	var votes []string
	for _, m := range g.filterMembers(func(m *member) bool { return m.assignor.Valid }) {
		votes = append(votes, m.assignor.Value)
	}
	if len(votes) == 0 {
		votes = g.assignors()[:1]
	}
	if !slices.Contains(mostVoted(votes), name) {
		g.Wrong("%s uses assignor %q, but the votes are %q", g.id, name, votes)
	}
}
