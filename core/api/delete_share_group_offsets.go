package api

import (
	"slices"

	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// deleteShareGroupOffsets deletes an empty share group's offsets for the given topics.
//
// Key 92, version 0 (flexible).
func (h *Handlers) deleteShareGroupOffsets(r *wire.Request, m *protocol.DeleteShareGroupOffsetsRequest) {
	fail := func(err error) { h.reject(r, err) }
	if !h.image().HasShareGroups() {
		fail(errNoShareGroups)
		return
	}
	if err := checkGroupID(m.GroupId); err != nil {
		fail(err)
		return
	}
	rejected := protocol.NewDeleteShareGroupOffsetsResponse()
	bytes := 0
	m.Topics = slices.DeleteFunc(m.Topics, func(t protocol.DeleteShareGroupOffsetsRequestTopic) bool {
		bytes += 2*len(t.TopicName) + offsetRecordBytes
		err := h.check(r, OperationRead, ResourceTopic, t.TopicName)
		if err != nil {
			row := protocol.DeleteShareGroupOffsetsResponseTopic{TopicName: t.TopicName}
			row.ErrorCode, row.ErrorMessage = errorCode(err)
			rejected.Responses = append(rejected.Responses, row)
		}
		return err != nil
	})
	h.groups.decide(r, OperationDelete, m.GroupId, bytes, func(g *group.Groups) {
		g.DeleteShareOffsets(m, func(response *protocol.DeleteShareGroupOffsetsResponse, err error) {
			if err != nil {
				fail(coordinatorError(err))
				return
			}
			response.Responses = append(response.Responses, rejected.Responses...)
			r.Respond(response, nil)
		})
	}, fail)
}

func deleteShareGroupOffsetsResources(m *protocol.DeleteShareGroupOffsetsRequest, name resourceVisitor) {
	name.group(m.GroupId)
	for _, t := range m.Topics {
		name.topic(t.TopicName, protocol.UUID{})
	}
}
