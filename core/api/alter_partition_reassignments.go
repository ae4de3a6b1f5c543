package api

import (
	"fmt"
	"slices"

	"barnabas/core/event"
	"barnabas/core/metadata"
	"barnabas/core/protocol"
)

// decideAlterPartitionReassignments starts or cancels partition reassignments.
//
// Key 45, versions 0–1 (flexible).
//
//   - The response is sent when the target replicas are committed, not when the reassignment
//     completes. ListPartitionReassignments shows it until then.
//   - A null replica list cancels a reassignment, or fails with NO_REASSIGNMENT_IN_PROGRESS.
//   - From version 1, a client can forbid a change of the replication factor
//     (INVALID_REPLICATION_FACTOR).
func decideAlterPartitionReassignments(
	s ActiveController, m *protocol.AlterPartitionReassignmentsRequest, done func(*protocol.AlterPartitionReassignmentsResponse),
) {
	s.Controller().AwaitAllHeartbeats()
	records, response := s.Controller().AlterPartitionReassignments(m)
	s.CommitInBatches(records, respondOnCommit(m, response, rejectAlterPartitionReassignments, func(response *protocol.AlterPartitionReassignmentsResponse) {
		log := event.NewBatch(s.Env().Log)
		forEachReassignment(m, response, func(topic string, requested *protocol.ReassignablePartition) bool {
			name := fmt.Sprintf("%s-%d", topic, requested.PartitionIndex)
			if requested.Replicas == nil {
				event.ControllerReassignmentCanceled.Logf(log, "%s: reassignment canceled", name)
			} else {
				event.ControllerReassignmentStarted.Logf(log, "%s: reassigning to brokers %d", name, requested.Replicas)
			}
			return true
		})
		log.End()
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

// reassignmentsApplied reports whether the image reflects the accepted reassignments, so that the
// client's next request sees them.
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
			return true // deleted in the meantime
		case requested.Replicas == nil:
			return len(metadata.Except(p.Adding, p.Removing)) == 0
		default:
			return slices.Equal(p.Target(), requested.Replicas)
		}
	})
}

// forEachReassignment calls f for each partition whose reassignment the controller accepted. It
// stops and returns false as soon as f does.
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
