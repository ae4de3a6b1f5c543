package group

import (
	"slices"

	"barnabas/core/protocol"
)

// List adds the groups that the request asks for.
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

// matchesFilter says whether a filter lets the name through. Its case does not count, and an empty filter lets everything through.
func matchesFilter(filter []string, name string) bool {
	return len(filter) == 0 || slices.ContainsFunc(filter, func(f string) bool { return equalFold(f, name) })
}

// equalFold compares names of ASCII letters without regard to case.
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

// stateDead is what Kafka calls the state of a group that does not exist.
const stateDead = "Dead"

// Describe returns a group of the classic protocol with its members. One of another kind is not found, as in Kafka: clients ask for
// it with a request of its own.
func (s *Groups) Describe(id string, version int16, reply func(*protocol.DescribeGroupsDescribedGroup, error)) {
	row := &protocol.DescribeGroupsDescribedGroup{}
	row.Default()
	row.GroupId, row.GroupState = id, stateDead
	defer respondOnCommit(s, reply, row)
	g := s.groups.At(id)
	if g == nil || g.serverSide != nil {
		if version >= describeGroupNotFoundVersion {
			row.ErrorCode, row.ErrorMessage = protocol.ErrGroupIdNotFound, protocol.String("there is no group "+id+" of the classic protocol")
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

// describeGroupNotFoundVersion is the version of DescribeGroups from which on a group that does not exist is an error. Before, it was a dead one.
const describeGroupNotFoundVersion = 6

// Delete removes a group without members, and its offsets, including those in open transactions.
// What others keep of a share group goes first.
func (s *Groups) Delete(id string, reply func(*protocol.DeletableGroupResult, error)) {
	row := &protocol.DeletableGroupResult{GroupId: id}
	if c, err := s.findEmptyShareGroup(id); err == nil && !c.stateMetadata.isEmpty() {
		c.deleteAllStates(func(err error) {
			switch {
			case err != nil:
				reply(nil, err)
			case c.isCurrent() && c.numMembers() == 0 && !c.stateMetadata.isEmpty():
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
		for _, partition := range append([]int32(nil), g.offsets.At(topic).partitions.Keys()...) {
			s.deleteOffset(g, topic, partition)
		}
	}
	s.deleteGroup(g)
}

// deleteGroup writes down that a group without members and offsets is gone. Its alarms end: they would act on the next group of that name.
func (s *Groups) deleteGroup(g *group) {
	g.classic.stopTimers()
	g.classic.writeTombstones()
	if g.serverSide != nil {
		g.serverSide.writeTombstones()
	}
	s.groups.Delete(g.id)
}

// OffsetsBytes bounds what it takes to write down that all offsets of a group are gone.
func (s *Groups) OffsetsBytes(id string) (n int) {
	for _, key := range s.pendingOffsets(id) {
		n += memberOverheadBytes + len(id) + len(key.Topic)
	}
	g := s.groups.At(id)
	if g == nil {
		return n
	}
	for topic, t := range g.offsets.All {
		n += t.partitions.Len() * (memberOverheadBytes + len(id) + len(topic))
	}
	return n
}

// Offsets walks all committed offsets, by group, topic and partition.
func (s *Groups) Offsets(yield func(group, topic string, partition int32, offset int64) bool) {
	for id, g := range s.groups.All {
		for topic, t := range g.offsets.All {
			for partition, c := range t.partitions.All {
				if !yield(id, topic, partition, c.offset) {
					return
				}
			}
		}
	}
}
