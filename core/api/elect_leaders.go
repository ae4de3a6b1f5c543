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
func decideElectLeaders(s Seat, m *protocol.ElectLeadersRequest, done func(*protocol.ElectLeadersResponse)) {
	records, answer := s.Controller().ElectLeaders(m)
	s.Tell(s.Controller().Losses(records))
	var rows []*protocol.ElectLeadersPartitionResult
	for i := range answer.ReplicaElectionResults {
		for k := range answer.ReplicaElectionResults[i].PartitionResult {
			rows = append(rows, &answer.ReplicaElectionResults[i].PartitionResult[k])
		}
	}
	commitResults(s, records, rows, func(row **protocol.ElectLeadersPartitionResult) (*protocol.Error, *protocol.NullString) {
		return &(*row).ErrorCode, &(*row).ErrorMessage
	}, func(error) { done(answer) })
}

func rejectElectLeaders(m *protocol.ElectLeadersRequest, err error) *protocol.ElectLeadersResponse {
	answer := protocol.NewElectLeadersResponse()
	code, text := errorCode(err)
	answer.ErrorCode = code
	for _, asked := range m.TopicPartitions {
		topic := protocol.ReplicaElectionResult{Topic: asked.Topic}
		for _, p := range asked.Partitions {
			topic.PartitionResult = append(topic.PartitionResult, protocol.ElectLeadersPartitionResult{PartitionId: p, ErrorCode: code, ErrorMessage: text})
		}
		answer.ReplicaElectionResults = append(answer.ReplicaElectionResults, topic)
	}
	return answer
}

// adaptElectLeaders: version 0 has no place for an error of the whole. The rows have it.
func adaptElectLeaders(version int16, answer *protocol.ElectLeadersResponse) {
	if mutant.On(mutant.OldAnswerUnfit) {
		return
	}
	if version == 0 {
		answer.ErrorCode = protocol.ErrNone
	}
}

func electLeadersResources(m *protocol.ElectLeadersRequest, name resourceVisitor) {
	for _, t := range m.TopicPartitions {
		name.partitions(t.Topic, protocol.UUID{}, t.Partitions)
	}
}
