package group

import (
	"slices"

	"barnabas/core/protocol"
)

func (s *Groups) changeShare(id string, makes bool, f func(*share)) {
	change(s, id, makes, newShare, f)
}

// applyShare is Groups.applyModern for records of share groups.
func (s *Groups) applyShare(key, value protocol.Message) {
	switch k := key.(type) {
	case *protocol.ShareGroupMemberMetadataKey:
		v, _ := value.(*protocol.ShareGroupMemberMetadataValue)
		s.changeShare(k.GroupId, v != nil, func(c *share) {
			c.ofMember(k.MemberId, v != nil, func(m *shareMember) {
				c.named.add(m.topics(), -1)
				m.metadata = v
				m.topicsBytes = namesBytes(m.topics())
				c.named.add(m.topics(), 1)
			})
		})
	case *protocol.ShareGroupMetadataKey:
		v, _ := value.(*protocol.ShareGroupMetadataValue)
		s.changeShare(k.GroupId, v != nil, func(c *share) {
			if c.written = v != nil; v != nil {
				c.epoch, c.hash = v.Epoch, v.MetadataHash
			}
		})
	case *protocol.ShareGroupTargetAssignmentMetadataKey:
		v, _ := value.(*protocol.ShareGroupTargetAssignmentMetadataValue)
		s.changeShare(k.GroupId, v != nil, func(c *share) {
			if c.targetWritten = v != nil; v != nil {
				c.targetEpoch = v.AssignmentEpoch
			}
		})
	case *protocol.ShareGroupTargetAssignmentMemberKey:
		v, _ := value.(*protocol.ShareGroupTargetAssignmentMemberValue)
		s.changeShare(k.GroupId, v != nil, func(c *share) {
			c.ofMember(k.MemberId, v != nil, func(m *shareMember) { m.applyTarget(v) })
		})
	case *protocol.ShareGroupCurrentMemberAssignmentKey:
		v, _ := value.(*protocol.ShareGroupCurrentMemberAssignmentValue)
		s.changeShare(k.GroupId, v != nil, func(c *share) {
			c.ofMember(k.MemberId, v != nil, func(m *shareMember) { m.applyProgress(v) })
		})
	case *protocol.ShareGroupStatePartitionMetadataKey:
		v, _ := value.(*protocol.ShareGroupStatePartitionMetadataValue)
		s.changeShare(k.GroupId, v != nil, func(c *share) {
			c.statesWritten, c.states = v != nil, statesOf(v)
		})
	}
}

// ofMember has f change a member. What makes a part of it makes the member, too. One of which the log keeps nothing is removed.
func (c *share) ofMember(id string, makes bool, f func(*shareMember)) {
	if !makes && c.members.At(id) == nil {
		return
	}
	m := c.obtain(id)
	f(m)
	if m.metadata == nil && !m.targetWritten && !m.progressWritten {
		m.session.stop()
		c.members.Delete(id)
	}
}

func (m *shareMember) applyTarget(v *protocol.ShareGroupTargetAssignmentMemberValue) {
	m.target, m.targetWritten = nil, v != nil
	if v == nil {
		return
	}
	var all []place
	for i := range v.TopicPartitions {
		all = appendPlaces(all, v.TopicPartitions[i].TopicId, v.TopicPartitions[i].Partitions)
	}
	m.target = newSortedSet(all)
}

func (m *shareMember) applyProgress(v *protocol.ShareGroupCurrentMemberAssignmentValue) {
	m.epoch, m.previous, m.assigned, m.progressWritten = 0, 0, nil, v != nil
	if v == nil {
		return
	}
	var all []place
	for i := range v.AssignedPartitions {
		all = appendPlaces(all, v.AssignedPartitions[i].TopicId, v.AssignedPartitions[i].Partitions)
	}
	m.epoch, m.previous, m.assigned = v.MemberEpoch, v.PreviousMemberEpoch, newSortedSet(all)
}

func (c *share) putEpoch(epoch int32, hash int64) {
	c.groups.put(&protocol.ShareGroupMetadataKey{GroupId: c.group.id}, &protocol.ShareGroupMetadataValue{Epoch: epoch, MetadataHash: hash})
}

func (c *share) putMember(id string, v *protocol.ShareGroupMemberMetadataValue) {
	c.groups.put(&protocol.ShareGroupMemberMetadataKey{GroupId: c.group.id, MemberId: id}, v)
}

func (c *share) putTarget(id string, target places) {
	v := &protocol.ShareGroupTargetAssignmentMemberValue{}
	forEachTopic(target, func(topic protocol.UUID, partitions places) {
		v.TopicPartitions = append(v.TopicPartitions, protocol.ShareGroupTargetAssignmentMemberTopicPartition{TopicId: topic, Partitions: partitionIndexes(partitions)})
	})
	c.groups.put(&protocol.ShareGroupTargetAssignmentMemberKey{GroupId: c.group.id, MemberId: id}, v)
}

func (c *share) putTargetEpoch(epoch int32) {
	c.groups.put(&protocol.ShareGroupTargetAssignmentMetadataKey{GroupId: c.group.id},
		&protocol.ShareGroupTargetAssignmentMetadataValue{AssignmentEpoch: epoch, AssignmentTimestamp: int64(c.groups.host.Wall())})
}

// putProgress writes down which partitions a member may read, and since which epoch.
func (c *share) putProgress(m *shareMember, epoch int32, assigned places) {
	v := &protocol.ShareGroupCurrentMemberAssignmentValue{MemberEpoch: epoch, PreviousMemberEpoch: m.previous}
	if epoch != m.epoch {
		v.PreviousMemberEpoch = m.epoch
	}
	forEachTopic(assigned, func(topic protocol.UUID, partitions places) {
		v.AssignedPartitions = append(v.AssignedPartitions, protocol.ShareGroupCurrentMemberAssignmentTopicPartitions{TopicId: topic, Partitions: partitionIndexes(partitions)})
	})
	c.groups.put(&protocol.ShareGroupCurrentMemberAssignmentKey{GroupId: c.group.id, MemberId: m.id}, v)
}

// dropMember writes down that a member is gone.
func (c *share) dropMember(id string) {
	c.groups.put(&protocol.ShareGroupCurrentMemberAssignmentKey{GroupId: c.group.id, MemberId: id}, nil)
	c.groups.put(&protocol.ShareGroupTargetAssignmentMemberKey{GroupId: c.group.id, MemberId: id}, nil)
	c.groups.put(&protocol.ShareGroupMemberMetadataKey{GroupId: c.group.id, MemberId: id}, nil)
}

// drop writes down that the whole group is gone.
func (c *share) drop() {
	id := c.group.id
	for _, member := range slices.Clone(c.members.Keys()) {
		c.dropMember(member)
	}
	if c.statesWritten {
		c.groups.put(&protocol.ShareGroupStatePartitionMetadataKey{GroupId: id}, nil)
	}
	c.groups.put(&protocol.ShareGroupTargetAssignmentMetadataKey{GroupId: id}, nil)
	c.groups.put(&protocol.ShareGroupMetadataKey{GroupId: id}, nil)
}
