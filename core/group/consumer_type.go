package group

import "barnabas/core/protocol"

// This file implements serverSideGroup for consumer groups.

func (c *consumerGroup) listing() (kind, protocolType, state string) {
	return typeConsumer, consumerProtocolType, c.state()
}

func (c *consumerGroup) numMembers() int { return c.members.Len() }

func (c *consumerGroup) isDeletable() bool { return c.members.Len() == 0 }

func (c *consumerGroup) groupEpoch() int32 { return c.epoch }

func (c *consumerGroup) canChangeType() bool { return true }

// retentionStart implements typedGroup. Only offsets of unsubscribed topics expire.
func (c *consumerGroup) retentionStart(topic string, committed int64) (since int64, canExpire bool) {
	return committed, !c.isSubscribedTo(topic)
}

func (c *consumerGroup) validateTxnOffsetCommit(m *protocol.TxnOffsetCommitRequest) (commitValidator, error) {
	member := c.members.At(m.MemberId)
	switch {
	case member == nil:
		return nil, protocol.ErrUnknownMemberId
	case m.GenerationId > member.epoch:
		return nil, member.staleEpochError()
	}
	return member, nil
}

func (c *consumerGroup) validateOffsetDelete() protocol.Error { return protocol.ErrNone }
