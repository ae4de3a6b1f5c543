package group

import (
	"slices"

	"barnabas/core/protocol"
)

// applyConsumer is Groups.applyModern for records of groups of the protocol of KIP-848.
func (s *Groups) applyConsumer(key, value protocol.Message) {
	switch k := key.(type) {
	case *protocol.ConsumerGroupMetadataKey:
		v, _ := value.(*protocol.ConsumerGroupMetadataValue)
		s.changeConsumer(k.GroupId, v != nil, func(c *consumer) {
			if c.written = v != nil; v != nil {
				c.epoch, c.hash = v.Epoch, v.MetadataHash
			}
		})
	case *protocol.ConsumerGroupPartitionMetadataKey:
		s.changeConsumer(k.GroupId, value != nil, func(c *consumer) { c.legacy = value != nil })
	case *protocol.ConsumerGroupMemberMetadataKey:
		v, _ := value.(*protocol.ConsumerGroupMemberMetadataValue)
		s.changeConsumer(k.GroupId, v != nil, func(c *consumer) { c.applyMetadata(k.MemberId, v) })
	case *protocol.ConsumerGroupTargetAssignmentMetadataKey:
		v, _ := value.(*protocol.ConsumerGroupTargetAssignmentMetadataValue)
		s.changeConsumer(k.GroupId, v != nil, func(c *consumer) {
			if c.targetWritten = v != nil; v != nil {
				c.targetEpoch = v.AssignmentEpoch
			}
		})
	case *protocol.ConsumerGroupTargetAssignmentMemberKey:
		v, _ := value.(*protocol.ConsumerGroupTargetAssignmentMemberValue)
		s.changeConsumer(k.GroupId, v != nil, func(c *consumer) { c.applyTarget(k.MemberId, v) })
	case *protocol.ConsumerGroupCurrentMemberAssignmentKey:
		v, _ := value.(*protocol.ConsumerGroupCurrentMemberAssignmentValue)
		s.changeConsumer(k.GroupId, v != nil, func(c *consumer) { c.applyProgress(k.MemberId, v) })
	case *protocol.ConsumerGroupRegularExpressionKey:
		v, _ := value.(*protocol.ConsumerGroupRegularExpressionValue)
		s.changeConsumer(k.GroupId, v != nil, func(c *consumer) {
			if v == nil {
				c.expressions.Delete(k.RegularExpression)
				return
			}
			c.expressions.Set(k.RegularExpression, v.Topics)
		})
	}
}

func (s *Groups) changeConsumer(id string, makes bool, f func(*consumer)) {
	change(s, id, makes, newConsumer, f)
}

func (c *consumer) applyMetadata(id string, v *protocol.ConsumerGroupMemberMetadataValue) {
	if v == nil && c.members.At(id) == nil {
		return
	}
	m := c.obtain(id)
	if old := m.instance(); old.Valid && c.static.At(old.Value) == id {
		c.static.Delete(old.Value)
	}
	c.unsubscribe(m)
	m.metadata = v
	if v != nil {
		c.subscribe(m)
		if v.InstanceId.Valid {
			c.static.Set(v.InstanceId.Value, id)
		}
	}
	c.forget(m)
}

func (c *consumer) applyTarget(id string, v *protocol.ConsumerGroupTargetAssignmentMemberValue) {
	if v == nil && c.members.At(id) == nil {
		return
	}
	m := c.obtain(id)
	m.target, m.targetWritten = nil, v != nil
	if v != nil {
		var all []place
		for i := range v.TopicPartitions {
			for _, partition := range v.TopicPartitions[i].Partitions {
				all = append(all, place{topic: v.TopicPartitions[i].TopicId, partition: partition})
			}
		}
		m.target = newSortedSet(all)
	}
	c.forget(m)
}

func (c *consumer) applyProgress(id string, v *protocol.ConsumerGroupCurrentMemberAssignmentValue) {
	if v == nil && c.members.At(id) == nil {
		return
	}
	m := c.obtain(id)
	for _, had := range []places{m.assigned, m.revoking} {
		for _, p := range had {
			if c.owners[p.key()] == id {
				delete(c.owners, p.key())
			}
		}
	}
	m.progress, m.progressWritten = progress{}, v != nil
	if v != nil {
		m.progress = progress{
			epoch: v.MemberEpoch, previous: v.PreviousMemberEpoch, state: memberState(v.State),
			assigned: placesOf(v.AssignedPartitions, v.MemberEpoch), revoking: placesOf(v.PartitionsPendingRevocation, v.MemberEpoch),
		}
	}
	for _, has := range []places{m.assigned, m.revoking} {
		for _, p := range has {
			c.owners[p.key()] = id
		}
	}
	c.forget(m)
}

// forget removes a member of which the log keeps nothing.
func (c *consumer) forget(m *consumerMember) {
	if m.metadata == nil && !m.targetWritten && !m.progressWritten {
		m.session.stop()
		m.rebalance.stop()
		c.members.Delete(m.id)
	}
}

// placesOf reads partitions from a record. Records of versions before Kafka 4.3 do not tell since when a member has them.
func placesOf(rows []protocol.ConsumerGroupCurrentMemberAssignmentTopicPartitions, epoch int32) places {
	var all []place
	for i := range rows {
		row := &rows[i]
		for j, partition := range row.Partitions {
			p := place{topic: row.TopicId, partition: partition, since: epoch}
			if j < len(row.AssignmentEpochs) {
				p.since = row.AssignmentEpochs[j]
			}
			all = append(all, p)
		}
	}
	return newSortedSet(all)
}

func rowsOf(all places) (rows []protocol.ConsumerGroupCurrentMemberAssignmentTopicPartitions) {
	forEachTopic(all, func(topic protocol.UUID, partitions places) {
		row := protocol.ConsumerGroupCurrentMemberAssignmentTopicPartitions{TopicId: topic, Partitions: partitionIndexes(partitions)}
		for _, p := range partitions {
			row.AssignmentEpochs = append(row.AssignmentEpochs, p.since)
		}
		rows = append(rows, row)
	})
	return rows
}

// putProgress writes down how far a member has come.
func (c *consumer) putProgress(m *consumerMember, p progress) {
	c.groups.put(&protocol.ConsumerGroupCurrentMemberAssignmentKey{GroupId: c.group.id, MemberId: m.id},
		&protocol.ConsumerGroupCurrentMemberAssignmentValue{
			MemberEpoch: p.epoch, PreviousMemberEpoch: p.previous, State: int8(p.state),
			AssignedPartitions: rowsOf(p.assigned), PartitionsPendingRevocation: rowsOf(p.revoking),
		})
}

// putTarget writes down which partitions a member is to have.
func (c *consumer) putTarget(id string, target places) {
	v := &protocol.ConsumerGroupTargetAssignmentMemberValue{}
	forEachTopic(target, func(topic protocol.UUID, partitions places) {
		v.TopicPartitions = append(v.TopicPartitions, protocol.ConsumerGroupTargetAssignmentMemberTopicPartition{
			TopicId: topic, Partitions: partitionIndexes(partitions),
		})
	})
	c.groups.put(&protocol.ConsumerGroupTargetAssignmentMemberKey{GroupId: c.group.id, MemberId: id}, v)
}

// putTargetEpoch writes down for which group epoch the target was made.
func (c *consumer) putTargetEpoch(epoch int32) {
	c.groups.put(&protocol.ConsumerGroupTargetAssignmentMetadataKey{GroupId: c.group.id},
		&protocol.ConsumerGroupTargetAssignmentMetadataValue{AssignmentEpoch: epoch, AssignmentTimestamp: int64(c.groups.host.Wall())})
}

// putEpoch begins a group epoch.
func (c *consumer) putEpoch(epoch int32, hash int64) {
	c.groups.put(&protocol.ConsumerGroupMetadataKey{GroupId: c.group.id}, &protocol.ConsumerGroupMetadataValue{Epoch: epoch, MetadataHash: hash})
	if c.legacy {
		c.groups.put(&protocol.ConsumerGroupPartitionMetadataKey{GroupId: c.group.id}, nil)
	}
}

// putMember writes down who a member is and what it reads.
func (c *consumer) putMember(id string, v *protocol.ConsumerGroupMemberMetadataValue) {
	c.groups.put(&protocol.ConsumerGroupMemberMetadataKey{GroupId: c.group.id, MemberId: id}, v)
}

// dropMember writes down that a member is gone.
func (c *consumer) dropMember(id string) {
	c.groups.put(&protocol.ConsumerGroupCurrentMemberAssignmentKey{GroupId: c.group.id, MemberId: id}, nil)
	c.groups.put(&protocol.ConsumerGroupTargetAssignmentMemberKey{GroupId: c.group.id, MemberId: id}, nil)
	c.groups.put(&protocol.ConsumerGroupMemberMetadataKey{GroupId: c.group.id, MemberId: id}, nil)
}

// drop writes down that the whole group is gone, but for its offsets.
func (c *consumer) drop() {
	id := c.group.id
	for _, member := range slices.Clone(c.members.Keys()) {
		c.dropMember(member)
	}
	for _, expression := range slices.Clone(c.expressions.Keys()) {
		c.groups.put(&protocol.ConsumerGroupRegularExpressionKey{GroupId: id, RegularExpression: expression}, nil)
	}
	if c.legacy {
		c.groups.put(&protocol.ConsumerGroupPartitionMetadataKey{GroupId: id}, nil)
	}
	c.groups.put(&protocol.ConsumerGroupTargetAssignmentMetadataKey{GroupId: id}, nil)
	c.groups.put(&protocol.ConsumerGroupMetadataKey{GroupId: id}, nil)
}
