package api

import (
	"slices"

	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// alterShareGroupOffsets resets the start offsets of an empty share group.
//
// Key 91, version 0 (flexible).
//
//   - A group that does not exist is created.
//   - Each request bumps the state epoch, so that no partition leader continues from its cached
//     state.
func (h *Handlers) alterShareGroupOffsets(r *wire.Request, m *protocol.AlterShareGroupOffsetsRequest) {
	fail := func(err error) { h.reject(r, err) }
	if !h.image().HasShareGroups() {
		fail(errNoShareGroups)
		return
	}
	if err := checkGroupID(m.GroupId); err != nil {
		fail(err)
		return
	}
	rejected := make(map[string][]protocol.AlterShareGroupOffsetsResponsePartition)
	bytes := offsetRecordBytes + 2*len(m.GroupId)
	for i := range m.Topics {
		t := &m.Topics[i]
		bytes += 2*len(t.TopicName) + offsetRecordBytes*(1+len(t.Partitions))
		if known := h.image().Topics.At(t.TopicName); known != nil {
			bytes += offsetRecordBytes * known.Partitions.Len()
		}
		t.Partitions = slices.DeleteFunc(t.Partitions, func(p protocol.AlterShareGroupOffsetsRequestPartition) bool {
			err := h.checkPartition(r, OperationRead, t.TopicName, p.PartitionIndex)
			if err != nil {
				result := protocol.AlterShareGroupOffsetsResponsePartition{PartitionIndex: p.PartitionIndex}
				result.ErrorCode, result.ErrorMessage = errorCode(err)
				rejected[t.TopicName] = append(rejected[t.TopicName], result)
			}
			return err != nil
		})
	}
	h.groups.decide(r, OperationRead, m.GroupId, bytes, func(g *group.Groups) {
		g.AlterShareOffsets(m, func(response *protocol.AlterShareGroupOffsetsResponse, err error) {
			if err != nil {
				fail(coordinatorError(err))
				return
			}
			for i := range response.Responses {
				row := &response.Responses[i]
				row.Partitions = append(row.Partitions, rejected[row.TopicName]...)
			}
			r.Respond(response, nil)
		})
	}, fail)
}

func alterShareGroupOffsetsResources(m *protocol.AlterShareGroupOffsetsRequest, name resourceVisitor) {
	name.group(m.GroupId)
	for _, t := range m.Topics {
		for _, p := range t.Partitions {
			name.partitions(t.TopicName, protocol.UUID{}, []int32{p.PartitionIndex})
		}
	}
}
