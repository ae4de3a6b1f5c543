package group

import (
	"slices"
	"strconv"

	"barnabas/core/protocol"
)

func (s *Groups) applyToStreamsGroup(id string, creates bool, f func(*streamsGroup)) {
	applyToGroup(s, id, creates, newStreamsGroup, f)
}

// applyStreams implements Groups.applyServerSide for the records of streams groups.
func (s *Groups) applyStreams(key, value protocol.Message) {
	switch k := key.(type) {
	case *protocol.StreamsGroupMetadataKey:
		v, _ := value.(*protocol.StreamsGroupMetadataValue)
		s.applyToStreamsGroup(k.GroupId, v != nil, func(c *streamsGroup) {
			if c.hasMetadataRecord = v != nil; v != nil {
				c.epoch, c.metadataHash, c.validatedTopologyEpoch, c.standbyReplicas = v.Epoch, v.MetadataHash, v.ValidatedTopologyEpoch, standbyReplicasOf(v.LastAssignmentConfigs)
			}
		})
	case *protocol.StreamsGroupTopologyKey:
		v, _ := value.(*protocol.StreamsGroupTopologyValue)
		s.applyToStreamsGroup(k.GroupId, v != nil, func(c *streamsGroup) { c.topology, c.configured = v, nil })
	case *protocol.StreamsGroupMemberMetadataKey:
		v, _ := value.(*protocol.StreamsGroupMemberMetadataValue)
		s.applyToStreamsGroup(k.GroupId, v != nil, func(c *streamsGroup) {
			c.applyToMember(k.MemberId, v != nil, func(m *streamsMember) { m.metadata = v })
		})
	case *protocol.StreamsGroupTargetAssignmentMetadataKey:
		v, _ := value.(*protocol.StreamsGroupTargetAssignmentMetadataValue)
		s.applyToStreamsGroup(k.GroupId, v != nil, func(c *streamsGroup) {
			if c.hasTargetRecord = v != nil; v != nil {
				c.assignmentEpoch = v.AssignmentEpoch
			}
		})
	case *protocol.StreamsGroupTargetAssignmentMemberKey:
		v, _ := value.(*protocol.StreamsGroupTargetAssignmentMemberValue)
		s.applyToStreamsGroup(k.GroupId, v != nil, func(c *streamsGroup) {
			c.applyToMember(k.MemberId, v != nil, func(m *streamsMember) { m.applyTarget(v) })
		})
	case *protocol.StreamsGroupCurrentMemberAssignmentKey:
		v, _ := value.(*protocol.StreamsGroupCurrentMemberAssignmentValue)
		s.applyToStreamsGroup(k.GroupId, v != nil, func(c *streamsGroup) {
			c.applyToMember(k.MemberId, v != nil, func(m *streamsMember) { c.applyCurrentAssignment(m, v) })
		})
	}
}

// applyToMember calls f with a member, creating it first if creates is set. A member that is left
// without a live record is removed.
func (c *streamsGroup) applyToMember(id string, creates bool, f func(*streamsMember)) {
	if !creates && c.members.At(id) == nil {
		return
	}
	m := c.getOrCreateMember(id)
	f(m)
	if m.metadata == nil && !m.hasTargetRecord && !m.hasAssignmentRecord {
		m.sessionTimer.stop()
		m.rebalanceTimer.stop()
		c.members.Delete(id)
		if len(c.owners) == 0 { // a map never shrinks, and an empty group may stay for days
			c.owners = make(map[taskID][]taskOwner)
		}
	}
}

func (m *streamsMember) applyTarget(v *protocol.StreamsGroupTargetAssignmentMemberValue) {
	m.target, m.hasTargetRecord = nil, v != nil
	if v == nil {
		return
	}
	var all []assignedTask
	for r, rows := range [numRoles][]protocol.StreamsGroupTargetAssignmentMemberTaskIds{v.ActiveTasks, v.StandbyTasks, v.WarmupTasks} {
		for i := range rows {
			all = appendTasks(all, taskRole(r), rows[i].SubtopologyId, rows[i].Partitions, nil, 0)
		}
	}
	m.target = newSortedSet(all)
}

// appendTasks appends tasks from a record. If the record has no assignment epochs, epoch is used.
func appendTasks(all []assignedTask, r taskRole, subtopology string, partitions, since []int32, epoch int32) []assignedTask {
	for i, partition := range partitions {
		t := assignedTask{role: r, taskID: taskID{subtopology, partition}, assignmentEpoch: epoch}
		if i < len(since) {
			t.assignmentEpoch = since[i]
		}
		all = append(all, t)
	}
	return all
}

// streamsMemberStateBase is the offset between memberState and the values in Kafka's streams group
// records, which differ from those of consumer groups.
const streamsMemberStateBase = 1

func (c *streamsGroup) applyCurrentAssignment(m *streamsMember, v *protocol.StreamsGroupCurrentMemberAssignmentValue) {
	for _, had := range []taskSet{m.assigned, m.revoking} {
		for _, t := range had {
			c.owners[t.taskID] = slices.DeleteFunc(c.owners[t.taskID], func(h taskOwner) bool { return h.member == m.id && h.role == t.role })
			if len(c.owners[t.taskID]) == 0 {
				delete(c.owners, t.taskID)
			}
		}
	}
	m.epoch, m.previousEpoch, m.state, m.assigned, m.revoking, m.hasAssignmentRecord = 0, 0, memberStable, nil, nil, v != nil
	if v == nil {
		return
	}
	read := func(sets [numRoles][]protocol.StreamsGroupCurrentMemberAssignmentTaskIds) taskSet {
		var all []assignedTask
		for r, rows := range sets {
			for i := range rows {
				all = appendTasks(all, taskRole(r), rows[i].SubtopologyId, rows[i].Partitions, rows[i].AssignmentEpochs, v.MemberEpoch)
			}
		}
		return newSortedSet(all)
	}
	m.epoch, m.previousEpoch, m.state = v.MemberEpoch, v.PreviousMemberEpoch, memberState(v.State-streamsMemberStateBase)
	m.assigned = read([numRoles][]protocol.StreamsGroupCurrentMemberAssignmentTaskIds{v.ActiveTasks, v.StandbyTasks, v.WarmupTasks})
	m.revoking = read([numRoles][]protocol.StreamsGroupCurrentMemberAssignmentTaskIds{
		v.ActiveTasksPendingRevocation, v.StandbyTasksPendingRevocation, v.WarmupTasksPendingRevocation,
	})
	for _, has := range []taskSet{m.assigned, m.revoking} {
		for _, t := range has {
			c.owners[t.taskID] = append(c.owners[t.taskID], taskOwner{m.id, t.role})
		}
	}
}

func tasksToRecord(all taskSet, r taskRole) (rows []protocol.StreamsGroupCurrentMemberAssignmentTaskIds) {
	forEachSubtopology(all, r, func(subtopology string, partitions, since []int32) {
		row := protocol.StreamsGroupCurrentMemberAssignmentTaskIds{SubtopologyId: subtopology, Partitions: partitions}
		if r == roleActive {
			row.AssignmentEpochs = since
		}
		rows = append(rows, row)
	})
	return rows
}

// putCurrentAssignment writes a member's current assignment.
func (c *streamsGroup) putCurrentAssignment(m *streamsMember, epoch, previous int32, state memberState, assigned, revoking taskSet) {
	c.groups.appendAndApply(&protocol.StreamsGroupCurrentMemberAssignmentKey{GroupId: c.group.id, MemberId: m.id}, &protocol.StreamsGroupCurrentMemberAssignmentValue{
		MemberEpoch: epoch, PreviousMemberEpoch: previous, State: int8(state) + streamsMemberStateBase,
		ActiveTasks: tasksToRecord(assigned, roleActive), StandbyTasks: tasksToRecord(assigned, roleStandby), WarmupTasks: tasksToRecord(assigned, roleWarmup),
		ActiveTasksPendingRevocation: tasksToRecord(revoking, roleActive), StandbyTasksPendingRevocation: tasksToRecord(revoking, roleStandby),
		WarmupTasksPendingRevocation: tasksToRecord(revoking, roleWarmup),
	})
}

// PutTarget writes a member's target assignment.
func (c *streamsGroup) PutTarget(id string, target taskSet) {
	rows := func(r taskRole) (rows []protocol.StreamsGroupTargetAssignmentMemberTaskIds) {
		forEachSubtopology(target, r, func(subtopology string, partitions, _ []int32) {
			rows = append(rows, protocol.StreamsGroupTargetAssignmentMemberTaskIds{SubtopologyId: subtopology, Partitions: partitions})
		})
		return rows
	}
	c.groups.appendAndApply(&protocol.StreamsGroupTargetAssignmentMemberKey{GroupId: c.group.id, MemberId: id}, &protocol.StreamsGroupTargetAssignmentMemberValue{
		ActiveTasks: rows(roleActive), StandbyTasks: rows(roleStandby), WarmupTasks: rows(roleWarmup),
	})
}

func (c *streamsGroup) PutAssignmentEpoch(epoch int32) {
	c.groups.appendAndApply(&protocol.StreamsGroupTargetAssignmentMetadataKey{GroupId: c.group.id},
		&protocol.StreamsGroupTargetAssignmentMetadataValue{AssignmentEpoch: epoch, AssignmentTimestamp: int64(c.groups.host.Wall())})
}

// standbyReplicasConfig is the key under which Kafka records the number of standby replicas of the
// last assignment.
const standbyReplicasConfig = "num.standby.replicas"

func standbyReplicasOf(configs []protocol.LastAssignmentConfig) int {
	for _, c := range configs {
		if c.Key == standbyReplicasConfig {
			n, _ := strconv.Atoi(c.Value)
			return n
		}
	}
	return 0
}

// putGroupEpoch writes a new group epoch.
func (c *streamsGroup) putGroupEpoch(epoch int32, hash int64, validated int32, standbys int) {
	c.groups.appendAndApply(&protocol.StreamsGroupMetadataKey{GroupId: c.group.id}, &protocol.StreamsGroupMetadataValue{
		Epoch: epoch, MetadataHash: hash, ValidatedTopologyEpoch: validated,
		LastAssignmentConfigs: []protocol.LastAssignmentConfig{{Key: standbyReplicasConfig, Value: strconv.Itoa(standbys)}},
	})
}

func (c *streamsGroup) putTopology(v *protocol.StreamsGroupTopologyValue) {
	c.groups.appendAndApply(&protocol.StreamsGroupTopologyKey{GroupId: c.group.id}, v)
}

func (c *streamsGroup) putMember(id string, v *protocol.StreamsGroupMemberMetadataValue) {
	c.groups.appendAndApply(&protocol.StreamsGroupMemberMetadataKey{GroupId: c.group.id, MemberId: id}, v)
}

// writeMemberTombstones deletes a member's records.
func (c *streamsGroup) writeMemberTombstones(id string) {
	c.groups.appendAndApply(&protocol.StreamsGroupCurrentMemberAssignmentKey{GroupId: c.group.id, MemberId: id}, nil)
	c.groups.appendAndApply(&protocol.StreamsGroupTargetAssignmentMemberKey{GroupId: c.group.id, MemberId: id}, nil)
	c.groups.appendAndApply(&protocol.StreamsGroupMemberMetadataKey{GroupId: c.group.id, MemberId: id}, nil)
}

// writeTombstones deletes all records of the group except its offsets.
func (c *streamsGroup) writeTombstones() {
	id := c.group.id
	for _, member := range slices.Clone(c.members.Keys()) {
		c.writeMemberTombstones(member)
	}
	if c.topology != nil {
		c.groups.appendAndApply(&protocol.StreamsGroupTopologyKey{GroupId: id}, nil)
	}
	c.groups.appendAndApply(&protocol.StreamsGroupTargetAssignmentMetadataKey{GroupId: id}, nil)
	c.groups.appendAndApply(&protocol.StreamsGroupMetadataKey{GroupId: id}, nil)
}
