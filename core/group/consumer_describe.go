package group

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
)

// Values of MemberType in ConsumerGroupDescribe.
const (
	memberTypeClassic  int8 = 0
	memberTypeConsumer int8 = 1
)

// DescribeConsumer handles ConsumerGroupDescribe for one group.
func (s *Groups) DescribeConsumer(id string, reply func(*protocol.ConsumerGroupDescribeDescribedGroup, error)) {
	row := &protocol.ConsumerGroupDescribeDescribedGroup{}
	row.Default()
	row.GroupId = id
	defer respondOnCommit(s, reply, row)
	g := s.groups.At(id)
	c := g.asConsumer()
	if c == nil {
		row.ErrorCode, row.ErrorMessage = errorCodeAndMessage(fmt.Errorf("%w: consumer group %s does not exist, or uses the classic protocol", protocol.ErrGroupIdNotFound, id))
		return
	}
	row.GroupState, row.GroupEpoch, row.AssignmentEpoch, row.AssignorName = c.state(), c.epoch, c.assignmentEpoch, c.preferredAssignor()
	names := c.describedTopicNames()
	for _, m := range c.members.All {
		// Partitions pending revocation still belong to the member.
		member := protocol.ConsumerGroupDescribeMember{
			MemberId: m.id, InstanceId: m.instanceID(), MemberEpoch: m.epoch, MemberType: memberTypeConsumer,
			Assignment: describedAssignment(m.assigned.union(m.revoking), names), TargetAssignment: describedAssignment(m.target, names),
		}
		if m.isClassic() {
			member.MemberType = memberTypeClassic
		}
		if v := m.metadata; v != nil {
			member.RackId, member.ClientId, member.ClientHost = v.RackId, v.ClientId, v.ClientHost
			member.SubscribedTopicNames, member.SubscribedTopicRegex = v.SubscribedTopicNames, v.SubscribedTopicRegex
		}
		row.Members = append(row.Members, member)
	}
}

// describedTopicNames returns the names of the subscribed topics by ID. A member can still own
// partitions of a topic that it has unsubscribed from; only then are all topics included.
func (c *consumerGroup) describedTopicNames() map[protocol.UUID]string {
	names, topics := c.topicNames(), c.groups.options.Topics
	isUnnamed := func(p topicPartition) bool { return names[p.topic] == "" }
	for _, m := range c.members.All {
		if slices.ContainsFunc(m.assigned, isUnnamed) || slices.ContainsFunc(m.revoking, isUnnamed) {
			for _, name := range topics.Names() {
				names[topics.ID(name)] = name
			}
			break
		}
	}
	return names
}

// describedAssignment returns partitions with the names of their topics. Deleted topics are left
// out.
func describedAssignment(all partitionSet, names map[protocol.UUID]string) (a protocol.ConsumerGroupDescribeAssignment) {
	forEachTopic(all, func(topic protocol.UUID, partitions partitionSet) {
		if name, known := names[topic]; known {
			a.TopicPartitions = append(a.TopicPartitions, protocol.ConsumerGroupDescribeTopicPartitions{
				TopicId: topic, TopicName: name, Partitions: partitionIndexes(partitions),
			})
		}
	})
	return a
}
