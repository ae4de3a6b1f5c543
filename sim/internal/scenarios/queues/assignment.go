package queues

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// topicPartition identifies a partition in an assignment.
type topicPartition struct {
	Topic     protocol.UUID
	Partition int32
}

func sortedPartitions(all []topicPartition) []topicPartition {
	slices.SortFunc(all, func(a, b topicPartition) int {
		return cmp.Or(bytes.Compare(a.Topic[:], b.Topic[:]), cmp.Compare(a.Partition, b.Partition))
	})
	return all
}

func appendPartitions(all []topicPartition, topic protocol.UUID, partitions []int32) []topicPartition {
	for _, index := range partitions {
		all = append(all, topicPartition{topic, index})
	}
	return all
}

func assignedPartitions(a *protocol.ShareGroupHeartbeatAssignment) (all []topicPartition) {
	for i := 0; a != nil && i < len(a.TopicPartitions); i++ {
		all = appendPartitions(all, a.TopicPartitions[i].TopicId, a.TopicPartitions[i].Partitions)
	}
	return sortedPartitions(all)
}

func describedPartitions(a protocol.ShareGroupDescribeAssignment) (all []topicPartition) {
	for _, t := range a.TopicPartitions {
		all = appendPartitions(all, t.TopicId, t.Partitions)
	}
	return sortedPartitions(all)
}

// partitionsOf returns the current partitions of these topics.
func (c *membershipModel) partitionsOf(topics []string) (all []topicPartition) {
	for _, name := range topics {
		if t := c.Image().Topics.At(name); t != nil {
			all = appendPartitions(all, t.ID, t.Partitions.Keys())
		}
	}
	return all
}

// existing omits the partitions of deleted topics.
func (c *membershipModel) existing(all []topicPartition) []topicPartition {
	return slices.DeleteFunc(slices.Clone(all), func(p topicPartition) bool { return c.Image().Topic(p.Topic) == nil })
}

// converge sends heartbeats until all members are in the same epoch and every subscribed partition
// is assigned.
func (c *membershipModel) converge() {
	c.Step("all members send heartbeats")
	c.Within(scenario.RecoveryTimeout/2, func() string {
		c.heartbeatAll(nil, 0)
		for _, m := range c.members {
			if m.epoch != c.members[0].epoch {
				return "the members are in different epochs"
			}
			for _, p := range c.partitionsOf(m.topics) {
				if c.membersOn(p) == 0 {
					return fmt.Sprintf("%v is not assigned to any member", p)
				}
			}
		}
		return ""
	})
	for _, m := range c.members {
		c.checkBalance(m)
	}
}

// membersOn returns the number of members that are assigned a partition.
func (c *membershipModel) membersOn(p topicPartition) (n int) {
	for _, m := range c.members {
		if slices.Contains(m.assigned, p) {
			n++
		}
	}
	return n
}

// checkBalance requires that a member is not idle, and that no member has two more partitions if
// this one could take one of them. If all subscriptions are equal, the member counts of partitions
// differ by at most one.
func (c *membershipModel) checkBalance(m *member) {
	readable := c.partitionsOf(m.topics)
	if len(m.assigned) == 0 && len(readable) > 0 {
		c.Wrong("%s subscribes to %v, but is assigned nothing", m.id, m.topics)
	}
	for _, other := range c.members {
		if len(other.assigned) > len(m.assigned)+1 && slices.ContainsFunc(other.assigned, func(p topicPartition) bool { return slices.Contains(readable, p) }) {
			c.Wrong("unbalanced assignment: %s has %v, and %s only %v", other.id, other.assigned, m.id, m.assigned)
		}
	}
	for _, own := range m.assigned {
		if c.isHomogeneous() && slices.ContainsFunc(readable, func(p topicPartition) bool { return c.membersOn(own) > c.membersOn(p)+1 }) {
			c.Wrong("%v has %d members, two more than another partition", own, c.membersOn(own))
		}
	}
}

func (c *membershipModel) isHomogeneous() bool {
	return !slices.ContainsFunc(c.members, func(m *member) bool { return !slices.Equal(m.topics, c.members[0].topics) })
}

// checkStickiness adds a member to a group that has enough partitions. The others give up some, and
// each may gain at most one other to balance the topics.
func (c *membershipModel) checkStickiness() {
	c.converge()
	topics := c.members[0].topics
	if !c.isHomogeneous() || len(c.partitionsOf(topics)) <= len(c.members) {
		return
	}
	var before [][]topicPartition
	for _, m := range c.members {
		before = append(before, m.assigned)
	}
	c.joinWith(topics)
	c.converge()
	for i, had := range before {
		m := c.members[i]
		if gained := slices.DeleteFunc(slices.Clone(m.assigned), func(p topicPartition) bool { return slices.Contains(had, p) }); len(gained) > 1 {
			c.Wrong("after a join, the assignment of %s changed too much: from %v to %v", m.id, had, m.assigned)
		}
	}
}
