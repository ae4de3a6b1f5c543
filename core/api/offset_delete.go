package api

import (
	"slices"

	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// offsetDelete deletes a group's committed offsets for the given partitions.
//
// Key 47, version 0.
func (h *Handlers) offsetDelete(r *wire.Request, m *protocol.OffsetDeleteRequest) {
	fail := func(err error) { h.reject(r, err) }
	rejected := &protocol.OffsetDeleteResponse{}
	topics := m.Topics[:0]
	for _, t := range m.Topics {
		row, requested := protocol.OffsetDeleteResponseTopic{Name: t.Name}, len(t.Partitions)
		t.Partitions = slices.DeleteFunc(t.Partitions, func(p protocol.OffsetDeleteRequestPartition) bool {
			err := h.checkPartition(r, OperationRead, t.Name, p.PartitionIndex)
			if err != nil {
				code, _ := errorCode(err)
				row.Partitions = append(row.Partitions, protocol.OffsetDeleteResponsePartition{PartitionIndex: p.PartitionIndex, ErrorCode: code})
			}
			return err != nil
		})
		if len(row.Partitions) > 0 {
			rejected.Topics = append(rejected.Topics, row)
		}
		if requested == 0 || len(t.Partitions) > 0 {
			topics = append(topics, t)
		}
	}
	m.Topics = topics
	bytes := 0
	for i := range m.Topics {
		bytes += len(m.Topics[i].Partitions) * (offsetRecordBytes + len(m.GroupId) + len(m.Topics[i].Name))
	}
	h.groups.decide(r, OperationDelete, m.GroupId, bytes, func(g *group.Groups) {
		g.DeleteOffsets(m, func(response *protocol.OffsetDeleteResponse, err error) {
			if err == nil && response.ErrorCode == protocol.ErrNone {
				response.Topics = append(response.Topics, rejected.Topics...)
			}
			responder[protocol.OffsetDeleteResponse](r, fail)(response, err)
		})
	}, fail)
}

func offsetDeleteResources(m *protocol.OffsetDeleteRequest, name resourceVisitor) {
	name.group(m.GroupId)
	for i := range m.Topics {
		t := &m.Topics[i]
		name.partitions(t.Name, protocol.UUID{}, mapSlice(t.Partitions, func(p *protocol.OffsetDeleteRequestPartition) int32 { return p.PartitionIndex }))
	}
}
