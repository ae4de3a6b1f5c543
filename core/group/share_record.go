package group

import (
	"slices"

	"barnabas/core/protocol"
)

func (s *Groups) applyToShareGroup(id string, creates bool, f func(*shareGroup)) {
	applyToGroup(s, id, creates, newShareGroup, f)
}

// applyShare implements Groups.applyServerSide for the records of share groups.
func (s *Groups) applyShare(key, value protocol.Message) {
	switch k := key.(type) {
	case *protocol.ShareGroupMemberMetadataKey:
		v, _ := value.(*protocol.ShareGroupMemberMetadataValue)
		s.applyToShareGroup(k.GroupId, v != nil, func(c *shareGroup) {
			c.applyToMember(k.MemberId, v != nil, func(m *shareMember) {
				c.subscribedTopics.add(m.topics(), -1)
				m.metadata = v
				m.topicsBytes = namesBytes(m.topics())
				c.subscribedTopics.add(m.topics(), 1)
			})
		})
	case *protocol.ShareGroupMetadataKey:
		v, _ := value.(*protocol.ShareGroupMetadataValue)
		s.applyToShareGroup(k.GroupId, v != nil, func(c *shareGroup) {
			if c.hasMetadataRecord = v != nil; v != nil {
				c.epoch, c.metadataHash = v.Epoch, v.MetadataHash
			}
		})
	case *protocol.ShareGroupTargetAssignmentMetadataKey:
		v, _ := value.(*protocol.ShareGroupTargetAssignmentMetadataValue)
		s.applyToShareGroup(k.GroupId, v != nil, func(c *shareGroup) {
			if c.hasTargetRecord = v != nil; v != nil {
				c.assignmentEpoch = v.AssignmentEpoch
			}
		})
	case *protocol.ShareGroupTargetAssignmentMemberKey:
		v, _ := value.(*protocol.ShareGroupTargetAssignmentMemberValue)
		s.applyToShareGroup(k.GroupId, v != nil, func(c *shareGroup) {
			c.applyToMember(k.MemberId, v != nil, func(m *shareMember) { m.applyTarget(v) })
		})
	case *protocol.ShareGroupCurrentMemberAssignmentKey:
		v, _ := value.(*protocol.ShareGroupCurrentMemberAssignmentValue)
		s.applyToShareGroup(k.GroupId, v != nil, func(c *shareGroup) {
			c.applyToMember(k.MemberId, v != nil, func(m *shareMember) { m.applyCurrentAssignment(v) })
		})
	case *protocol.ShareGroupStatePartitionMetadataKey:
		v, _ := value.(*protocol.ShareGroupStatePartitionMetadataValue)
		s.applyToShareGroup(k.GroupId, v != nil, func(c *shareGroup) {
			c.hasStateMetadataRecord, c.stateMetadata = v != nil, stateMetadataFromRecord(v)
		})
	}
}

// applyToMember calls f with a member, creating it first if creates is set. A member that is left
// without a live record is removed.
func (c *shareGroup) applyToMember(id string, creates bool, f func(*shareMember)) {
	if !creates && c.members.At(id) == nil {
		return
	}
	m := c.getOrCreateMember(id)
	f(m)
	if m.metadata == nil && !m.hasTargetRecord && !m.hasAssignmentRecord {
		m.sessionTimer.stop()
		c.members.Delete(id)
	}
}

func (m *shareMember) applyTarget(v *protocol.ShareGroupTargetAssignmentMemberValue) {
	m.target, m.hasTargetRecord = nil, v != nil
	if v == nil {
		return
	}
	var all []topicPartition
	for i := range v.TopicPartitions {
		all = appendPartitions(all, v.TopicPartitions[i].TopicId, v.TopicPartitions[i].Partitions)
	}
	m.target = newSortedSet(all)
}

func (m *shareMember) applyCurrentAssignment(v *protocol.ShareGroupCurrentMemberAssignmentValue) {
	m.epoch, m.previousEpoch, m.assigned, m.hasAssignmentRecord = 0, 0, nil, v != nil
	if v == nil {
		return
	}
	var all []topicPartition
	for i := range v.AssignedPartitions {
		all = appendPartitions(all, v.AssignedPartitions[i].TopicId, v.AssignedPartitions[i].Partitions)
	}
	m.epoch, m.previousEpoch, m.assigned = v.MemberEpoch, v.PreviousMemberEpoch, newSortedSet(all)
}

func (c *shareGroup) putGroupEpoch(epoch int32, hash int64) {
	c.groups.appendAndApply(&protocol.ShareGroupMetadataKey{GroupId: c.group.id}, &protocol.ShareGroupMetadataValue{Epoch: epoch, MetadataHash: hash})
}

func (c *shareGroup) putMember(id string, v *protocol.ShareGroupMemberMetadataValue) {
	c.groups.appendAndApply(&protocol.ShareGroupMemberMetadataKey{GroupId: c.group.id, MemberId: id}, v)
}

func (c *shareGroup) PutTarget(id string, target partitionSet) {
	v := &protocol.ShareGroupTargetAssignmentMemberValue{}
	forEachTopic(target, func(topic protocol.UUID, partitions partitionSet) {
		v.TopicPartitions = append(v.TopicPartitions, protocol.ShareGroupTargetAssignmentMemberTopicPartition{TopicId: topic, Partitions: partitionIndexes(partitions)})
	})
	c.groups.appendAndApply(&protocol.ShareGroupTargetAssignmentMemberKey{GroupId: c.group.id, MemberId: id}, v)
}

func (c *shareGroup) PutAssignmentEpoch(epoch int32) {
	c.groups.appendAndApply(&protocol.ShareGroupTargetAssignmentMetadataKey{GroupId: c.group.id},
		&protocol.ShareGroupTargetAssignmentMetadataValue{AssignmentEpoch: epoch, AssignmentTimestamp: int64(c.groups.host.Wall())})
}

// putCurrentAssignment writes a member's epoch and current assignment.
func (c *shareGroup) putCurrentAssignment(m *shareMember, epoch int32, assigned partitionSet) {
	v := &protocol.ShareGroupCurrentMemberAssignmentValue{MemberEpoch: epoch, PreviousMemberEpoch: m.previousEpoch}
	if epoch != m.epoch {
		v.PreviousMemberEpoch = m.epoch
	}
	forEachTopic(assigned, func(topic protocol.UUID, partitions partitionSet) {
		v.AssignedPartitions = append(v.AssignedPartitions, protocol.ShareGroupCurrentMemberAssignmentTopicPartitions{TopicId: topic, Partitions: partitionIndexes(partitions)})
	})
	c.groups.appendAndApply(&protocol.ShareGroupCurrentMemberAssignmentKey{GroupId: c.group.id, MemberId: m.id}, v)
}

// writeMemberTombstones deletes a member's records.
func (c *shareGroup) writeMemberTombstones(id string) {
	c.groups.appendAndApply(&protocol.ShareGroupCurrentMemberAssignmentKey{GroupId: c.group.id, MemberId: id}, nil)
	c.groups.appendAndApply(&protocol.ShareGroupTargetAssignmentMemberKey{GroupId: c.group.id, MemberId: id}, nil)
	c.groups.appendAndApply(&protocol.ShareGroupMemberMetadataKey{GroupId: c.group.id, MemberId: id}, nil)
}

// writeTombstones deletes all records of the group.
func (c *shareGroup) writeTombstones() {
	id := c.group.id
	for _, member := range slices.Clone(c.members.Keys()) {
		c.writeMemberTombstones(member)
	}
	if c.hasStateMetadataRecord {
		c.groups.appendAndApply(&protocol.ShareGroupStatePartitionMetadataKey{GroupId: id}, nil)
	}
	c.groups.appendAndApply(&protocol.ShareGroupTargetAssignmentMetadataKey{GroupId: id}, nil)
	c.groups.appendAndApply(&protocol.ShareGroupMetadataKey{GroupId: id}, nil)
}
