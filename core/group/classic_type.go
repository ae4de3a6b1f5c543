package group

import (
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// What a classic group is among the kinds of groups.

func (c *classic) names() (kind, protocolType, state string) {
	return typeClassic, c.protocolType.Value, c.state.String()
}

func (c *classic) size() int { return c.members.Len() }

func (c *classic) isIdle() bool {
	return c.members.Len() == 0 && c.state == stateEmpty && c.expected.Len() == 0
}

// reads says whether members may subscribe to the topic.
func (c *classic) reads(topic string) bool {
	if c.members.Len() == 0 {
		return false
	}
	return c.subscribed == nil || c.subscribed[topic]
}

// unreadSince: offsets of a group in a rebalance stay. Those of a group with members go when nobody subscribes to their topic any more.
func (c *classic) unreadSince(topic string, committed int64) (since int64, unread bool) {
	switch {
	case !c.protocolType.Valid: // nobody was ever a member
	case c.state == stateEmpty:
		if c.since > 0 {
			return c.since, true
		}
	case c.state == stateStable && c.subscribed != nil && !c.subscribed[topic]:
	default:
		if mutant.On(mutant.OffsetsExpireInUse) {
			return committed, true
		}
		return 0, false
	}
	return committed, true
}

func (c *classic) committer(_ int16, m *protocol.OffsetCommitRequest) (committer, error) {
	if m.GenerationIdOrMemberEpoch < 0 && c.members.Len() == 0 && c.state == stateEmpty {
		return nil, nil
	}
	member, err := c.check(m.MemberId, m.GroupInstanceId)
	isStale := m.GenerationIdOrMemberEpoch != c.generation
	if mutant.On(mutant.OldGenerationCommits) {
		isStale = false
	}
	switch {
	case err != nil:
		return nil, err
	case isStale:
		return nil, protocol.ErrIllegalGeneration
	case c.state == stateCompleting:
		return nil, protocol.ErrRebalanceInProgress
	}
	c.watch(member, member.sessionTimeout)
	return nil, nil
}

func (c *classic) mayCommitWithin(m *protocol.TxnOffsetCommitRequest) (committer, error) {
	if _, err := c.check(m.MemberId, m.GroupInstanceId); err != nil {
		return nil, err
	}
	if m.GenerationId != c.generation {
		return nil, protocol.ErrIllegalGeneration
	}
	return nil, nil
}

func (c *classic) mayFetch(*protocol.OffsetFetchRequestGroup) protocol.Error { return protocol.ErrNone }

func (c *classic) mayDeleteOffsets() protocol.Error {
	if c.members.Len() > 0 && c.protocolType.Value != consumerType {
		return protocol.ErrNonEmptyGroup
	}
	return protocol.ErrNone
}

func (c *classic) drop() {
	if c.protocolType.Valid {
		c.groups.append(&protocol.GroupMetadataKey{Group: c.group.id}, nil, 0)
	}
}
