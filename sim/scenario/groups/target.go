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

func placesIn(a protocol.ConsumerGroupDescribeAssignment) places {
	all := places{}
	for _, row := range a.TopicPartitions {
		all.add(row.TopicId, row.Partitions, 0)
	}
	return all
}

// takeTarget judges a described target, and gives it to the members. If isNext, it was made from the one that they have.
func (g *group) takeTarget(d description, isNext bool) {
	kept := make([]places, len(g.members))
	for i, m := range g.members {
		at := slices.IndexFunc(d.Members, func(row protocol.ConsumerGroupDescribeMember) bool { return row.MemberId == m.id })
		if at < 0 {
			g.Wrong("%s lacks member %s", g.id, m.id)
		}
		kept[i] = m.target.where(func(p place) bool { return g.mayHave(m, p) })
		m.target = placesIn(d.Members[at].TargetAssignment)
		if strange := m.target.where(func(p place) bool { return !g.mayHave(m, p) }); len(strange) > 0 {
			g.Wrong("the target gives %s partitions that it does not read: %v", m.id, strange)
		}
	}
	layouts := make(map[string]string)
	for _, t := range g.topics {
		readers := g.those(func(m *member) bool { return m.reads(t.name) })
		if len(readers) == 0 {
			continue
		}
		if owners := g.ownersOf(t); d.AssignorName == "range" {
			g.judgeRanges(t, readers, owners, layouts)
		} else {
			g.judgeBalance(t, readers, owners)
		}
	}
	if isNext && d.AssignorName != "range" {
		g.judgeStickiness(kept)
	}
}

func (g *group) mayHave(m *member, p place) bool {
	t := g.topicWith(p.topic)
	return t != nil && t.has(p.partition) && m.reads(t.name)
}

// ownersOf returns who is to have each partition of a topic that members read.
func (g *group) ownersOf(t *topic) (owners []*member) {
	for partition := range t.partitions {
		all := g.those(func(m *member) bool { return m.target.has(place{t.id, partition}) })
		if len(all) != 1 {
			g.Wrong("the target gives %s-%d to %d members", t.name, partition, len(all))
		}
		owners = append(owners, all[0])
	}
	return owners
}

// judgeRanges wants one range for each reader, all of nearly one length. Static members come in the order of their instance ids, so that they keep
// their ranges across restarts. Topics with the same readers and as many partitions have the same layout, so that they can be joined.
func (g *group) judgeRanges(t *topic, readers, owners []*member, layouts map[string]string) {
	var lengths []int
	key, layout := fmt.Sprint(t.partitions), ""
	for _, m := range readers {
		length := len(m.target.where(func(p place) bool { return p.topic == t.id }))
		lengths, key, layout = append(lengths, length), key+" "+m.id, layout+fmt.Sprintf(" %d+%d", slices.Index(owners, m), length)
	}
	var instances []string
	ranges := slices.Compact(owners)
	for i, m := range ranges {
		if slices.Index(ranges, m) != i {
			g.Wrong("%s has several ranges of %s", m.id, t.name)
		}
		if m.instance.Valid {
			instances = append(instances, m.instance.Value)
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

// judgeBalance wants that no partition could go to a reader that has two fewer than its owner.
func (g *group) judgeBalance(t *topic, readers, owners []*member) {
	for _, owner := range owners {
		for _, m := range readers {
			if len(owner.target) > len(m.target)+1 {
				g.Wrong("%s is to have %d partitions, and %s only %d, though it reads %s too", owner.id, len(owner.target), m.id, len(m.target), t.name)
			}
		}
	}
}

// judgeStickiness is about members that all read the same. Only those lose partitions that had two more than another. With one topic, nobody both
// loses and gains.
func (g *group) judgeStickiness(kept []places) {
	if g.first(func(m *member) bool { return m.subscription() != g.members[0].subscription() }) != nil {
		return
	}
	least := len(slices.MinFunc(kept, func(a, b places) int { return len(a) - len(b) }))
	hasOneTopic := len(g.members[0].names) == 1 && g.members[0].expression.Value == ""
	for i, m := range g.members {
		if len(kept[i].without(m.target)) > 0 && (len(kept[i]) <= least+1 || hasOneTopic && len(m.target.without(kept[i])) > 0) {
			g.Wrong("%s loses partitions without need: it had %v, and is to have %v", m.id, kept[i], m.target)
		}
	}
}

// judgeAssignor wants the assignor that most members name, or the first of the setting if none does.
func (g *group) judgeAssignor(name string) {
	var votes []string
	for _, m := range g.those(func(m *member) bool { return m.assignor.Valid }) {
		votes = append(votes, m.assignor.Value)
	}
	if len(votes) == 0 {
		votes = g.assignors()[:1]
	}
	if !slices.Contains(elected(votes), name) {
		g.Wrong("%s has the assignor %q, and the votes are %q", g.id, name, votes)
	}
}
