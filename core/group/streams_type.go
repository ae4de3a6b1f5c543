package group

import (
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// What a streams group is among the kinds of groups.

func (c *streams) names() (kind, protocolType, state string) {
	return typeStreams, typeStreams, c.standing()
}

// standing returns Kafka's name of where the group stands.
func (c *streams) standing() string {
	switch {
	case c.members.Len() == 0:
		return "Empty"
	case !c.isValidated():
		return "NotReady"
	case c.epoch > c.targetEpoch:
		return "Assigning"
	}
	for _, m := range c.members.All {
		if !c.isReconciled(m) {
			return "Reconciling"
		}
	}
	return "Stable"
}

// isValidated reports whether all topics of the topology were in order at the last heartbeat.
func (c *streams) isValidated() bool { return c.topology != nil && c.validated == c.topology.Epoch }

func (c *streams) size() int { return c.members.Len() }

func (c *streams) isIdle() bool { return c.members.Len() == 0 }

func (c *streams) mayGiveWay() bool { return true }

func (c *streams) epochNow() int32 { return c.epoch }

// isGone says whether the log keeps nothing of the group any more.
func (c *streams) isGone() bool {
	return !c.written && !c.targetWritten && c.topology == nil && c.members.Len() == 0
}

// unreadSince: while the application runs, all that its topology reads counts as read.
func (c *streams) unreadSince(topic string, committed int64) (since int64, unread bool) {
	return committed, !c.reads(topic)
}

func (c *streams) committer(version int16, m *protocol.OffsetCommitRequest) (committer, error) {
	if m.GenerationIdOrMemberEpoch < 0 && c.members.Len() == 0 {
		return nil, nil
	}
	if version < memberEpochSince && c.members.At(m.MemberId) != nil {
		return nil, protocol.ErrUnsupportedVersion
	}
	return c.speaksFor(m.MemberId, m.GenerationIdOrMemberEpoch)
}

func (c *streams) mayCommitWithin(m *protocol.TxnOffsetCommitRequest) (committer, error) {
	return c.speaksFor(m.MemberId, m.GenerationId)
}

// speaksFor returns the member, for what it commits in an epoch that it has come to.
func (c *streams) speaksFor(id string, epoch int32) (committer, error) {
	m := c.members.At(id)
	switch {
	case m == nil:
		return nil, protocol.ErrUnknownMemberId
	case epoch > m.epoch:
		return nil, protocol.ErrStaleMemberEpoch
	}
	return &streamsCommitter{c, m}, nil
}

// streamsCommitter is a member that commits offsets.
type streamsCommitter struct {
	group  *streams
	member *streamsMember
}

// mayCommit: in an earlier epoch a member may commit what it has worked on ever since. Nobody else can have committed meanwhile.
func (s *streamsCommitter) mayCommit(epoch int32, topic protocol.UUID, partition int32) protocol.Error {
	if mutant.On(mutant.FormerOwnerCommits) {
		return protocol.ErrNone
	}
	if epoch == s.member.epoch {
		return protocol.ErrNone
	}
	for _, has := range []taskSet{s.member.assigned, s.member.revoking} {
		for _, t := range has {
			if t.role == roleActive && t.partition == partition && epoch >= t.since && s.group.arrange().reads(t.subtopology, topic) {
				return protocol.ErrNone
			}
		}
	}
	return protocol.ErrStaleMemberEpoch
}

func (c *streams) mayFetch(m *protocol.OffsetFetchRequestGroup) protocol.Error {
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

func (c *streams) mayDeleteOffsets() protocol.Error { return protocol.ErrNone }
