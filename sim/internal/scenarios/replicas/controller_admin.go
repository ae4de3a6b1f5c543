package replicas

// This file adds reassignments and elections to the controller scenario. The model predicts each
// partition's error code and the effect of the successful ones.

import (
	"fmt"
	"slices"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// requestReassignments starts, changes or cancels the reassignments of a few partitions.
func (m *controllerModel) requestReassignments() {
	request := protocol.NewAlterPartitionReassignmentsRequest()
	version := m.r.Version(request, 0, scenario.Latest)
	request.AllowReplicationFactorChange = version == 0 || !m.r.OneIn(3)
	for _, id := range m.ids {
		m.brokers[id].awaitsHeartbeat = true
	}
	var codes []protocol.Error
	for _, p := range m.randomPartitions() {
		rows := []protocol.ReassignablePartition{{PartitionIndex: p.index, Replicas: m.randomReplicas(p)}, {PartitionIndex: unknownIndex, Replicas: m.ids}}
		request.Topics = append(request.Topics, protocol.ReassignableTopic{Name: p.topic, Partitions: rows})
		codes = append(codes, m.applyReassignment(p, rows[0].Replicas, request.AllowReplicationFactorChange), protocol.ErrUnknownTopicOrPartition)
	}
	m.r.Step("reassign %v", request.Topics)
	var got []protocol.Error
	for _, topic := range scenario.CallController[*protocol.AlterPartitionReassignmentsResponse](m.r, request, version).Responses {
		for _, row := range topic.Partitions {
			got = append(got, row.ErrorCode)
		}
	}
	scenario.Same(m.r, "error codes of the reassignments", got, codes)
	m.awaitRealHeartbeats()
}

// randomReplicas returns a random reassignment target. Nil cancels the reassignment.
func (m *controllerModel) randomReplicas(p *partition) []int32 {
	const noBroker = 99
	switch {
	case p.isReassigning() && m.r.OneIn(2), m.r.OneIn(15):
		return nil
	case m.r.OneIn(10):
		return scenario.Pick(m.r, []int32{}, []int32{m.ids[0], noBroker}, []int32{m.ids[0], m.ids[1], m.ids[0]})
	case len(p.replicas) < len(m.ids) && m.r.OneIn(2): // replace one replica
		return append(without(p.replicas, scenario.Pick(m.r, p.replicas...)), scenario.Pick(m.r, without(m.ids, p.replicas...)...))
	}
	return scenario.Some(m.r, m.ids)
}

// applyReassignment applies one partition's reassignment to the model and returns the expected
// error code.
func (m *controllerModel) applyReassignment(p *partition, wanted []int32, factorMayChange bool) protocol.Error {
	d, before := m.newChange(p), without(p.replicas, p.adding...)
	switch {
	case wanted == nil && !p.isReassigning():
		return protocol.ErrNoReassignmentInProgress
	case wanted == nil && len(p.isr) > 0 && containsAll(p.adding, p.isr):
		return protocol.ErrInvalidReplicaAssignment
	case wanted == nil:
		d.replicas, d.removing = slices.Concat(before, p.adding), p.adding
	// empty, unknown or duplicate brokers
	case len(wanted) == 0 || len(without(m.ids, wanted...))+len(wanted) != len(m.ids):
		return protocol.ErrInvalidReplicaAssignment
	case !factorMayChange && len(wanted) != len(p.replicas)-len(p.removing):
		return protocol.ErrInvalidReplicationFactor
	default:
		d.removing = without(p.replicas, wanted...)
		d.replicas = slices.Concat(wanted, d.removing)
		d.adding = without(d.replicas, before...)
	}
	d.commit()
	return protocol.ErrNone
}

// requestElections requests preferred or unclean elections for a few partitions or for all.
func (m *controllerModel) requestElections() {
	request, requested, all := protocol.NewElectLeadersRequest(), m.partitions, m.r.OneIn(2)
	version := m.r.Version(request, 0, scenario.Latest)
	if request.TopicPartitions = nil; version > 0 {
		request.ElectionType = scenario.Pick(m.r, preferredElection, uncleanElection, uncleanElection)
	}
	if !all {
		requested = m.randomPartitions()
	}
	var got, want []string
	for _, p := range requested {
		if !all {
			request.TopicPartitions = append(request.TopicPartitions, protocol.ElectLeadersTopicPartitions{Topic: p.topic, Partitions: []int32{p.index}})
		}
		if code := m.elect(p, request.ElectionType, all); !all || code != protocol.ErrElectionNotNeeded {
			want = append(want, fmt.Sprintf("%s-%d: %d", p.topic, p.index, code))
		}
	}
	m.r.Step("elections of type %d in %v", request.ElectionType, request.TopicPartitions)
	for _, topic := range scenario.CallController[*protocol.ElectLeadersResponse](m.r, request, version).ReplicaElectionResults {
		for _, row := range topic.PartitionResult {
			got = append(got, fmt.Sprintf("%s-%d: %d", topic.Topic, row.PartitionId, row.ErrorCode))
		}
	}
	scenario.Same(m.r, "the error codes of the elections", got, want)
}
