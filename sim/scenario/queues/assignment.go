package queues

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// place names a partition as an assignment does.
type place struct {
	Topic     protocol.UUID
	Partition int32
}

func sortedPlaces(all []place) []place {
	slices.SortFunc(all, func(a, b place) int {
		return cmp.Or(bytes.Compare(a.Topic[:], b.Topic[:]), cmp.Compare(a.Partition, b.Partition))
	})
	return all
}

func appendPlaces(all []place, topic protocol.UUID, partitions []int32) []place {
	for _, index := range partitions {
		all = append(all, place{topic, index})
	}
	return all
}

func placesIn(a *protocol.ShareGroupHeartbeatAssignment) (all []place) {
	for i := 0; a != nil && i < len(a.TopicPartitions); i++ {
		all = appendPlaces(all, a.TopicPartitions[i].TopicId, a.TopicPartitions[i].Partitions)
	}
	return sortedPlaces(all)
}

func describedPlaces(a protocol.ShareGroupDescribeAssignment) (all []place) {
	for _, t := range a.TopicPartitions {
		all = appendPlaces(all, t.TopicId, t.Partitions)
	}
	return sortedPlaces(all)
}

// placesOf returns the partitions that these topics have now.
func (c *crew) placesOf(topics []string) (all []place) {
	for _, name := range topics {
		if t := c.Image().Topics.At(name); t != nil {
			all = appendPlaces(all, t.ID, t.Partitions.Keys())
		}
	}
	return all
}

// existing leaves out the partitions of deleted topics.
func (c *crew) existing(all []place) []place {
	return slices.DeleteFunc(slices.Clone(all), func(p place) bool { return c.Image().Topic(p.Topic) == nil })
}

// converge has members send heartbeats until all are in one epoch, and each partition that one of them reads is assigned.
func (c *crew) converge() {
	c.Step("all members send heartbeats")
	c.Within(scenario.Patience/2, func() string {
		c.tend(nil, 0)
		for _, m := range c.members {
			if m.epoch != c.members[0].epoch {
				return "the members are in different epochs"
			}
			for _, p := range c.placesOf(m.topics) {
				if c.crowdAt(p) == 0 {
					return fmt.Sprintf("nobody is assigned %v", p)
				}
			}
		}
		return ""
	})
	for _, m := range c.members {
		c.judgeShare(m)
	}
}

// crowdAt returns how many members are assigned a partition.
func (c *crew) crowdAt(p place) (n int) {
	for _, m := range c.members {
		if slices.Contains(m.assigned, p) {
			n++
		}
	}
	return n
}

// judgeShare requires that a member does not idle. Nobody has two partitions more than it, if it could take one of them. Where all read the same,
// no partition has two members more than another one.
func (c *crew) judgeShare(m *member) {
	readable := c.placesOf(m.topics)
	if len(m.assigned) == 0 && len(readable) > 0 {
		c.Wrong("%s reads %v, and is assigned nothing", m.id, m.topics)
	}
	for _, other := range c.members {
		if len(other.assigned) > len(m.assigned)+1 && slices.ContainsFunc(other.assigned, func(p place) bool { return slices.Contains(readable, p) }) {
			c.Wrong("%s has %v, and %s only %v", other.id, other.assigned, m.id, m.assigned)
		}
	}
	for _, own := range m.assigned {
		if c.allReadTheSame() && slices.ContainsFunc(readable, func(p place) bool { return c.crowdAt(own) > c.crowdAt(p)+1 }) {
			c.Wrong("%v has %d members, two more than another partition", own, c.crowdAt(own))
		}
	}
}

func (c *crew) allReadTheSame() bool {
	return !slices.ContainsFunc(c.members, func(m *member) bool { return !slices.Equal(m.topics, c.members[0].topics) })
}

// judgeStickiness has one more member join a group that has partitions enough. The others give it some. To even out the topics, each may get one other.
func (c *crew) judgeStickiness() {
	c.converge()
	topics := c.members[0].topics
	if !c.allReadTheSame() || len(c.placesOf(topics)) <= len(c.members) {
		return
	}
	var before [][]place
	for _, m := range c.members {
		before = append(before, m.assigned)
	}
	c.joinWith(topics)
	c.converge()
	for i, had := range before {
		m := c.members[i]
		if gained := slices.DeleteFunc(slices.Clone(m.assigned), func(p place) bool { return slices.Contains(had, p) }); len(gained) > 1 {
			c.Wrong("a member joins, and %s goes from %v to %v", m.id, had, m.assigned)
		}
	}
}
