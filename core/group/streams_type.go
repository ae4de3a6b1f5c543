package group

import (
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// This file implements serverSideGroup for streams groups.

func (c *streamsGroup) listing() (kind, protocolType, state string) {
	return typeStreams, typeStreams, c.state()
}

// state returns Kafka's name for the group's state.
func (c *streamsGroup) state() string {
	switch {
	case c.members.Len() == 0:
		return "Empty"
	case !c.isValidated():
		return "NotReady"
	case c.epoch > c.assignmentEpoch:
		return "Assigning"
	}
	for _, m := range c.members.All {
		if !c.isReconciled(m) {
			return "Reconciling"
		}
	}
	return "Stable"
}

// isValidated reports whether all topics of the topology were valid at the last heartbeat.
func (c *streamsGroup) isValidated() bool {
	return c.topology != nil && c.validatedTopologyEpoch == c.topology.Epoch
}

func (c *streamsGroup) numMembers() int { return c.members.Len() }

func (c *streamsGroup) isDeletable() bool { return c.members.Len() == 0 }

func (c *streamsGroup) canChangeType() bool { return true }

func (c *streamsGroup) groupEpoch() int32 { return c.epoch }

// hasNoRecords reports whether the log has no live record of the group.
func (c *streamsGroup) hasNoRecords() bool {
	return !c.hasMetadataRecord && !c.hasTargetRecord && c.topology == nil && c.members.Len() == 0
}

// retentionStart implements typedGroup. While the application runs, offsets of its source topics do
// not expire.
func (c *streamsGroup) retentionStart(topic string, committed int64) (since int64, canExpire bool) {
	return committed, !c.isSubscribedTo(topic)
}

func (c *streamsGroup) validateOffsetCommit(version int16, m *protocol.OffsetCommitRequest) (commitValidator, error) {
	if m.GenerationIdOrMemberEpoch < 0 && c.members.Len() == 0 {
		return nil, nil
	}
	if version < offsetCommitMemberEpochVersion && c.members.At(m.MemberId) != nil {
		return nil, protocol.ErrUnsupportedVersion
	}
	return c.commitValidatorFor(m.MemberId, m.GenerationIdOrMemberEpoch)
}

func (c *streamsGroup) validateTxnOffsetCommit(m *protocol.TxnOffsetCommitRequest) (commitValidator, error) {
	return c.commitValidatorFor(m.MemberId, m.GenerationId)
}

// commitValidatorFor returns the validator for a member's commit with an epoch that the member has
// reached.
func (c *streamsGroup) commitValidatorFor(id string, epoch int32) (commitValidator, error) {
	m := c.members.At(id)
	switch {
	case m == nil:
		return nil, protocol.ErrUnknownMemberId
	case epoch > m.epoch:
		return nil, protocol.ErrStaleMemberEpoch
	}
	return &streamsCommitValidator{c, m}, nil
}

// streamsCommitValidator is the commitValidator for a member of a streams group.
type streamsCommitValidator struct {
	group  *streamsGroup
	member *streamsMember
}

// validateCommit accepts an earlier epoch if the member has owned the task since then, because no
// other member can have committed in between.
func (s *streamsCommitValidator) validateCommit(epoch int32, topic protocol.UUID, partition int32) protocol.Error {
	if mutant.On(mutant.FormerOwnerCommits) {
		return protocol.ErrNone
	}
	if epoch == s.member.epoch {
		return protocol.ErrNone
	}
	for _, has := range []taskSet{s.member.assigned, s.member.revoking} {
		for _, t := range has {
			if t.role == roleActive && t.partition == partition && epoch >= t.assignmentEpoch && s.group.configureTopology().hasSourceTopic(t.subtopology, topic) {
				return protocol.ErrNone
			}
		}
	}
	return protocol.ErrStaleMemberEpoch
}

func (c *streamsGroup) validateOffsetFetch(m *protocol.OffsetFetchRequestGroup) protocol.Error {
	if !m.MemberId.Valid && m.MemberEpoch < 0 {
		return protocol.ErrNone
	}
	member := c.members.At(m.MemberId.Value)
	switch {
	case member == nil:
		return protocol.ErrUnknownMemberId
	case member.epoch != m.MemberEpoch:
		return protocol.ErrStaleMemberEpoch
	}
	return protocol.ErrNone
}

func (c *streamsGroup) validateOffsetDelete() protocol.Error { return protocol.ErrNone }
