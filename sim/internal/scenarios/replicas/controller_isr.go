package replicas

// This file makes fake leaders send valid and invalid AlterPartition requests. The model predicts
// each partition's error code (KIP-497, KIP-903).

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/scenario"
)

type isrRow = protocol.AlterPartitionRequestPartitionData

func (m *controllerModel) ledBy(b *brokerModel) []*partition {
	return filter(m.partitions, func(p *partition) bool { return p.leader == b.id })
}

// fullISR returns all active replicas.
func (m *controllerModel) fullISR(p *partition) []int32 { return filter(p.replicas, m.isActive) }

func (m *controllerModel) randomISR(p *partition) []int32 {
	return filter(m.fullISR(p), func(id int32) bool { return id == p.leader || !m.r.OneIn(4) })
}

// alterPartitionRequest returns a request with a separate topic entry for each partition.
func (m *controllerModel) alterPartitionRequest(b *brokerModel, partitions []*partition, isrOf func(*partition) []int32) *protocol.AlterPartitionRequest {
	request := &protocol.AlterPartitionRequest{BrokerId: b.id, BrokerEpoch: b.epoch}
	for _, p := range partitions {
		row := isrRow{PartitionIndex: p.index, LeaderEpoch: p.epoch, PartitionEpoch: p.version}
		for _, id := range isrOf(p) {
			row.NewIsrWithEpochs = append(row.NewIsrWithEpochs, protocol.BrokerState{BrokerId: id, BrokerEpoch: m.brokers[id].epoch})
		}
		request.Topics = append(request.Topics, protocol.AlterPartitionRequestTopicData{TopicId: m.r.TopicID(p.topic), Partitions: []isrRow{row}})
	}
	return request
}

// alterISRs sends AlterPartition from a random broker for the partitions that it leads and for a
// few others. Sometimes the request is sent twice.
func (m *controllerModel) alterISRs() {
	b := m.randomBroker()
	partitions := filter(m.partitions, func(p *partition) bool { return p.leader == b.id || m.r.OneIn(10) })
	request := m.alterPartitionRequest(b, partitions, m.randomISR)
	for i := range request.Topics {
		if m.r.OneIn(4) {
			m.invalidateRow(&request.Topics[i].Partitions[0])
		}
	}
	m.r.Step("broker %d sends AlterPartition for %d partitions", b.id, len(partitions))
	for range scenario.Pick(m.r, 1, 1, 2) {
		m.sendAlterPartition(b, partitions, request)
	}
}

// invalidateRow modifies a row so that it will probably be rejected.
func (m *controllerModel) invalidateRow(row *isrRow) {
	members := row.NewIsrWithEpochs
	switch other := m.randomBroker(); m.r.Below(7) {
	case 0:
		row.LeaderEpoch += scenario.Pick[int32](m.r, -1, 1)
	case 1:
		row.PartitionEpoch += scenario.Pick[int32](m.r, -1, 1)
	case 2:
		row.LeaderRecoveryState = 1
	case 3:
		row.NewIsrWithEpochs = filter(members, func(s protocol.BrokerState) bool { return s.BrokerId != other.id })
	case 4:
		if len(members) > 0 {
			members[m.r.Below(len(members))].BrokerEpoch--
		}
	default:
		row.NewIsrWithEpochs = append(members, protocol.BrokerState{BrokerId: other.id, BrokerEpoch: other.epoch})
	}
}

// sendAlterPartition sends a request that alterPartitionRequest built for these partitions and
// checks the response.
func (m *controllerModel) sendAlterPartition(b *brokerModel, partitions []*partition, request *protocol.AlterPartitionRequest) {
	response := b.send(request).(*protocol.AlterPartitionResponse)
	scenario.Same(m.r, "partitions in the AlterPartition response", len(response.Topics), len(partitions))
	for i, p := range partitions {
		row, got := &request.Topics[i].Partitions[0], response.Topics[i].Partitions[0]
		code := m.applyAlterPartition(b, p, row)
		if got.ErrorCode != code || got.PartitionIndex != p.index || code == protocol.ErrNone &&
			(got.LeaderId != p.leader || got.LeaderEpoch != p.epoch || got.PartitionEpoch != p.version || !sameSet(got.Isr, p.isr)) {
			scenario.Same(m.r, fmt.Sprintf("AlterPartition %+v", *row), got.ErrorCode, code)
			m.r.Wrong("AlterPartition %+v: %s", *row, violation.Mismatches("partition", got.PartitionIndex, p.index, "leader", got.LeaderId, p.leader,
				"leader epoch", got.LeaderEpoch, p.epoch, "partition epoch", got.PartitionEpoch, p.version, "ISR", sortedIDs(got.Isr), sortedIDs(p.isr)))
		}
	}
}

// applyAlterPartition applies one row to the model and returns the expected error code.
func (m *controllerModel) applyAlterPartition(b *brokerModel, p *partition, row *isrRow) protocol.Error {
	var isr []int32
	for _, member := range row.NewIsrWithEpochs {
		isr = append(isr, member.BrokerId)
	}
	isUnfit := func(s protocol.BrokerState) bool {
		return !m.isActive(s.BrokerId) || s.BrokerEpoch != m.brokers[s.BrokerId].epoch
	}
	replicas, recovering := without(p.replicas, without(p.replicas, isr...)...), row.LeaderRecoveryState == 1
	switch {
	case row.LeaderEpoch > p.epoch || row.PartitionEpoch > p.version:
		return protocol.ErrNotController
	case row.LeaderEpoch < p.epoch:
		return protocol.ErrFencedLeaderEpoch
	case p.leader != b.id:
		return protocol.ErrInvalidRequest
	case row.PartitionEpoch < p.version:
		return protocol.ErrInvalidUpdateVersion
	case !sameSet(isr, replicas), !slices.Contains(isr, b.id), recovering && (len(isr) > 1 || !p.recovering):
		return protocol.ErrInvalidRequest
	case slices.ContainsFunc(row.NewIsrWithEpochs, isUnfit):
		return protocol.ErrIneligibleReplica
	}
	d := m.newChange(p)
	d.isr, d.recovering, d.requestedByLeader = isr, recovering, true
	if d.commit(); p.leader != b.id {
		return protocol.ErrNewLeaderElected
	}
	return protocol.ErrNone
}
