package group

import "barnabas/core/protocol"

// What a share group is among the kinds of groups. It commits no offsets.

func (c *share) names() (kind, protocolType, state string) {
	state = "Stable"
	if c.members.Len() == 0 {
		state = "Empty"
	}
	return typeShare, typeShare, state
}

func (c *share) size() int { return c.members.Len() }

// isIdle: where a group has begun to read stays until somebody deletes it.
func (c *share) isIdle() bool { return c.members.Len() == 0 && c.states.isEmpty() && c.altering == 0 }

func (c *share) mayGiveWay() bool { return c.isIdle() }

func (c *share) epochNow() int32 { return c.epoch }

func (c *share) reads(topic string) bool { return c.named.At(topic) > 0 }

func (c *share) unreadSince(_ string, committed int64) (since int64, unread bool) {
	return committed, true
}

func (c *share) committer(int16, *protocol.OffsetCommitRequest) (committer, error) {
	return nil, protocol.ErrGroupIdNotFound
}

func (c *share) mayCommitWithin(*protocol.TxnOffsetCommitRequest) (committer, error) {
	return nil, protocol.ErrGroupIdNotFound
}

func (c *share) mayFetch(*protocol.OffsetFetchRequestGroup) protocol.Error { return protocol.ErrNone }

func (c *share) mayDeleteOffsets() protocol.Error { return protocol.ErrGroupIdNotFound }

// isGone says whether the log keeps nothing of the group any more.
func (c *share) isGone() bool {
	return !c.written && !c.targetWritten && !c.statesWritten && c.members.Len() == 0
}
