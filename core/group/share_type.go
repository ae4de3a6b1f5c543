package group

import "barnabas/core/protocol"

// This file implements serverSideGroup for share groups, which commit no offsets.

func (c *shareGroup) listing() (kind, protocolType, state string) {
	state = "Stable"
	if c.members.Len() == 0 {
		state = "Empty"
	}
	return typeShare, typeShare, state
}

func (c *shareGroup) numMembers() int { return c.members.Len() }

// isDeletable implements typedGroup. A group with share state remains until it is deleted
// explicitly.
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

// hasNoRecords reports whether the log has no live record of the group.
func (c *shareGroup) hasNoRecords() bool {
	return !c.hasMetadataRecord && !c.hasTargetRecord && !c.hasStateMetadataRecord && c.members.Len() == 0
}
