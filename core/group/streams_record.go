package group

import (
	"slices"
	"strconv"

	"barnabas/core/protocol"
)

func (s *Groups) changeStreams(id string, makes bool, f func(*streams)) {
	change(s, id, makes, newStreams, f)
}

// applyStreams is Groups.applyModern for records of streams groups.
func (s *Groups) applyStreams(key, value protocol.Message) {
	switch k := key.(type) {
	case *protocol.StreamsGroupMetadataKey:
		v, _ := value.(*protocol.StreamsGroupMetadataValue)
		s.changeStreams(k.GroupId, v != nil, func(c *streams) {
			if c.written = v != nil; v != nil {
				c.epoch, c.hash, c.validated, c.standbys = v.Epoch, v.MetadataHash, v.ValidatedTopologyEpoch, standbysIn(v.LastAssignmentConfigs)
			}
		})
	case *protocol.StreamsGroupTopologyKey:
		v, _ := value.(*protocol.StreamsGroupTopologyValue)
		s.changeStreams(k.GroupId, v != nil, func(c *streams) { c.topology, c.layout = v, nil })
	case *protocol.StreamsGroupMemberMetadataKey:
		v, _ := value.(*protocol.StreamsGroupMemberMetadataValue)
		s.changeStreams(k.GroupId, v != nil, func(c *streams) {
			c.ofMember(k.MemberId, v != nil, func(m *streamsMember) { m.metadata = v })
		})
	case *protocol.StreamsGroupTargetAssignmentMetadataKey:
		v, _ := value.(*protocol.StreamsGroupTargetAssignmentMetadataValue)
		s.changeStreams(k.GroupId, v != nil, func(c *streams) {
			if c.targetWritten = v != nil; v != nil {
				c.targetEpoch = v.AssignmentEpoch
			}
		})
	case *protocol.StreamsGroupTargetAssignmentMemberKey:
		v, _ := value.(*protocol.StreamsGroupTargetAssignmentMemberValue)
		s.changeStreams(k.GroupId, v != nil, func(c *streams) {
			c.ofMember(k.MemberId, v != nil, func(m *streamsMember) { m.applyTarget(v) })
		})
	case *protocol.StreamsGroupCurrentMemberAssignmentKey:
		v, _ := value.(*protocol.StreamsGroupCurrentMemberAssignmentValue)
		s.changeStreams(k.GroupId, v != nil, func(c *streams) {
			c.ofMember(k.MemberId, v != nil, func(m *streamsMember) { c.applyProgress(m, v) })
		})
	}
}

// ofMember has f change a member. What makes a part of it makes the member, too. One of which the log keeps nothing is removed.
func (c *streams) ofMember(id string, makes bool, f func(*streamsMember)) {
	if !makes && c.members.At(id) == nil {
		return
	}
	m := c.obtain(id)
	f(m)
	if m.metadata == nil && !m.targetWritten && !m.progressWritten {
		m.session.stop()
		m.rebalance.stop()
		c.members.Delete(id)
	}
}

func (m *streamsMember) applyTarget(v *protocol.StreamsGroupTargetAssignmentMemberValue) {
	m.target, m.targetWritten = nil, v != nil
	if v == nil {
		return
	}
	var all []streamTask
	for r, rows := range [roles][]protocol.StreamsGroupTargetAssignmentMemberTaskIds{v.ActiveTasks, v.StandbyTasks, v.WarmupTasks} {
		for i := range rows {
			all = appendTasks(all, role(r), rows[i].SubtopologyId, rows[i].Partitions, nil, 0)
		}
	}
	m.target = newSortedSet(all)
}

// appendTasks adds tasks. Where the record does not tell since when a member has them, it is since the epoch.
func appendTasks(all []streamTask, r role, subtopology string, partitions, since []int32, epoch int32) []streamTask {
	for i, partition := range partitions {
		t := streamTask{role: r, spot: spot{subtopology, partition}, since: epoch}
		if i < len(since) {
			t.since = since[i]
		}
		all = append(all, t)
	}
	return all
}

// The numbers by which Kafka's records tell where a member of a streams group stands. They are not those of consumer groups.
const streamsStateFirst = 1

func (c *streams) applyProgress(m *streamsMember, v *protocol.StreamsGroupCurrentMemberAssignmentValue) {
	for _, had := range []taskSet{m.assigned, m.revoking} {
		for _, t := range had {
			c.holders[t.spot] = slices.DeleteFunc(c.holders[t.spot], func(h holder) bool { return h.member == m.id && h.role == t.role })
			if len(c.holders[t.spot]) == 0 {
				delete(c.holders, t.spot)
			}
		}
	}
	m.epoch, m.previous, m.state, m.assigned, m.revoking, m.progressWritten = 0, 0, memberStable, nil, nil, v != nil
	if v == nil {
		return
	}
	read := func(sets [roles][]protocol.StreamsGroupCurrentMemberAssignmentTaskIds) taskSet {
		var all []streamTask
		for r, rows := range sets {
			for i := range rows {
				all = appendTasks(all, role(r), rows[i].SubtopologyId, rows[i].Partitions, rows[i].AssignmentEpochs, v.MemberEpoch)
			}
		}
		return newSortedSet(all)
	}
	m.epoch, m.previous, m.state = v.MemberEpoch, v.PreviousMemberEpoch, memberState(v.State-streamsStateFirst)
	m.assigned = read([roles][]protocol.StreamsGroupCurrentMemberAssignmentTaskIds{v.ActiveTasks, v.StandbyTasks, v.WarmupTasks})
	m.revoking = read([roles][]protocol.StreamsGroupCurrentMemberAssignmentTaskIds{
		v.ActiveTasksPendingRevocation, v.StandbyTasksPendingRevocation, v.WarmupTasksPendingRevocation,
	})
	for _, has := range []taskSet{m.assigned, m.revoking} {
		for _, t := range has {
			c.holders[t.spot] = append(c.holders[t.spot], holder{m.id, t.role})
		}
	}
}

func currentTasks(all taskSet, r role) (rows []protocol.StreamsGroupCurrentMemberAssignmentTaskIds) {
	forEachSubtopology(all, r, func(subtopology string, partitions, since []int32) {
		row := protocol.StreamsGroupCurrentMemberAssignmentTaskIds{SubtopologyId: subtopology, Partitions: partitions}
		if r == roleActive {
			row.AssignmentEpochs = since
		}
		rows = append(rows, row)
	})
	return rows
}

// putProgress writes down how far a member has come.
func (c *streams) putProgress(m *streamsMember, epoch, previous int32, state memberState, assigned, revoking taskSet) {
	c.groups.put(&protocol.StreamsGroupCurrentMemberAssignmentKey{GroupId: c.group.id, MemberId: m.id}, &protocol.StreamsGroupCurrentMemberAssignmentValue{
		MemberEpoch: epoch, PreviousMemberEpoch: previous, State: int8(state) + streamsStateFirst,
		ActiveTasks: currentTasks(assigned, roleActive), StandbyTasks: currentTasks(assigned, roleStandby), WarmupTasks: currentTasks(assigned, roleWarmup),
		ActiveTasksPendingRevocation: currentTasks(revoking, roleActive), StandbyTasksPendingRevocation: currentTasks(revoking, roleStandby),
		WarmupTasksPendingRevocation: currentTasks(revoking, roleWarmup),
	})
}

// putTarget writes down which tasks a member is to have.
func (c *streams) putTarget(id string, target taskSet) {
	rows := func(r role) (rows []protocol.StreamsGroupTargetAssignmentMemberTaskIds) {
		forEachSubtopology(target, r, func(subtopology string, partitions, _ []int32) {
			rows = append(rows, protocol.StreamsGroupTargetAssignmentMemberTaskIds{SubtopologyId: subtopology, Partitions: partitions})
		})
		return rows
	}
	c.groups.put(&protocol.StreamsGroupTargetAssignmentMemberKey{GroupId: c.group.id, MemberId: id}, &protocol.StreamsGroupTargetAssignmentMemberValue{
		ActiveTasks: rows(roleActive), StandbyTasks: rows(roleStandby), WarmupTasks: rows(roleWarmup),
	})
}

func (c *streams) putTargetEpoch(epoch int32) {
	c.groups.put(&protocol.StreamsGroupTargetAssignmentMetadataKey{GroupId: c.group.id},
		&protocol.StreamsGroupTargetAssignmentMetadataValue{AssignmentEpoch: epoch, AssignmentTimestamp: int64(c.groups.host.Wall())})
}

// standbysSetting is how Kafka's record calls the number of copies that the last assignment went by.
const standbysSetting = "num.standby.replicas"

func standbysIn(configs []protocol.LastAssignmentConfig) int {
	for _, c := range configs {
		if c.Key == standbysSetting {
			n, _ := strconv.Atoi(c.Value)
			return n
		}
	}
	return 0
}

// putEpoch begins a group epoch.
func (c *streams) putEpoch(epoch int32, hash int64, validated int32, standbys int) {
	c.groups.put(&protocol.StreamsGroupMetadataKey{GroupId: c.group.id}, &protocol.StreamsGroupMetadataValue{
		Epoch: epoch, MetadataHash: hash, ValidatedTopologyEpoch: validated,
		LastAssignmentConfigs: []protocol.LastAssignmentConfig{{Key: standbysSetting, Value: strconv.Itoa(standbys)}},
	})
}

func (c *streams) putTopology(v *protocol.StreamsGroupTopologyValue) {
	c.groups.put(&protocol.StreamsGroupTopologyKey{GroupId: c.group.id}, v)
}

func (c *streams) putMember(id string, v *protocol.StreamsGroupMemberMetadataValue) {
	c.groups.put(&protocol.StreamsGroupMemberMetadataKey{GroupId: c.group.id, MemberId: id}, v)
}

// dropMember writes down that a member is gone.
func (c *streams) dropMember(id string) {
	c.groups.put(&protocol.StreamsGroupCurrentMemberAssignmentKey{GroupId: c.group.id, MemberId: id}, nil)
	c.groups.put(&protocol.StreamsGroupTargetAssignmentMemberKey{GroupId: c.group.id, MemberId: id}, nil)
	c.groups.put(&protocol.StreamsGroupMemberMetadataKey{GroupId: c.group.id, MemberId: id}, nil)
}

// drop writes down that the whole group is gone, but for its offsets.
func (c *streams) drop() {
	id := c.group.id
	for _, member := range slices.Clone(c.members.Keys()) {
		c.dropMember(member)
	}
	if c.topology != nil {
		c.groups.put(&protocol.StreamsGroupTopologyKey{GroupId: id}, nil)
	}
	c.groups.put(&protocol.StreamsGroupTargetAssignmentMetadataKey{GroupId: id}, nil)
	c.groups.put(&protocol.StreamsGroupMetadataKey{GroupId: id}, nil)
}
