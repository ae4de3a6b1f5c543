package controller

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// AlterPartition changes the in-sync replicas of partitions, as their leader asks.
func (c *Controller) AlterPartition(m *protocol.AlterPartitionRequest) (records []protocol.Record, answer *protocol.AlterPartitionResponse) {
	answer = protocol.NewAlterPartitionResponse()
	if b, ok := c.image.Brokers.Get(m.BrokerId); !ok || b.Epoch != m.BrokerEpoch {
		answer.ErrorCode = protocol.ErrStaleBrokerEpoch
		return nil, answer
	}
	for i := range m.Topics {
		topic := protocol.AlterPartitionResponseTopicData{TopicId: m.Topics[i].TopicId}
		for k := range m.Topics[i].Partitions {
			asked := &m.Topics[i].Partitions[k]
			row := protocol.AlterPartitionResponsePartitionData{PartitionIndex: asked.PartitionIndex}
			t, code := c.checkISR(m.BrokerId, topic.TopicId, asked)
			if row.ErrorCode = code; code == protocol.ErrNone {
				change, after := t.record()
				records = append(records, change...)
				if after.Leader == m.BrokerId {
					row.LeaderId, row.LeaderEpoch, row.Isr, row.PartitionEpoch = after.Leader, after.LeaderEpoch, after.ISR, after.PartitionEpoch
				} else { // the change has ended a move, and who asked is no replica any more
					row.ErrorCode = protocol.ErrNewLeaderElected
				}
			}
			topic.Partitions = append(topic.Partitions, row)
		}
		answer.Topics = append(answer.Topics, topic)
	}
	return records, answer
}

// checkISR says whether the broker may give a partition these in-sync replicas. A replica comes back with the broker epoch of the
// process that has caught up: a later one may have lost what that one had (KIP-903).
func (c *Controller) checkISR(leader int32, topic protocol.UUID, asked *protocol.AlterPartitionRequestPartitionData) (*target, protocol.Error) {
	p := c.image.Partition(topic, asked.PartitionIndex)
	switch {
	case p == nil && c.image.Topic(topic) == nil:
		return nil, protocol.ErrUnknownTopicId
	case p == nil:
		return nil, protocol.ErrUnknownTopicOrPartition
	case asked.LeaderEpoch > p.LeaderEpoch || asked.PartitionEpoch > p.PartitionEpoch:
		return nil, protocol.ErrNotController // the broker knows more than this controller
	}
	if code := checkLeadership(p, leader, asked); code != protocol.ErrNone {
		return nil, code
	}
	members := asked.NewIsrWithEpochs
	for _, id := range asked.NewIsr { // version 2 names no epochs
		members = append(members, protocol.BrokerState{BrokerId: id, BrokerEpoch: c.epochOf(id)})
	}
	t, recovering := c.target(p), asked.LeaderRecoveryState == leaderRecovering
	t.isr, t.recovering, t.confirms = nil, recovering, true
	for _, member := range members {
		if !slices.Contains(p.Replicas, member.BrokerId) || slices.Contains(t.isr, member.BrokerId) {
			return nil, protocol.ErrInvalidRequest
		}
		t.isr = append(t.isr, member.BrokerId)
	}
	if !slices.Contains(t.isr, leader) || recovering && (len(t.isr) > 1 || !p.Recovering) {
		return nil, protocol.ErrInvalidRequest
	}
	for _, member := range members {
		if !c.mayLead(member.BrokerId) || member.BrokerEpoch != c.epochOf(member.BrokerId) {
			return nil, protocol.ErrIneligibleReplica
		}
		t.markVerified(member.BrokerId)
	}
	return t, protocol.ErrNone
}

// checkLeadership fences a request that is not from the partition's current leader, or that is based
// on an outdated partition epoch.
func checkLeadership(p *metadata.Partition, leader int32, request *protocol.AlterPartitionRequestPartitionData) protocol.Error {
	if mutant.On(mutant.DeposedObeyed) {
		return protocol.ErrNone
	}
	switch {
	case request.LeaderEpoch < p.LeaderEpoch:
		return protocol.ErrFencedLeaderEpoch
	case p.Leader != leader:
		return protocol.ErrInvalidRequest
	case request.PartitionEpoch < p.PartitionEpoch:
		return protocol.ErrInvalidUpdateVersion
	}
	return protocol.ErrNone
}

// epochOf returns the epoch of a broker that is registered, or -1.
func (c *Controller) epochOf(broker int32) int64 {
	if b, ok := c.image.Brokers.Get(broker); ok {
		return b.Epoch
	}
	return -1
}
