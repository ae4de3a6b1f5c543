package group

import (
	"bytes"
	"slices"

	"barnabas/core/protocol"
)

// assign makes a target for the present group epoch, of the partitions that have a state. See planner for that of a large group.
func (c *share) assign() {
	size := c.members.Len()
	c.allTopics(func(name string) { size += len(filterByTopic(c.states.begun, c.groups.options.Topics.ID(name))) })
	var p *puzzle
	if c.targetEpoch == 0 || size <= c.settings().AtOnceMax {
		p = c.puzzle()
		c.settle(p, p.share())
		return
	}
	var solution []places
	c.planner.plan(c.groups, c.times().AssignmentInterval, func() func() {
		p = c.puzzle()
		return func() { solution = p.share() }
	}, func() {
		switch {
		case !c.isCurrent():
		case p.epoch > c.targetEpoch && p.epoch == c.epoch:
			c.settle(p, solution)
		default:
			c.update(false) // members or topics have changed meanwhile
		}
	})
}

// settle writes down a target: of each member for whom it differs from the one before, and then its epoch.
func (c *share) settle(p *puzzle, solution []places) {
	c.planner.last = c.groups.host.Now()
	for i := range p.members {
		if m := c.members.At(p.members[i].id); !m.targetWritten || !m.target.isSame(solution[i]) {
			c.putTarget(m.id, solution[i])
		}
	}
	c.putTargetEpoch(p.epoch)
}

// puzzle returns what has to be assigned now.
func (c *share) puzzle() *puzzle {
	p := &puzzle{epoch: c.epoch}
	c.allTopics(func(name string) {
		topic := c.groups.options.Topics.ID(name)
		if begun := filterByTopic(c.states.begun, topic); len(begun) > 0 {
			p.topics = append(p.topics, puzzleTopic{name: name, id: topic, partitions: begun[len(begun)-1].partition + 1, begun: begun})
		}
	})
	for _, m := range c.members.All {
		p.members = append(p.members, puzzleMember{id: m.id, before: m.target, topics: topicList{names: m.topics()}})
	}
	slices.SortFunc(p.topics, func(a, b puzzleTopic) int { return bytes.Compare(a.id[:], b.id[:]) })
	return p
}

// share returns the partitions that each member is to have. First each partition gets one member, as if the others could not read it too. Then
// everybody who has got none joins where the fewest are, so that no member idles, and no partition has two members more than another one.
func (p *puzzle) share() []places {
	p.findReaders()
	all := p.evenly()
	crowd, begun := make(map[place]int), make(map[place]bool)
	for i := range p.topics {
		for _, at := range p.topics[i].begun {
			begun[at] = true
		}
	}
	for i := range all {
		all[i] = slices.DeleteFunc(all[i], func(at place) bool { return !begun[at] })
		for _, at := range all[i] {
			crowd[at]++
		}
	}
	choices := make([][]place, len(p.members))
	for i := range p.topics {
		for _, reader := range p.topics[i].readers {
			if len(all[reader]) == 0 {
				choices[reader] = append(choices[reader], p.topics[i].begun...)
			}
		}
	}
	for i := range p.members {
		var best place
		for n, at := range choices[i] {
			_, had := slices.BinarySearchFunc(p.members[i].before, at, place.compare)
			if n == 0 || crowd[at] < crowd[best] || had && crowd[at] == crowd[best] {
				best = at
			}
		}
		if len(choices[i]) > 0 {
			all[i] = append(all[i], best)
			crowd[best]++
		}
	}
	solution := make([]places, len(all))
	for i := range all {
		solution[i] = newSortedSet(all[i])
	}
	return solution
}

// DescribeShare returns a share group with its members.
func (s *Groups) DescribeShare(id string, reply func(*protocol.ShareGroupDescribeDescribedGroup, error)) {
	row := &protocol.ShareGroupDescribeDescribedGroup{}
	row.Default()
	row.GroupId = id
	defer later(s, reply, row)
	c, err := s.findShare(id)
	if err != nil {
		row.ErrorCode, row.ErrorMessage = refusal(err)
		return
	}
	_, _, row.GroupState = c.names()
	row.GroupEpoch, row.AssignmentEpoch, row.AssignorName = c.epoch, c.targetEpoch, AssignorShare
	for _, m := range c.members.All {
		member := protocol.ShareGroupDescribeMember{MemberId: m.id, MemberEpoch: m.epoch}
		if v := m.metadata; v != nil {
			member.RackId, member.ClientId, member.ClientHost, member.SubscribedTopicNames = v.RackId, v.ClientId, v.ClientHost, v.SubscribedTopicNames
		}
		forEachTopic(m.assigned, func(topic protocol.UUID, partitions places) {
			if name := c.states.names[topic]; name != "" {
				member.Assignment.TopicPartitions = append(member.Assignment.TopicPartitions, protocol.ShareGroupDescribeTopicPartitions{
					TopicId: topic, TopicName: name, Partitions: partitionIndexes(partitions),
				})
			}
		})
		row.Members = append(row.Members, member)
	}
}

// AssignorShare is the assignor of share groups, as Kafka calls it.
const AssignorShare = "simple"
