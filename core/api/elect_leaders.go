package api

import (
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// decideElectLeaders has partitions led by the replica that should lead them.
//
// Key 43, versions 0–2 (flexible from 2).
//
//   - A preferred election makes the first replica lead, if it is there and in sync.
//   - An unclean one (from version 1 on) is for partitions that nobody leads: if no replica in sync is there another leads, and
//     what it lacks is lost.
//   - Null partitions ask for all. Those that need no election are then left out, and else are ELECTION_NOT_NEEDED.
//   - The answer comes when the metadata have the new leaders.
func decideElectLeaders(s ActiveController, m *protocol.ElectLeadersRequest, done func(*protocol.ElectLeadersResponse)) {
	records, response := s.Controller().ElectLeaders(m)
	s.LogChanges(s.Controller().DescribeDataLoss(records))
	var rows []*protocol.ElectLeadersPartitionResult
	for i := range response.ReplicaElectionResults {
		for k := range response.ReplicaElectionResults[i].PartitionResult {
			rows = append(rows, &response.ReplicaElectionResults[i].PartitionResult[k])
		}
	}
	commitResults(s, records, rows, func(row **protocol.ElectLeadersPartitionResult) (*protocol.Error, *protocol.NullString) {
		return &(*row).ErrorCode, &(*row).ErrorMessage
	}, func(error) { done(response) })
}

func rejectElectLeaders(m *protocol.ElectLeadersRequest, err error) *protocol.ElectLeadersResponse {
	response := protocol.NewElectLeadersResponse()
	code, text := errorCode(err)
	response.ErrorCode = code
	for _, requested := range m.TopicPartitions {
		topic := protocol.ReplicaElectionResult{Topic: requested.Topic}
		for _, p := range requested.Partitions {
			topic.PartitionResult = append(topic.PartitionResult, protocol.ElectLeadersPartitionResult{PartitionId: p, ErrorCode: code, ErrorMessage: text})
		}
		response.ReplicaElectionResults = append(response.ReplicaElectionResults, topic)
	}
	return response
}

// adaptElectLeaders: version 0 has no place for an error of the whole. The rows have it.
func adaptElectLeaders(version int16, response *protocol.ElectLeadersResponse) {
	if mutant.On(mutant.OldAnswerUnfit) {
		return
	}
	if version == 0 {
		response.ErrorCode = protocol.ErrNone
	}
}

func electLeadersResources(m *protocol.ElectLeadersRequest, name resourceVisitor) {
	for _, t := range m.TopicPartitions {
		name.partitions(t.Topic, protocol.UUID{}, t.Partitions)
	}
}
