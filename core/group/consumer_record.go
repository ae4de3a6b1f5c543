package group

import (
	"slices"

	"barnabas/core/protocol"
)

// applyConsumer implements Groups.applyServerSide for the records of consumer groups.
func (s *Groups) applyConsumer(key, value protocol.Message) {
	switch k := key.(type) {
	case *protocol.ConsumerGroupMetadataKey:
		v, _ := value.(*protocol.ConsumerGroupMetadataValue)
		s.applyToConsumerGroup(k.GroupId, v != nil, func(c *consumerGroup) {
			if c.hasMetadataRecord = v != nil; v != nil {
				c.epoch, c.metadataHash = v.Epoch, v.MetadataHash
			}
		})
	case *protocol.ConsumerGroupPartitionMetadataKey:
		s.applyToConsumerGroup(k.GroupId, value != nil, func(c *consumerGroup) { c.hasPartitionMetadataRecord = value != nil })
	case *protocol.ConsumerGroupMemberMetadataKey:
		v, _ := value.(*protocol.ConsumerGroupMemberMetadataValue)
		s.applyToConsumerGroup(k.GroupId, v != nil, func(c *consumerGroup) { c.applyMemberMetadata(k.MemberId, v) })
	case *protocol.ConsumerGroupTargetAssignmentMetadataKey:
		v, _ := value.(*protocol.ConsumerGroupTargetAssignmentMetadataValue)
		s.applyToConsumerGroup(k.GroupId, v != nil, func(c *consumerGroup) {
			if c.hasTargetRecord = v != nil; v != nil {
				c.assignmentEpoch = v.AssignmentEpoch
			}
		})
	case *protocol.ConsumerGroupTargetAssignmentMemberKey:
		v, _ := value.(*protocol.ConsumerGroupTargetAssignmentMemberValue)
		s.applyToConsumerGroup(k.GroupId, v != nil, func(c *consumerGroup) { c.applyTarget(k.MemberId, v) })
	case *protocol.ConsumerGroupCurrentMemberAssignmentKey:
		v, _ := value.(*protocol.ConsumerGroupCurrentMemberAssignmentValue)
		s.applyToConsumerGroup(k.GroupId, v != nil, func(c *consumerGroup) { c.applyCurrentAssignment(k.MemberId, v) })
	case *protocol.ConsumerGroupRegularExpressionKey:
		v, _ := value.(*protocol.ConsumerGroupRegularExpressionValue)
		s.applyToConsumerGroup(k.GroupId, v != nil, func(c *consumerGroup) {
			if v == nil {
				c.resolvedRegexes.Delete(k.RegularExpression)
				return
			}
			c.resolvedRegexes.Set(k.RegularExpression, v.Topics)
		})
	}
}

func (s *Groups) applyToConsumerGroup(id string, creates bool, f func(*consumerGroup)) {
	applyToGroup(s, id, creates, newConsumerGroup, f)
}

func (c *consumerGroup) applyMemberMetadata(id string, v *protocol.ConsumerGroupMemberMetadataValue) {
	if v == nil && c.members.At(id) == nil {
		return
	}
	m := c.getOrCreateMember(id)
	if old := m.instanceID(); old.Valid && c.staticMembers.At(old.Value) == id {
		c.staticMembers.Delete(old.Value)
	}
	c.unsubscribe(m)
	m.metadata = v
	if v != nil {
		c.subscribe(m)
		if v.InstanceId.Valid {
			c.staticMembers.Set(v.InstanceId.Value, id)
		}
	}
	c.removeMemberIfUnused(m)
}

func (c *consumerGroup) applyTarget(id string, v *protocol.ConsumerGroupTargetAssignmentMemberValue) {
	if v == nil && c.members.At(id) == nil {
		return
	}
	m := c.getOrCreateMember(id)
	m.target, m.hasTargetRecord = nil, v != nil
	if v != nil {
		var all []topicPartition
		for i := range v.TopicPartitions {
			for _, partition := range v.TopicPartitions[i].Partitions {
				all = append(all, topicPartition{topic: v.TopicPartitions[i].TopicId, partition: partition})
			}
		}
		m.target = newSortedSet(all)
	}
	c.removeMemberIfUnused(m)
}

func (c *consumerGroup) applyCurrentAssignment(id string, v *protocol.ConsumerGroupCurrentMemberAssignmentValue) {
	if v == nil && c.members.At(id) == nil {
		return
	}
	m := c.getOrCreateMember(id)
	for _, had := range []partitionSet{m.assigned, m.revoking} {
		for _, p := range had {
			if c.owners[p.key()] == id {
				delete(c.owners, p.key())
			}
		}
	}
	m.currentAssignment, m.hasAssignmentRecord = currentAssignment{}, v != nil
	if v != nil {
		m.currentAssignment = currentAssignment{
			epoch: v.MemberEpoch, previousEpoch: v.PreviousMemberEpoch, state: memberState(v.State),
			assigned: partitionsFromRecord(v.AssignedPartitions, v.MemberEpoch), revoking: partitionsFromRecord(v.PartitionsPendingRevocation, v.MemberEpoch),
		}
	}
	for _, has := range []partitionSet{m.assigned, m.revoking} {
		for _, p := range has {
			c.owners[p.key()] = id
		}
	}
	c.removeMemberIfUnused(m)
}

// removeMemberIfUnused removes a member that has no live record.
func (c *consumerGroup) removeMemberIfUnused(m *consumerMember) {
	if m.metadata == nil && !m.hasTargetRecord && !m.hasAssignmentRecord {
		m.sessionTimer.stop()
		m.rebalanceTimer.stop()
		c.members.Delete(m.id)
		if len(c.owners) == 0 { // a map never shrinks, and an empty group may stay for days
			c.owners = make(map[topicPartition]string)
		}
	}
}

// partitionsFromRecord decodes the partitions of a record. Records written before Kafka 4.3 have no
// assignment epochs; epoch is used instead.
func partitionsFromRecord(rows []protocol.ConsumerGroupCurrentMemberAssignmentTopicPartitions, epoch int32) partitionSet {
	var all []topicPartition
	for i := range rows {
		row := &rows[i]
		for j, partition := range row.Partitions {
			p := topicPartition{topic: row.TopicId, partition: partition, assignmentEpoch: epoch}
			if j < len(row.AssignmentEpochs) {
				p.assignmentEpoch = row.AssignmentEpochs[j]
			}
			all = append(all, p)
		}
	}
	return newSortedSet(all)
}

func partitionsToRecord(all partitionSet) (rows []protocol.ConsumerGroupCurrentMemberAssignmentTopicPartitions) {
	forEachTopic(all, func(topic protocol.UUID, partitions partitionSet) {
		row := protocol.ConsumerGroupCurrentMemberAssignmentTopicPartitions{TopicId: topic, Partitions: partitionIndexes(partitions)}
		for _, p := range partitions {
			row.AssignmentEpochs = append(row.AssignmentEpochs, p.assignmentEpoch)
		}
		rows = append(rows, row)
	})
	return rows
}

// putCurrentAssignment writes a member's current assignment.
func (c *consumerGroup) putCurrentAssignment(m *consumerMember, p currentAssignment) {
	c.groups.appendAndApply(&protocol.ConsumerGroupCurrentMemberAssignmentKey{GroupId: c.group.id, MemberId: m.id},
		&protocol.ConsumerGroupCurrentMemberAssignmentValue{
			MemberEpoch: p.epoch, PreviousMemberEpoch: p.previousEpoch, State: int8(p.state),
			AssignedPartitions: partitionsToRecord(p.assigned), PartitionsPendingRevocation: partitionsToRecord(p.revoking),
		})
}

// PutTarget writes a member's target assignment.
func (c *consumerGroup) PutTarget(id string, target partitionSet) {
	v := &protocol.ConsumerGroupTargetAssignmentMemberValue{}
	forEachTopic(target, func(topic protocol.UUID, partitions partitionSet) {
		v.TopicPartitions = append(v.TopicPartitions, protocol.ConsumerGroupTargetAssignmentMemberTopicPartition{
			TopicId: topic, Partitions: partitionIndexes(partitions),
		})
	})
	c.groups.appendAndApply(&protocol.ConsumerGroupTargetAssignmentMemberKey{GroupId: c.group.id, MemberId: id}, v)
}

// PutAssignmentEpoch writes the group epoch for which the target assignment was computed.
func (c *consumerGroup) PutAssignmentEpoch(epoch int32) {
	c.groups.appendAndApply(&protocol.ConsumerGroupTargetAssignmentMetadataKey{GroupId: c.group.id},
		&protocol.ConsumerGroupTargetAssignmentMetadataValue{AssignmentEpoch: epoch, AssignmentTimestamp: int64(c.groups.host.Wall())})
}

// putGroupEpoch writes a new group epoch.
func (c *consumerGroup) putGroupEpoch(epoch int32, hash int64) {
	c.groups.appendAndApply(&protocol.ConsumerGroupMetadataKey{GroupId: c.group.id}, &protocol.ConsumerGroupMetadataValue{Epoch: epoch, MetadataHash: hash})
	if c.hasPartitionMetadataRecord {
		c.groups.appendAndApply(&protocol.ConsumerGroupPartitionMetadataKey{GroupId: c.group.id}, nil)
	}
}

// putMember writes a member's metadata and subscription.
func (c *consumerGroup) putMember(id string, v *protocol.ConsumerGroupMemberMetadataValue) {
	c.groups.appendAndApply(&protocol.ConsumerGroupMemberMetadataKey{GroupId: c.group.id, MemberId: id}, v)
}

// writeMemberTombstones deletes a member's records.
func (c *consumerGroup) writeMemberTombstones(id string) {
	c.groups.appendAndApply(&protocol.ConsumerGroupCurrentMemberAssignmentKey{GroupId: c.group.id, MemberId: id}, nil)
	c.groups.appendAndApply(&protocol.ConsumerGroupTargetAssignmentMemberKey{GroupId: c.group.id, MemberId: id}, nil)
	c.groups.appendAndApply(&protocol.ConsumerGroupMemberMetadataKey{GroupId: c.group.id, MemberId: id}, nil)
}

// writeTombstones deletes all records of the group except its offsets.
func (c *consumerGroup) writeTombstones() {
	id := c.group.id
	for _, member := range slices.Clone(c.members.Keys()) {
		c.writeMemberTombstones(member)
	}
	for _, regex := range slices.Clone(c.resolvedRegexes.Keys()) {
		c.groups.appendAndApply(&protocol.ConsumerGroupRegularExpressionKey{GroupId: id, RegularExpression: regex}, nil)
	}
	if c.hasPartitionMetadataRecord {
		c.groups.appendAndApply(&protocol.ConsumerGroupPartitionMetadataKey{GroupId: id}, nil)
	}
	c.groups.appendAndApply(&protocol.ConsumerGroupTargetAssignmentMetadataKey{GroupId: id}, nil)
	c.groups.appendAndApply(&protocol.ConsumerGroupMetadataKey{GroupId: id}, nil)
}
