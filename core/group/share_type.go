package group

import "barnabas/core/protocol"

// What a share group is among the kinds of groups. It commits no offsets.

func (c *shareGroup) listing() (kind, protocolType, state string) {
	state = "Stable"
	if c.members.Len() == 0 {
		state = "Empty"
	}
	return typeShare, typeShare, state
}

func (c *shareGroup) numMembers() int { return c.members.Len() }

// isDeletable: where a group has begun to read stays until somebody deletes it.
func (c *shareGroup) isDeletable() bool {
	return c.members.Len() == 0 && c.stateMetadata.isEmpty() && c.pendingAlterations == 0
}

func (c *shareGroup) canChangeType() bool { return c.isDeletable() }

func (c *shareGroup) groupEpoch() int32 { return c.epoch }

func (c *shareGroup) isSubscribedTo(topic string) bool { return c.subscribedTopics.At(topic) > 0 }

func (c *shareGroup) retentionStart(_ string, committed int64) (since int64, canExpire bool) {
	return committed, true
}

func (c *shareGroup) validateOffsetCommit(int16, *protocol.OffsetCommitRequest) (commitValidator, error) {
	return nil, protocol.ErrGroupIdNotFound
}

func (c *shareGroup) validateTxnOffsetCommit(*protocol.TxnOffsetCommitRequest) (commitValidator, error) {
	return nil, protocol.ErrGroupIdNotFound
}

func (c *shareGroup) validateOffsetFetch(*protocol.OffsetFetchRequestGroup) protocol.Error {
	return protocol.ErrNone
}

func (c *shareGroup) validateOffsetDelete() protocol.Error { return protocol.ErrGroupIdNotFound }

// hasNoRecords says whether the log keeps nothing of the group any more.
func (c *shareGroup) hasNoRecords() bool {
	return !c.hasMetadataRecord && !c.hasTargetRecord && !c.hasStateMetadataRecord && c.members.Len() == 0
}
