package group

import "barnabas/core/protocol"

// DescribeShare handles ShareGroupDescribe for one group.
func (s *Groups) DescribeShare(id string, reply func(*protocol.ShareGroupDescribeDescribedGroup, error)) {
	row := &protocol.ShareGroupDescribeDescribedGroup{}
	row.Default()
	row.GroupId = id
	defer respondOnCommit(s, reply, row)
	c, err := s.findShareGroup(id)
	if err != nil {
		row.ErrorCode, row.ErrorMessage = errorCodeAndMessage(err)
		return
	}
	_, _, row.GroupState = c.listing()
	row.GroupEpoch, row.AssignmentEpoch, row.AssignorName = c.epoch, c.assignmentEpoch, AssignorShare
	for _, m := range c.members.All {
		member := protocol.ShareGroupDescribeMember{MemberId: m.id, MemberEpoch: m.epoch}
		if v := m.metadata; v != nil {
			member.RackId, member.ClientId, member.ClientHost, member.SubscribedTopicNames = v.RackId, v.ClientId, v.ClientHost, v.SubscribedTopicNames
		}
		forEachTopic(m.assigned, func(topic protocol.UUID, partitions partitionSet) {
			if name := c.stateMetadata.topicNames[topic]; name != "" {
				member.Assignment.TopicPartitions = append(member.Assignment.TopicPartitions, protocol.ShareGroupDescribeTopicPartitions{
					TopicId: topic, TopicName: name, Partitions: partitionIndexes(partitions),
				})
			}
		})
		row.Members = append(row.Members, member)
	}
}
