package replicas

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/scenario"
)

// diff describes how the committed metadata differs from the model, or returns "".
func (m *controllerModel) diff() string {
	for _, id := range m.ids {
		if got, b := m.r.Image().Brokers.At(id), m.brokers[id]; got.Fenced != b.fenced || got.Epoch != b.epoch || !b.fenced && got.Stopping != b.stopping {
			return fmt.Sprintf("broker %d: got epoch %d, fenced %t, stopping %t; want %d, %t, %t",
				id, got.Epoch, got.Fenced, got.Stopping, b.epoch, b.fenced, b.stopping)
		}
	}
	for _, p := range m.partitions {
		is := m.r.Partition(p.topic, p.index)
		if is.Leader != p.leader || is.LeaderEpoch != p.epoch || is.PartitionEpoch < p.version || is.Recovering != p.recovering ||
			!slices.Equal(is.Replicas, p.replicas) || !sameSet(is.Adding, p.adding) || !sameSet(is.Removing, p.removing) ||
			!sameSet(is.ISR, p.isr) || !sameSet(is.ELR, p.elr) || !sameSet(is.LastKnownELR, p.lastKnown) {
			return fmt.Sprintf("%s-%d: partition metadata: %s", p.topic, p.index, violation.Mismatches(
				"leader", is.Leader, p.leader, "leader epoch", is.LeaderEpoch, p.epoch, "recovering", is.Recovering, p.recovering,
				"replicas", is.Replicas, p.replicas, "ISR", sortedIDs(is.ISR), sortedIDs(p.isr), "ELR", sortedIDs(is.ELR), sortedIDs(p.elr),
				"adding", sortedIDs(is.Adding), sortedIDs(p.adding), "removing", sortedIDs(is.Removing), sortedIDs(p.removing),
				"last known ELR", sortedIDs(is.LastKnownELR), sortedIDs(p.lastKnown),
				"partition epoch", is.PartitionEpoch, max(is.PartitionEpoch, p.version)))
		}
	}
	return ""
}

// compare compares the metadata with the model, and sometimes also a broker's responses to clients.
func (m *controllerModel) compare() {
	m.r.AwaitMetadata()
	if why := m.diff(); why != "" {
		m.r.Wrong("%s", why)
	}
	for _, p := range m.partitions {
		p.version = m.r.Partition(p.topic, p.index).PartitionEpoch // the partition epoch may increase by more than one
	}
	switch m.r.Below(6) {
	case 0:
		m.compareDescription()
	case 1:
		m.compareMetadata()
	case 2:
		m.compareReassignments()
	}
}

// findPartition returns the model of a partition, or nil.
func (m *controllerModel) findPartition(topic string, index int32) *partition {
	return append(filter(m.partitions, func(p *partition) bool { return p.topic == topic && p.index == index }), nil)[0]
}

// compareRow checks the partition fields that Metadata and DescribeTopicPartitions have in common.
func (m *controllerModel) compareRow(p *partition, row protocol.MetadataResponsePartition) {
	code := protocol.ErrNone
	if p.leader == noBrokerID {
		code = protocol.ErrLeaderNotAvailable
	}
	offline := filter(p.replicas, func(id int32) bool { return m.brokers[id].fenced })
	if row.ErrorCode != code || row.LeaderId != p.leader || row.LeaderEpoch != p.epoch || !slices.Equal(row.ReplicaNodes, p.replicas) ||
		!sameSet(row.IsrNodes, p.isr) || !sameSet(row.OfflineReplicas, offline) {
		m.r.Wrong("%s-%d: partition as reported to clients: %s", p.topic, p.index, violation.Mismatches(
			"error", row.ErrorCode, code, "leader", row.LeaderId, p.leader, "leader epoch", row.LeaderEpoch, p.epoch,
			"replicas", row.ReplicaNodes, p.replicas, "ISR", sortedIDs(row.IsrNodes), sortedIDs(p.isr),
			"offline replicas", sortedIDs(row.OfflineReplicas), sortedIDs(offline)))
	}
}

func (m *controllerModel) compareDescription() {
	p := scenario.Pick(m.r, m.partitions...)
	request := protocoltest.DescribeTopicPartitions(p.topic)
	row := scenario.Call[*protocol.DescribeTopicPartitionsResponse](m.r.Any(), request, 0).Topics[0].Partitions[p.index]
	m.compareRow(p, protocol.MetadataResponsePartition{
		ErrorCode: row.ErrorCode, LeaderId: row.LeaderId, LeaderEpoch: row.LeaderEpoch, ReplicaNodes: row.ReplicaNodes, IsrNodes: row.IsrNodes,
		OfflineReplicas: row.OfflineReplicas,
	})
	if !sameSet(row.EligibleLeaderReplicas, p.elr) || !sameSet(row.LastKnownElr, p.lastKnown) {
		m.r.Wrong("%s-%d: DescribeTopicPartitions: %s", p.topic, p.index, violation.Mismatches(
			"ELR", sortedIDs(row.EligibleLeaderReplicas), sortedIDs(p.elr), "last known ELR", sortedIDs(row.LastKnownElr), sortedIDs(p.lastKnown)))
	}
}

func (m *controllerModel) compareMetadata() {
	const withEpochs = 7
	p := scenario.Pick(m.r, m.partitions...)
	request := protocoltest.Metadata(p.topic)
	response := scenario.Call[*protocol.MetadataResponse](m.r.Any(), request, m.r.Version(request, withEpochs, scenario.Latest))
	m.compareRow(p, response.Topics[0].Partitions[p.index])
	for _, id := range m.ids {
		listed := slices.ContainsFunc(response.Brokers, func(b protocol.MetadataResponseBroker) bool { return b.NodeId == id })
		scenario.Same(m.r, fmt.Sprintf("Metadata lists broker %d", id), listed, !m.brokers[id].fenced)
	}
}

func (m *controllerModel) compareReassignments() {
	request, requested := protocol.NewListPartitionReassignmentsRequest(), m.partitions
	if request.Topics = nil; m.r.OneIn(2) {
		requested = m.randomPartitions()
		for _, p := range requested {
			request.Topics = append(request.Topics, protocol.ListPartitionReassignmentsTopics{Name: p.topic, PartitionIndexes: []int32{p.index, unknownIndex}})
		}
	}
	moving, rows := filter(requested, (*partition).isReassigning), 0
	for _, topic := range scenario.Call[*protocol.ListPartitionReassignmentsResponse](m.r.Any(), request, 0).Topics {
		for _, row := range topic.Partitions {
			rows++
			p := m.findPartition(topic.Name, row.PartitionIndex)
			if !slices.Contains(moving, p) {
				m.r.Wrong("%s-%d: ListPartitionReassignments lists an unexpected partition", topic.Name, row.PartitionIndex)
			}
			if !slices.Equal(row.Replicas, p.replicas) || !sameSet(row.AddingReplicas, p.adding) || !sameSet(row.RemovingReplicas, p.removing) {
				m.r.Wrong("%s-%d: ListPartitionReassignments: %s", p.topic, p.index, violation.Mismatches("replicas", row.Replicas, p.replicas,
					"adding", sortedIDs(row.AddingReplicas), sortedIDs(p.adding), "removing", sortedIDs(row.RemovingReplicas), sortedIDs(p.removing)))
			}
		}
	}
	scenario.Same(m.r, "listed reassignments", rows, len(moving))
}

// unknownIndex is a partition index that no topic has.
const unknownIndex = 9999

// randomPartitions chooses one to four partitions.
func (m *controllerModel) randomPartitions() []*partition {
	return scenario.Shuffled(m.r, m.partitions)[:m.r.Between(1, 4)]
}
