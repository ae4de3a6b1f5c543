package group

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
)

// CheckShareHeartbeat says whether a request makes sense in itself.
func (s *Groups) CheckShareHeartbeat(m *protocol.ShareGroupHeartbeatRequest) error {
	bad := func(text string) error { return fmt.Errorf("%w: %s", protocol.ErrInvalidRequest, text) }
	switch {
	case m.GroupId == "":
		return bad("it names no group")
	case m.MemberId == "":
		return bad("it has no member id")
	case m.RackId.Valid && m.RackId.Value == "":
		return bad("its rack id is empty")
	case m.MemberEpoch < epochLeft:
		return bad(fmt.Sprintf("there is no member epoch %d", m.MemberEpoch))
	case m.MemberEpoch == 0 && len(m.SubscribedTopicNames) == 0:
		return bad("a member that joins says what it reads")
	}
	return s.checkSubscription(m.SubscribedTopicNames)
}

// KeepShareAlive answers a heartbeat that neither brings nor gets anything new, which most are. It appends nothing, so the answer need not
// wait. False: the request has to be decided on.
func (s *Groups) KeepShareAlive(m *protocol.ShareGroupHeartbeatRequest, reply func(*protocol.ShareGroupHeartbeatResponse, error)) bool {
	c, is := kindOf[*share](s.groups.At(m.GroupId))
	if !is || m.MemberEpoch <= 0 || m.SubscribedTopicNames != nil || m.RackId.Valid {
		return false
	}
	member := c.members.At(m.MemberId)
	if member == nil || member.epoch != m.MemberEpoch || member.epoch != c.targetEpoch || c.epoch != c.targetEpoch || c.seen != s.options.Topics.Version() {
		return false
	}
	c.watch(member)
	reply(c.heartbeatAnswer(member), nil)
	return true
}

// ShareHeartbeat has a member join, go on or leave. It tells the client of its member epoch, and of its partitions when they change.
func (s *Groups) ShareHeartbeat(from Client, m *protocol.ShareGroupHeartbeatRequest, reply func(*protocol.ShareGroupHeartbeatResponse, error)) {
	answer, err := s.shareHeartbeat(from, m)
	if err != nil {
		answer = &protocol.ShareGroupHeartbeatResponse{}
		answer.ErrorCode, answer.ErrorMessage = refusal(err)
	}
	later(s, reply, answer)
}

func (s *Groups) shareHeartbeat(from Client, m *protocol.ShareGroupHeartbeatRequest) (*protocol.ShareGroupHeartbeatResponse, error) {
	c, member, err := s.shareSpeaker(from, m)
	if err != nil {
		return nil, err
	}
	if m.MemberEpoch == epochLeft {
		c.remove(member)
		return &protocol.ShareGroupHeartbeatResponse{MemberId: protocol.String(m.MemberId), MemberEpoch: epochLeft}, nil
	}
	if c == nil {
		c = s.createShare(m.GroupId)
	}
	var had places
	if member != nil {
		had = member.assigned
	}
	c.update(c.describe(from, m))
	member = c.members.At(m.MemberId)
	if wanted := c.wanted(member); member.epoch != c.targetEpoch || !member.progressWritten || !wanted.isSame(member.assigned) {
		c.putProgress(member, c.targetEpoch, wanted)
	}
	c.watch(member)
	answer := c.heartbeatAnswer(member)
	if m.SubscribedTopicNames != nil || !had.isSame(member.assigned) {
		answer.Assignment = &protocol.ShareGroupHeartbeatAssignment{}
		forEachTopic(member.assigned, func(topic protocol.UUID, partitions places) {
			answer.Assignment.TopicPartitions = append(answer.Assignment.TopicPartitions, protocol.ShareGroupHeartbeatTopicPartitions{TopicId: topic, Partitions: partitionIndexes(partitions)})
		})
	}
	return answer, nil
}

func (c *share) heartbeatAnswer(m *shareMember) *protocol.ShareGroupHeartbeatResponse {
	return &protocol.ShareGroupHeartbeatResponse{
		MemberId: protocol.String(m.id), MemberEpoch: m.epoch, HeartbeatIntervalMs: milliseconds(c.times().Heartbeat),
	}
}

// wanted returns what the target gives the member, without topics that the member has stopped reading since.
func (c *share) wanted(m *shareMember) places {
	if c.targetEpoch == c.epoch || len(m.target) == 0 {
		return m.target
	}
	var all places
	for _, name := range m.metadata.SubscribedTopicNames {
		all = append(all, filterByTopic(m.target, c.groups.options.Topics.ID(name))...)
	}
	return newSortedSet(all)
}

// shareSpeaker finds the group, and the member that the request speaks for. Both may be missing when a member joins. Nothing has changed when
// it returns an error.
func (s *Groups) shareSpeaker(from Client, m *protocol.ShareGroupHeartbeatRequest) (*share, *shareMember, error) {
	g := s.groups.At(m.GroupId)
	c, is := kindOf[*share](g)
	joins := m.MemberEpoch == 0
	if !is {
		if !joins {
			// Kafka says that there is no such group, for which clients give up. This way they join again.
			return nil, nil, fmt.Errorf("%w: there is no share group %s", protocol.ErrUnknownMemberId, m.GroupId)
		}
		if s.shareJoinerBytes(from, m) > s.groupBytesMax() {
			return nil, nil, errGroupTooLarge
		}
		return nil, nil, g.mayBecomeShare()
	}
	member := c.members.At(m.MemberId)
	switch {
	case joins && member == nil && c.members.Len() >= c.settings().SizeMax:
		return nil, nil, fmt.Errorf("%w: it has %d members", protocol.ErrGroupMaxSizeReached, c.members.Len())
	case joins && member == nil && c.bytes+s.shareJoinerBytes(from, m) > s.groupBytesMax():
		return nil, nil, errGroupTooLarge
	case joins:
	case member == nil:
		return nil, nil, fmt.Errorf("%w: member %s is not in the group", protocol.ErrUnknownMemberId, m.MemberId)
	case m.MemberEpoch == epochLeft:
	case m.MemberEpoch != member.epoch && (m.MemberEpoch != member.previous || m.MemberEpoch > member.epoch):
		// It may be one epoch behind: the answer that told it of the present one got lost.
		return nil, nil, fmt.Errorf("%w: the member is in epoch %d, not in %d; it has to join again", protocol.ErrFencedMemberEpoch, member.epoch, m.MemberEpoch)
	}
	return c, member, nil
}

// mayBecomeShare says whether the group can become a share group. One that has read by offsets can't: it would seem to go on from there.
func (g *group) mayBecomeShare() error {
	if err := g.mayBecome(typeShare); err != nil || g == nil {
		return err
	}
	if g.offsets.Len() > 0 || g.classic.members.Len() > 0 {
		is, _, _ := g.kind().names()
		return fmt.Errorf("%w: %s is a %s group, and no share group: take another name, or delete it", protocol.ErrGroupIdNotFound, g.id, is)
	}
	return nil
}

// describe takes over what the request says of the member, and says whether it joins or reads something else from now on.
func (c *share) describe(from Client, r *protocol.ShareGroupHeartbeatRequest) (changed bool) {
	v, m := protocol.ShareGroupMemberMetadataValue{}, c.members.At(r.MemberId)
	if m != nil && m.metadata != nil {
		v = *m.metadata
	}
	before := versioned(&v, 0)
	v.ClientId, v.ClientHost = from.ID, from.Host
	if r.RackId.Valid {
		v.RackId = r.RackId
	}
	topics := v.SubscribedTopicNames
	if r.SubscribedTopicNames != nil {
		v.SubscribedTopicNames = sorted(r.SubscribedTopicNames)
	}
	if m != nil && m.metadata != nil && string(before) == string(versioned(&v, 0)) {
		return false
	}
	c.putMember(r.MemberId, &v)
	return m == nil || !slices.Equal(topics, v.SubscribedTopicNames)
}

// ShareHeartbeatBytes bounds what a heartbeat brings along: the member, and the partitions of what it reads.
func (s *Groups) ShareHeartbeatBytes(from Client, m *protocol.ShareGroupHeartbeatRequest) int {
	if c, is := kindOf[*share](s.groups.At(m.GroupId)); is && c.seen != s.options.Topics.Version() {
		c.weigh() // topics may have more partitions by now
	}
	return min(s.shareJoinerBytes(from, m), s.groupBytesMax())
}

func (s *Groups) shareJoinerBytes(from Client, m *protocol.ShareGroupHeartbeatRequest) int {
	return memberKeysBytes(m.GroupId, m.MemberId) + len(from.ID) + len(from.Host) + len(m.RackId.Value) +
		4*s.topicsBytes(m.SubscribedTopicNames)
}
