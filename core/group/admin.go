package group

import (
	"slices"

	"barnabas/core/protocol"
)

// List appends the groups that match the request's filters to rows.
func (s *Groups) List(m *protocol.ListGroupsRequest, rows []protocol.ListedGroup) []protocol.ListedGroup {
	for id, g := range s.groups.All {
		row := protocol.ListedGroup{GroupId: id}
		row.GroupType, row.ProtocolType, row.GroupState = g.typed().listing()
		if matchesFilter(m.StatesFilter, row.GroupState) && matchesFilter(m.TypesFilter, row.GroupType) {
			rows = append(rows, row)
		}
	}
	return rows
}

// matchesFilter reports whether name is in the filter, ignoring case. An empty filter matches
// everything.
func matchesFilter(filter []string, name string) bool {
	return len(filter) == 0 || slices.ContainsFunc(filter, func(f string) bool { return equalFold(f, name) })
}

// equalFold compares ASCII strings, ignoring case.
func equalFold(a, b string) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range len(a) {
		if a[i]|0x20 != b[i]|0x20 {
			return false
		}
	}
	return true
}

// stateDead is Kafka's state name for a group that does not exist.
const stateDead = "Dead"

// Describe handles DescribeGroups for one classic group. As in Kafka, a group of another type is
// reported as not found, because each type has its own describe request.
func (s *Groups) Describe(id string, version int16, reply func(*protocol.DescribeGroupsDescribedGroup, error)) {
	row := &protocol.DescribeGroupsDescribedGroup{}
	row.Default()
	row.GroupId, row.GroupState = id, stateDead
	defer respondOnCommit(s, reply, row)
	g := s.groups.At(id)
	if g == nil || g.serverSide != nil {
		if version >= describeGroupNotFoundVersion {
			row.ErrorCode, row.ErrorMessage = protocol.ErrGroupIdNotFound, protocol.String("classic group "+id+" does not exist")
		}
		return
	}
	c := g.classic
	row.GroupState, row.ProtocolType = c.state.String(), c.protocolType.Value
	if c.state == stateStable {
		row.ProtocolData = c.protocol.Value
	}
	for _, m := range c.members.All {
		member := protocol.DescribedGroupMember{
			MemberId: m.id, GroupInstanceId: m.instanceID, ClientId: m.client.ID, ClientHost: m.client.Host,
			MemberAssignment: m.assignment,
		}
		if c.state == stateStable {
			member.MemberMetadata, _ = m.protocolMetadata(c.protocol.Value)
		}
		row.Members = append(row.Members, member)
	}
}

// describeGroupNotFoundVersion is the first version of DescribeGroups that returns an error for an
// unknown group. Earlier versions report it as Dead.
const describeGroupNotFoundVersion = 6

// Delete deletes an empty group and its offsets, including those in open transactions. For a share
// group it first deletes the state held by the share coordinators.
func (s *Groups) Delete(id string, reply func(*protocol.DeletableGroupResult, error)) {
	row := &protocol.DeletableGroupResult{GroupId: id}
	if c, err := s.findEmptyShareGroup(id); err == nil && !c.stateMetadata.isEmpty() {
		c.deleteAllStates(func(err error) {
			switch {
			case err != nil:
				reply(nil, err)
			case c.IsCurrent() && c.numMembers() == 0 && !c.stateMetadata.isEmpty():
				row.ErrorCode = protocol.ErrCoordinatorNotAvailable
				respondOnCommit(s, reply, row)
			default:
				s.Delete(id, reply)
			}
		})
		return
	}
	defer respondOnCommit(s, reply, row)
	g, pending := s.groups.At(id), s.pendingOffsets(id)
	switch {
	case g == nil && len(pending) == 0:
		row.ErrorCode = protocol.ErrGroupIdNotFound
		return
	case g == nil:
		g = s.getOrCreate(id)
	case g.typed().numMembers() > 0:
		row.ErrorCode = protocol.ErrNonEmptyGroup
		return
	}
	for _, key := range pending {
		s.deleteOffset(g, key.Topic, key.Partition)
	}
	for _, topic := range append([]string(nil), g.offsets.Keys()...) {
		for partition := range g.offsets.At(topic).all {
			s.deleteOffset(g, topic, partition)
		}
	}
	s.deleteGroup(g)
}

// deleteGroup writes the tombstones of a group that has no members and no offsets. It stops the
// group's timers, which would otherwise act on a new group with the same ID.
func (s *Groups) deleteGroup(g *group) {
	g.classic.stopTimers()
	g.classic.writeTombstones()
	if g.serverSide != nil {
		g.serverSide.writeTombstones()
	}
	s.removeGroup(g)
}

// OffsetsBytes returns an upper bound on the size of the tombstones for all offsets of a group.
func (s *Groups) OffsetsBytes(id string) (n int) {
	for _, key := range s.pendingOffsets(id) {
		n += memberOverheadBytes + len(id) + len(key.Topic)
	}
	g := s.groups.At(id)
	if g == nil {
		return n
	}
	for topic, t := range g.offsets.All {
		n += len(t.rows) * (memberOverheadBytes + len(id) + len(topic))
	}
	return n
}
