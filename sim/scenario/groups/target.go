package groups

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// Which member gets which partition is free. A target must give each partition that members read to one of its readers, and have the properties of
// its assignor.

type description = protocol.ConsumerGroupDescribeDescribedGroup

func describedPartitions(a protocol.ConsumerGroupDescribeAssignment) partitionSet {
	all := partitionSet{}
	for _, row := range a.TopicPartitions {
		all.add(row.TopicId, row.Partitions, 0)
	}
	return all
}

// adoptTarget judges a described target, and gives it to the members. If isNext, it was made from the one that they have.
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
			g.Wrong("the target gives %s partitions that it does not read: %v", m.id, unsubscribed)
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

// ownersOf returns who is to have each partition of a topic that members read.
func (g *group) ownersOf(t *topic) (owners []*member) {
	for partition := range t.partitions {
		all := g.filterMembers(func(m *member) bool { return m.target.has(topicPartition{t.id, partition}) })
		if len(all) != 1 {
			g.Wrong("the target gives %s-%d to %d members", t.name, partition, len(all))
		}
		owners = append(owners, all[0])
	}
	return owners
}

// checkRanges wants one range for each reader, all of nearly one length. Static members come in the order of their instance ids, so that they keep
// their ranges across restarts. Topics with the same readers and as many partitions have the same layout, so that they can be joined.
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
		g.Wrong("the ranges of %s are%s, and static members have theirs in the order %q", t.name, layout, instances)
	}
	if other, known := layouts[key]; known {
		scenario.Same(g.Run, "the ranges of "+t.name+", by those of a topic with the same readers", layout, other)
	}
	layouts[key] = layout
}

// checkBalance wants that no partition could go to a reader that has two fewer than its owner.
func (g *group) checkBalance(t *topic, subscribers, owners []*member) {
	for _, owner := range owners {
		for _, m := range subscribers {
			if len(owner.target) > len(m.target)+1 {
				g.Wrong("%s is to have %d partitions, and %s only %d, though it reads %s too", owner.id, len(owner.target), m.id, len(m.target), t.name)
			}
		}
	}
}

// checkStickiness is about members that all read the same. Only those lose partitions that had two more than another. With one topic, nobody both
// loses and gains.
func (g *group) checkStickiness(kept []partitionSet) {
	if g.findMember(func(m *member) bool { return m.subscription() != g.members[0].subscription() }) != nil {
		return
	}
	lowest := len(slices.MinFunc(kept, func(a, b partitionSet) int { return len(a) - len(b) }))
	hasOneTopic := len(g.members[0].topicNames) == 1 && g.members[0].regex.Value == ""
	for i, m := range g.members {
		if len(kept[i].difference(m.target)) > 0 && (len(kept[i]) <= lowest+1 || hasOneTopic && len(m.target.difference(kept[i])) > 0) {
			g.Wrong("%s loses partitions without need: it had %v, and is to have %v", m.id, kept[i], m.target)
		}
	}
}

// checkAssignor wants the assignor that most members name, or the first of the setting if none does.
func (g *group) checkAssignor(name string) {
	var votes []string
	for _, m := range g.filterMembers(func(m *member) bool { return m.assignor.Valid }) {
		votes = append(votes, m.assignor.Value)
	}
	if len(votes) == 0 {
		votes = g.assignors()[:1]
	}
	if !slices.Contains(mostVoted(votes), name) {
		g.Wrong("%s has the assignor %q, and the votes are %q", g.id, name, votes)
	}
}
