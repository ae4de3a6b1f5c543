package api

import (
	"fmt"
	"slices"

	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// decideAlterPartitionReassignments moves partitions to other replicas, or ends moves that are under way.
//
// Key 45, versions 0–1 (flexible).
//
//   - The answer comes when it is committed where partitions are to go, not when they are there: ListPartitionReassignments has them
//     until then.
//   - Null replicas end a move: NO_REASSIGNMENT_IN_PROGRESS if there is none.
//   - From version 1 on a client may want the number of replicas to stay: INVALID_REPLICATION_FACTOR.
func decideAlterPartitionReassignments(
	s ActiveController, m *protocol.AlterPartitionReassignmentsRequest, done func(*protocol.AlterPartitionReassignmentsResponse),
) {
	s.Controller().AwaitAllHeartbeats()
	records, response := s.Controller().AlterPartitionReassignments(m)
	s.CommitInBatches(records, respondOnCommit(m, response, rejectAlterPartitionReassignments, func(response *protocol.AlterPartitionReassignmentsResponse) {
		var lines []string
		forEachReassignment(m, response, func(topic string, requested *protocol.ReassignablePartition) bool {
			line := fmt.Sprintf("%s-%d is moved to brokers %d", topic, requested.PartitionIndex, requested.Replicas)
			if requested.Replicas == nil {
				line = fmt.Sprintf("%s-%d goes back to the brokers that it was on", topic, requested.PartitionIndex)
			}
			lines = append(lines, line)
			return true
		})
		s.LogChanges(lines)
		done(response)
	}))
}

func rejectAlterPartitionReassignments(m *protocol.AlterPartitionReassignmentsRequest, err error) *protocol.AlterPartitionReassignmentsResponse {
	response := protocol.NewAlterPartitionReassignmentsResponse()
	response.AllowReplicationFactorChange = m.AllowReplicationFactorChange
	response.ErrorCode, response.ErrorMessage = errorCode(err)
	for _, requested := range m.Topics {
		topic := protocol.ReassignableTopicResponse{Name: requested.Name}
		for _, p := range requested.Partitions {
			topic.Partitions = append(topic.Partitions, protocol.ReassignablePartitionResponse{
				PartitionIndex: p.PartitionIndex, ErrorCode: response.ErrorCode, ErrorMessage: response.ErrorMessage,
			})
		}
		response.Responses = append(response.Responses, topic)
	}
	return response
}

// reassignmentsApplied says whether the image has what the controller agreed to: who asks next where partitions are is told.
func reassignmentsApplied(
	image *metadata.Image, m *protocol.AlterPartitionReassignmentsRequest, response *protocol.AlterPartitionReassignmentsResponse,
) bool {
	return forEachReassignment(m, response, func(topic string, requested *protocol.ReassignablePartition) bool {
		var p *metadata.Partition
		if t := image.Topics.At(topic); t != nil {
			p = t.Partitions.At(requested.PartitionIndex)
		}
		switch {
		case p == nil:
			return true // deleted meanwhile
		case requested.Replicas == nil:
			return len(metadata.Except(p.Adding, p.Removing)) == 0
		default:
			return slices.Equal(p.Target(), requested.Replicas)
		}
	})
}

// forEachReassignment calls f for every partition that the controller agreed to move, until f says no, and returns what it said last.
func forEachReassignment(
	m *protocol.AlterPartitionReassignmentsRequest, response *protocol.AlterPartitionReassignmentsResponse,
	f func(topic string, requested *protocol.ReassignablePartition) bool,
) bool {
	if response.ErrorCode != protocol.ErrNone {
		return true
	}
	for i := range response.Responses {
		for k := range response.Responses[i].Partitions {
			if response.Responses[i].Partitions[k].ErrorCode == protocol.ErrNone && !f(m.Topics[i].Name, &m.Topics[i].Partitions[k]) {
				return false
			}
		}
	}
	return true
}

func alterPartitionReassignmentsResources(m *protocol.AlterPartitionReassignmentsRequest, name resourceVisitor) {
	for i := range m.Topics {
		t := &m.Topics[i]
		name.partitions(t.Name, protocol.UUID{}, mapSlice(t.Partitions, func(p *protocol.ReassignablePartition) int32 { return p.PartitionIndex }))
	}
}
