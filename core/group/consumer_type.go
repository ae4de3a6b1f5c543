package group

import "barnabas/core/protocol"

// What a group of the protocol of KIP-848 is among the kinds of groups.

func (c *consumer) names() (kind, protocolType, state string) {
	return typeConsumer, consumerType, c.state()
}

func (c *consumer) size() int { return c.members.Len() }

func (c *consumer) isIdle() bool { return c.members.Len() == 0 }

func (c *consumer) epochNow() int32 { return c.epoch }

func (c *consumer) mayGiveWay() bool { return true }

// unreadSince: whether members read the topic counts alone.
func (c *consumer) unreadSince(topic string, committed int64) (since int64, unread bool) {
	return committed, !c.reads(topic)
}

func (c *consumer) mayCommitWithin(m *protocol.TxnOffsetCommitRequest) (committer, error) {
	member := c.members.At(m.MemberId)
	switch {
	case member == nil:
		return nil, protocol.ErrUnknownMemberId
	case m.GenerationId > member.epoch:
		return nil, member.isStale()
	}
	return member, nil
}

func (c *consumer) mayDeleteOffsets() protocol.Error { return protocol.ErrNone }
