package api

import (
	"barnabas/core/mutant"
	"barnabas/core/protocol"
)

// decideElectLeaders runs preferred or unclean leader elections.
//
// Key 43, versions 0–2 (flexible from 2).
//
//   - A preferred election elects the first replica, if it is live and in the ISR.
//   - An unclean election (from version 1) applies to leaderless partitions. If no in-sync replica
//     is live it elects another one, and the records that this replica lacks are lost.
//   - A null partition list selects all partitions and omits those that need no election.
//     Explicitly listed ones get ELECTION_NOT_NEEDED.
//   - The response is sent once the new leaders are committed.
func decideElectLeaders(s ActiveController, m *protocol.ElectLeadersRequest, done func(*protocol.ElectLeadersResponse)) {
	records, response := s.Controller().ElectLeaders(m)
	s.Controller().LogDataLoss(s.Env().Log, records)
	var rows []*protocol.ElectLeadersPartitionResult
	for i := range response.ReplicaElectionResults {
		for k := range response.ReplicaElectionResults[i].PartitionResult {
			rows = append(rows, &response.ReplicaElectionResults[i].PartitionResult[k])
		}
	}
	s.CommitInBatches(records, failResults(rows, func(row **protocol.ElectLeadersPartitionResult) (*protocol.Error, *protocol.NullString) {
		return &(*row).ErrorCode, &(*row).ErrorMessage
	}, func(error) { done(response) }))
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

// adaptElectLeaders clears the top-level error for version 0, which has only per-partition errors.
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
