package controller

import (
	"slices"

	"barnabas/core/assert"
	"barnabas/core/metadata"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// AlterPartition handles a leader's request to change the ISR of its partitions.
func (c *Controller) AlterPartition(m *protocol.AlterPartitionRequest) (records []protocol.Record, response *protocol.AlterPartitionResponse) {
	response = protocol.NewAlterPartitionResponse()
	if b, ok := c.image.Brokers.Get(m.BrokerId); !ok || b.Epoch != m.BrokerEpoch {
		response.ErrorCode = protocol.ErrStaleBrokerEpoch
		return nil, response
	}
	for i := range m.Topics {
		topic := protocol.AlterPartitionResponseTopicData{TopicId: m.Topics[i].TopicId}
		for k := range m.Topics[i].Partitions {
			request := &m.Topics[i].Partitions[k]
			row := protocol.AlterPartitionResponsePartitionData{PartitionIndex: request.PartitionIndex}
			t, code := c.validateISRChange(m.BrokerId, topic.TopicId, request)
			if row.ErrorCode = code; code == protocol.ErrNone {
				assert.Equal(m.BrokerId, t.current.Leader, t.current.Topic, "only the leader changes the ISR")
				assert.Equal(request.LeaderEpoch, t.current.LeaderEpoch, t.current.Topic,
					"an ISR change must be of the current leader epoch")
				assert.Equal(request.PartitionEpoch, t.current.PartitionEpoch, t.current.Topic,
					"an ISR change must be of the current partition epoch")
				change, after := t.build()
				records = append(records, change...)
				if after.Leader == m.BrokerId {
					row.LeaderId, row.LeaderEpoch, row.Isr, row.PartitionEpoch = after.Leader, after.LeaderEpoch, after.ISR, after.PartitionEpoch
				} else { // a handover, or the end of a reassignment that removed the requesting broker
					row.ErrorCode = protocol.ErrNewLeaderElected
				}
			}
			topic.Partitions = append(topic.Partitions, row)
		}
		response.Topics = append(response.Topics, topic)
	}
	return records, response
}

// validateISRChange checks that the broker may give a partition this ISR. Each replica must be
// named with the broker epoch of the process that caught up, because a later incarnation may have
// lost records (KIP-903).
func (c *Controller) validateISRChange(leader int32, topic protocol.UUID, request *protocol.AlterPartitionRequestPartitionData) (*partitionChange, protocol.Error) {
	p := c.image.Partition(topic, request.PartitionIndex)
	switch {
	case p == nil && c.image.Topic(topic) == nil:
		return nil, protocol.ErrUnknownTopicId
	case p == nil:
		return nil, protocol.ErrUnknownTopicOrPartition
	case request.LeaderEpoch > p.LeaderEpoch || request.PartitionEpoch > p.PartitionEpoch:
		return nil, protocol.ErrNotController // the broker has newer metadata than this controller
	}
	if code := checkLeadership(p, leader, request); code != protocol.ErrNone {
		return nil, code
	}
	if isHandoverRequest(request) {
		return c.planHandover(p)
	}
	members := request.NewIsrWithEpochs
	for _, id := range request.NewIsr { // version 2 has no broker epochs
		members = append(members, protocol.BrokerState{BrokerId: id, BrokerEpoch: c.brokerEpoch(id)})
	}
	t, recovering := c.newPartitionChange(p), request.LeaderRecoveryState == leaderRecovering
	t.isr, t.recovering, t.forceRecord = nil, recovering, true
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
		if !c.isActive(member.BrokerId) || member.BrokerEpoch != c.brokerEpoch(member.BrokerId) {
			return nil, protocol.ErrIneligibleReplica
		}
		t.markVerified(member.BrokerId)
	}
	return t, protocol.ErrNone
}

// checkLeadership fences a request that is not from the partition's current leader, or that is
// based on an outdated partition epoch.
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

// brokerEpoch returns the epoch of a registered broker, or -1.
func (c *Controller) brokerEpoch(broker int32) int64 {
	if b, ok := c.image.Brokers.Get(broker); ok {
		return b.Epoch
	}
	return -1
}
