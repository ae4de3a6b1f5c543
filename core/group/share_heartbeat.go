package group

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
)

// CheckShareHeartbeat validates a request without looking at the group's state.
func (s *Groups) CheckShareHeartbeat(m *protocol.ShareGroupHeartbeatRequest) error {
	invalid := func(text string) error { return fmt.Errorf("%w: %s", protocol.ErrInvalidRequest, text) }
	switch {
	case m.GroupId == "":
		return invalid("the group ID must not be empty")
	case m.MemberId == "":
		return invalid("the member ID must not be empty")
	case m.RackId.Valid && m.RackId.Value == "":
		return invalid("the rack ID must not be empty")
	case m.MemberEpoch < leaveEpoch:
		return invalid(fmt.Sprintf("invalid member epoch %d", m.MemberEpoch))
	case m.MemberEpoch == 0 && len(m.SubscribedTopicNames) == 0:
		return invalid("subscribed topic names must be set when joining")
	}
	return s.checkSubscriptionSize(m.SubscribedTopicNames)
}

// TryFastShareHeartbeat handles the common heartbeat that changes nothing and needs no update. It
// appends nothing, so the response need not wait for a commit. If it returns false, the caller must
// run ShareHeartbeat.
func (s *Groups) TryFastShareHeartbeat(m *protocol.ShareGroupHeartbeatRequest, reply func(*protocol.ShareGroupHeartbeatResponse, error)) bool {
	c, is := groupAs[*shareGroup](s.groups.At(m.GroupId))
	if !is || m.MemberEpoch <= 0 || m.SubscribedTopicNames != nil || m.RackId.Valid {
		return false
	}
	member := c.members.At(m.MemberId)
	if member == nil || member.metadata == nil || member.epoch != m.MemberEpoch || member.epoch != c.assignmentEpoch ||
		c.epoch != c.assignmentEpoch || c.topicsVersion != s.options.Topics.Version() {
		return false
	}
	c.resetSessionTimer(member)
	reply(c.heartbeatResponse(member), nil)
	return true
}

// ShareHeartbeat handles ShareGroupHeartbeat, with which a member joins, stays or leaves. The
// response carries the member epoch, and the assignment if it has changed.
func (s *Groups) ShareHeartbeat(from Client, m *protocol.ShareGroupHeartbeatRequest, reply func(*protocol.ShareGroupHeartbeatResponse, error)) {
	response, err := s.shareHeartbeat(from, m)
	if err != nil {
		response = &protocol.ShareGroupHeartbeatResponse{}
		response.ErrorCode, response.ErrorMessage = errorCodeAndMessage(err)
	}
	respondOnCommit(s, reply, response)
}

func (s *Groups) shareHeartbeat(from Client, m *protocol.ShareGroupHeartbeatRequest) (*protocol.ShareGroupHeartbeatResponse, error) {
	c, member, err := s.resolveShareMember(from, m)
	if err == nil && member == nil {
		err = s.admit(m.GroupId)
	}
	if err != nil {
		return nil, err
	}
	if m.MemberEpoch == leaveEpoch {
		c.removeMember(member)
		return &protocol.ShareGroupHeartbeatResponse{MemberId: protocol.String(m.MemberId), MemberEpoch: leaveEpoch}, nil
	}
	if c == nil {
		c = s.createShareGroup(m.GroupId)
	}
	// A member with its previous epoch has missed the response that carried its current assignment.
	hasMissedResponse := member != nil && m.MemberEpoch != member.epoch
	var had partitionSet
	if member != nil {
		had = member.assigned
	}
	c.UpdateGroupEpoch(c.updateMember(from, m))
	member = c.members.At(m.MemberId)
	if wanted := c.effectiveTarget(member); member.epoch != c.assignmentEpoch || !member.hasAssignmentRecord || !wanted.equal(member.assigned) {
		c.putCurrentAssignment(member, c.assignmentEpoch, wanted)
	}
	c.resetSessionTimer(member)
	response := c.heartbeatResponse(member)
	if m.SubscribedTopicNames != nil || hasMissedResponse || !had.equal(member.assigned) {
		response.Assignment = &protocol.ShareGroupHeartbeatAssignment{}
		forEachTopic(member.assigned, func(topic protocol.UUID, partitions partitionSet) {
			response.Assignment.TopicPartitions = append(response.Assignment.TopicPartitions, protocol.ShareGroupHeartbeatTopicPartitions{TopicId: topic, Partitions: partitionIndexes(partitions)})
		})
	}
	return response, nil
}

func (c *shareGroup) heartbeatResponse(m *shareMember) *protocol.ShareGroupHeartbeatResponse {
	return &protocol.ShareGroupHeartbeatResponse{
		MemberId: protocol.String(m.id), MemberEpoch: m.epoch, HeartbeatIntervalMs: milliseconds(c.Timeouts().Heartbeat),
	}
}

// effectiveTarget returns the member's target assignment without the topics that it has since
// unsubscribed from.
func (c *shareGroup) effectiveTarget(m *shareMember) partitionSet {
	if c.assignmentEpoch == c.epoch || len(m.target) == 0 {
		return m.target
	}
	var all partitionSet
	for _, name := range m.metadata.SubscribedTopicNames {
		all = append(all, filterByTopic(m.target, c.groups.options.Topics.ID(name))...)
	}
	return newSortedSet(all)
}

// resolveShareMember returns the group and the member that the request identifies. Either may be
// nil for a join. It changes nothing if it returns an error.
func (s *Groups) resolveShareMember(from Client, m *protocol.ShareGroupHeartbeatRequest) (*shareGroup, *shareMember, error) {
	g := s.groups.At(m.GroupId)
	c, is := groupAs[*shareGroup](g)
	isJoin := m.MemberEpoch == 0
	if !is {
		if !isJoin {
			// Kafka returns GROUP_ID_NOT_FOUND, which clients treat as fatal. This error makes them
			// rejoin.
			return nil, nil, fmt.Errorf("%w: share group %s does not exist", protocol.ErrUnknownMemberId, m.GroupId)
		}
		if s.shareJoinBytes(from, m) > s.maxGroupBytes() {
			return nil, nil, errGroupTooLarge
		}
		return nil, nil, g.checkConversionToShare()
	}
	member := c.members.At(m.MemberId)
	switch {
	case isJoin && member == nil && c.members.Len() >= c.config().MaxSize:
		return nil, nil, fmt.Errorf("%w: the group has %d members", protocol.ErrGroupMaxSizeReached, c.members.Len())
	case isJoin && member == nil && c.estimatedBytes+s.shareJoinBytes(from, m) > s.maxGroupBytes():
		return nil, nil, errGroupTooLarge
	case isJoin:
	case member == nil:
		return nil, nil, fmt.Errorf("%w: member %s is not in the group", protocol.ErrUnknownMemberId, m.MemberId)
	case m.MemberEpoch == leaveEpoch:
	case member.metadata == nil:
		return nil, nil, errMemberRecordsLost
	case m.MemberEpoch != member.epoch && (m.MemberEpoch != member.previousEpoch || m.MemberEpoch > member.epoch):
		// The previous epoch is accepted too, because the response with the current one may have
		// been lost.
		return nil, nil, fmt.Errorf("%w: the member epoch is %d, not %d; the member must rejoin", protocol.ErrFencedMemberEpoch, member.epoch, m.MemberEpoch)
	}
	return c, member, nil
}

// checkConversionToShare returns an error unless the group can become a share group. A group with
// committed offsets cannot, because users would expect it to resume from them.
func (g *group) checkConversionToShare() error {
	if err := g.checkTypeChange(typeShare); err != nil || g == nil {
		return err
	}
	if g.offsets.Len() > 0 || g.classic.members.Len() > 0 {
		oldType, _, _ := g.typed().listing()
		return fmt.Errorf("%w: %s is a %s group, not a share group; use another group ID, or delete the group", protocol.ErrGroupIdNotFound, g.id, oldType)
	}
	return nil
}

// updateMember updates the member from the request, and reports whether it is new or its
// subscription changed.
func (c *shareGroup) updateMember(from Client, r *protocol.ShareGroupHeartbeatRequest) (changed bool) {
	v, m := protocol.ShareGroupMemberMetadataValue{}, c.members.At(r.MemberId)
	if m != nil && m.metadata != nil {
		v = *m.metadata
	}
	before := encodeVersioned(&v, 0)
	v.ClientId, v.ClientHost = from.ID, from.Host
	if r.RackId.Valid {
		v.RackId = r.RackId
	}
	topics := v.SubscribedTopicNames
	if r.SubscribedTopicNames != nil {
		v.SubscribedTopicNames = sortedUnique(r.SubscribedTopicNames)
	}
	if m != nil && m.metadata != nil && string(before) == string(encodeVersioned(&v, 0)) {
		return false
	}
	c.putMember(r.MemberId, &v)
	return m == nil || !slices.Equal(topics, v.SubscribedTopicNames)
}

// ShareHeartbeatBytes bounds what a heartbeat adds to its decision: the member and the partitions
// of its topics.
func (s *Groups) ShareHeartbeatBytes(from Client, m *protocol.ShareGroupHeartbeatRequest) int {
	if c, is := groupAs[*shareGroup](s.groups.At(m.GroupId)); is && c.topicsVersion != s.options.Topics.Version() {
		c.estimateBytes() // the topics may have gained partitions
	}
	return min(s.shareJoinBytes(from, m), s.maxGroupBytes())
}

func (s *Groups) shareJoinBytes(from Client, m *protocol.ShareGroupHeartbeatRequest) int {
	return memberKeysBytes(m.GroupId, m.MemberId) + len(from.ID) + len(from.Host) + len(m.RackId.Value) +
		4*s.topicsBytes(m.SubscribedTopicNames)
}
