package api

import (
	"barnabas/core/metadata"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// listPartitionReassignments lists the reassignments in progress.
//
// Key 46, version 0 (flexible).
//
//   - A null topic list selects all partitions.
//   - Unknown partitions are omitted, like those without a reassignment.
func (h *Handlers) listPartitionReassignments(r *wire.Request, m *protocol.ListPartitionReassignmentsRequest) {
	response := protocol.NewListPartitionReassignmentsResponse()
	if m.Topics == nil {
		for _, t := range h.image().Topics.All {
			for _, p := range t.Partitions.All {
				addReassignment(response, p)
			}
		}
	}
	seen := make(map[*metadata.Partition]bool) // deduplicates the request
	for _, requested := range m.Topics {
		t := h.image().Topics.At(requested.Name)
		if t == nil {
			continue
		}
		for _, partition := range requested.PartitionIndexes {
			if p := t.Partitions.At(partition); p != nil && !seen[p] {
				seen[p] = true
				addReassignment(response, p)
			}
		}
	}
	r.Respond(response, nil)
}

// addReassignment adds the partition to the response if it is being reassigned.
func addReassignment(response *protocol.ListPartitionReassignmentsResponse, p *metadata.Partition) {
	if !p.IsMoving() {
		return
	}
	if n := len(response.Topics); n == 0 || response.Topics[n-1].Name != p.Topic {
		response.Topics = append(response.Topics, protocol.OngoingTopicReassignment{Name: p.Topic})
	}
	topic := &response.Topics[len(response.Topics)-1]
	topic.Partitions = append(topic.Partitions, protocol.OngoingPartitionReassignment{
		PartitionIndex: p.ID, Replicas: p.Replicas, AddingReplicas: p.Adding, RemovingReplicas: p.Removing,
	})
}

func listPartitionReassignmentsResources(m *protocol.ListPartitionReassignmentsRequest, name resourceVisitor) {
	for _, t := range m.Topics {
		name.partitions(t.Name, protocol.UUID{}, t.PartitionIndexes)
	}
}
