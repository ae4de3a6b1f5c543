package group

import (
	"slices"

	"barnabas/core/protocol"
)

// validateOffsetCommit returns the member that an OffsetCommit identifies. Errors:
// UNKNOWN_MEMBER_ID; UNSUPPORTED_VERSION; for an epoch that the member has not reached,
// STALE_MEMBER_EPOCH, or ILLEGAL_GENERATION for a classic member.
func (c *consumerGroup) validateOffsetCommit(version int16, m *protocol.OffsetCommitRequest) (commitValidator, error) {
	if m.GenerationIdOrMemberEpoch < 0 && c.members.Len() == 0 {
		return nil, nil
	}
	member := c.members.At(m.MemberId)
	if member != nil && member.isClassic() {
		member.held.add(c.groups.host)
	}
	switch {
	case member == nil:
		return nil, protocol.ErrUnknownMemberId
	case !member.isClassic() && version < offsetCommitMemberEpochVersion:
		return nil, protocol.ErrUnsupportedVersion
	case m.GenerationIdOrMemberEpoch > member.epoch:
		return nil, member.staleEpochError()
	}
	return member, nil
}

// staleEpochError returns the error for a request with the wrong member epoch.
func (m *consumerMember) staleEpochError() protocol.Error {
	if m.isClassic() {
		return protocol.ErrIllegalGeneration
	}
	return protocol.ErrStaleMemberEpoch
}

// validateCommit checks that the member may commit an offset for the partition. An earlier epoch is
// valid if the member has owned the partition since then (KIP-1251), because no other member can
// have committed in between.
func (m *consumerMember) validateCommit(epoch int32, topic protocol.UUID, partition int32) protocol.Error {
	if epoch == m.epoch {
		return protocol.ErrNone
	}
	for _, has := range []partitionSet{m.assigned, m.revoking} {
		if i, found := slices.BinarySearchFunc(has, topicPartition{topic: topic, partition: partition}, topicPartition.compare); found && epoch >= has[i].assignmentEpoch {
			return protocol.ErrNone
		}
	}
	return m.staleEpochError()
}

// validateOffsetFetch checks the member of an OffsetFetch. A request without a member is always
// allowed.
func (c *consumerGroup) validateOffsetFetch(m *protocol.OffsetFetchRequestGroup) protocol.Error {
	if !m.MemberId.Valid && m.MemberEpoch < 0 {
		return protocol.ErrNone
	}
	member := c.members.At(m.MemberId.Value)
	switch {
	case member == nil:
		return protocol.ErrUnknownMemberId
	case member.epoch != m.MemberEpoch:
		return member.staleEpochError()
	}
	return protocol.ErrNone
}
