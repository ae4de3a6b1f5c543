package replicas

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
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
			got := *is
			got.Directories = nil
			return fmt.Sprintf("partition metadata: got %+v, want %+v", got, *p)
		}
	}
	return ""
}

// compare compares the metadata with the model, and sometimes also a broker's responses to clients.
func (m *controllerModel) compare() {
	m.r.Agree()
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
		m.r.Wrong("partition as reported to clients: got %+v, want %+v with offline replicas %d", row, *p, offline)
	}
}

func (m *controllerModel) compareDescription() {
	p := scenario.Pick(m.r, m.partitions...)
	request := protocoltest.DescribeTopicPartitions(p.topic)
	row := scenario.Ask[*protocol.DescribeTopicPartitionsResponse](m.r.Any(), request, 0).Topics[0].Partitions[p.index]
	m.compareRow(p, protocol.MetadataResponsePartition{
		ErrorCode: row.ErrorCode, LeaderId: row.LeaderId, LeaderEpoch: row.LeaderEpoch, ReplicaNodes: row.ReplicaNodes, IsrNodes: row.IsrNodes,
		OfflineReplicas: row.OfflineReplicas,
	})
	if !sameSet(row.EligibleLeaderReplicas, p.elr) || !sameSet(row.LastKnownElr, p.lastKnown) {
		m.r.Wrong("DescribeTopicPartitions: got %+v, want %+v", row, *p)
	}
}

func (m *controllerModel) compareMetadata() {
	const withEpochs = 7
	p := scenario.Pick(m.r, m.partitions...)
	request := protocoltest.Metadata(p.topic)
	response := scenario.Ask[*protocol.MetadataResponse](m.r.Any(), request, m.r.Version(request, withEpochs, scenario.Latest))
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
	for _, topic := range scenario.Ask[*protocol.ListPartitionReassignmentsResponse](m.r.Any(), request, 0).Topics {
		for _, row := range topic.Partitions {
			rows++
			if p := m.findPartition(topic.Name, row.PartitionIndex); !slices.Contains(moving, p) || !slices.Equal(row.Replicas, p.replicas) ||
				!sameSet(row.AddingReplicas, p.adding) || !sameSet(row.RemovingReplicas, p.removing) {
				m.r.Wrong("ListPartitionReassignments: got %+v for %s, want %+v", row, topic.Name, p)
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
