package group

import (
	"slices"

	"barnabas/core/protocol"
)

// validateOffsetCommit returns the member that an OffsetCommit speaks for. Errors: UNKNOWN_MEMBER_ID, UNSUPPORTED_VERSION, and where the epoch is
// none that the member has come to, STALE_MEMBER_EPOCH or, in the classic protocol, ILLEGAL_GENERATION.
func (c *consumerGroup) validateOffsetCommit(version int16, m *protocol.OffsetCommitRequest) (commitValidator, error) {
	if m.GenerationIdOrMemberEpoch < 0 && c.members.Len() == 0 {
		return nil, nil
	}
	member := c.members.At(m.MemberId)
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

// staleEpochError returns the error of a request that speaks for another epoch of the member.
func (m *consumerMember) staleEpochError() protocol.Error {
	if m.isClassic() {
		return protocol.ErrIllegalGeneration
	}
	return protocol.ErrStaleMemberEpoch
}

// validateCommit says whether the member may commit an offset of the partition. In an earlier epoch it may too, if it has had the partition
// ever since (KIP-1251): nobody else can have committed meanwhile.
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

// validateOffsetFetch says whether an OffsetFetch may be answered. Who names no member may always ask.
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
