package group

import (
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// This file implements typedGroup for classic groups.

func (c *classicGroup) listing() (kind, protocolType, state string) {
	return typeClassic, c.protocolType.Value, c.state.String()
}

func (c *classicGroup) numMembers() int { return c.members.Len() }

func (c *classicGroup) isDeletable() bool {
	return c.members.Len() == 0 && c.state == stateEmpty && c.pendingMembers.Len() == 0
}

// isSubscribedTo reports whether any member may be subscribed to the topic.
func (c *classicGroup) isSubscribedTo(topic string) bool {
	if c.members.Len() == 0 {
		return false
	}
	return c.subscribedTopics == nil || c.subscribedTopics[topic]
}

// retentionStart implements typedGroup. Offsets do not expire during a rebalance. In a group with
// members, only offsets of unsubscribed topics expire.
func (c *classicGroup) retentionStart(topic string, committed int64) (since int64, canExpire bool) {
	switch {
	case !c.protocolType.Valid: // the group never had a member
	case c.state == stateEmpty:
		if c.stateTimestamp > 0 {
			return c.stateTimestamp, true
		}
	case c.state == stateStable && c.subscribedTopics != nil && !c.subscribedTopics[topic]:
	default:
		if mutant.On(mutant.OffsetsExpireInRebalance) && c.subscribedTopics != nil && !c.subscribedTopics[topic] {
			return committed, true
		}
		if mutant.On(mutant.OffsetsExpireInUse) {
			return committed, true
		}
		return 0, false
	}
	return committed, true
}

func (c *classicGroup) validateOffsetCommit(_ int16, m *protocol.OffsetCommitRequest) (commitValidator, error) {
	if mutant.On(mutant.EvictedMemberCommits) {
		return nil, nil
	}
	if m.GenerationIdOrMemberEpoch < 0 && c.members.Len() == 0 && c.state == stateEmpty {
		return nil, nil
	}
	member, err := c.validateMember(m.MemberId, m.GroupInstanceId)
	if err != nil {
		return nil, err
	}
	member.held.add(c.groups.host)
	isStale := m.GenerationIdOrMemberEpoch != c.generation
	if mutant.On(mutant.OldGenerationCommits) {
		isStale = false
	}
	switch {
	case isStale:
		return nil, protocol.ErrIllegalGeneration
	case c.state == stateCompletingRebalance:
		return nil, protocol.ErrRebalanceInProgress
	}
	c.resetSessionTimer(member, member.sessionTimeout)
	return nil, nil
}

func (c *classicGroup) validateTxnOffsetCommit(m *protocol.TxnOffsetCommitRequest) (commitValidator, error) {
	if _, err := c.validateMember(m.MemberId, m.GroupInstanceId); err != nil {
		return nil, err
	}
	if m.GenerationId != c.generation {
		return nil, protocol.ErrIllegalGeneration
	}
	return nil, nil
}

func (c *classicGroup) validateOffsetFetch(*protocol.OffsetFetchRequestGroup) protocol.Error {
	return protocol.ErrNone
}

func (c *classicGroup) validateOffsetDelete() protocol.Error {
	if c.members.Len() > 0 && c.protocolType.Value != consumerProtocolType {
		return protocol.ErrNonEmptyGroup
	}
	return protocol.ErrNone
}

func (c *classicGroup) writeTombstones() {
	if c.protocolType.Valid {
		c.groups.appendRecord(&protocol.GroupMetadataKey{Group: c.group.id}, nil, 0)
	}
}
