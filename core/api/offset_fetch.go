package api

import (
	"slices"

	"barnabas/core/group"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// offsetFetch returns the committed offsets of groups.
//
// Key 9, versions 1–10 (flexible from 6). Version 8 batches several groups, and version 10
// identifies topics by ID.
func (h *Handlers) offsetFetch(r *wire.Request, m *protocol.OffsetFetchRequest) {
	response := &protocol.OffsetFetchResponse{}
	version := r.Header.RequestApiVersion
	requested := m.Groups
	if version < 8 {
		one := protocol.OffsetFetchRequestGroup{GroupId: m.GroupId, MemberEpoch: -1}
		if m.Topics != nil {
			one.Topics = []protocol.OffsetFetchRequestTopics{}
		}
		for _, t := range m.Topics {
			one.Topics = append(one.Topics, protocol.OffsetFetchRequestTopics{Name: t.Name, PartitionIndexes: t.PartitionIndexes})
		}
		requested = []protocol.OffsetFetchRequestGroup{one}
	}
	response.Groups = make([]protocol.OffsetFetchResponseGroup, len(requested))
	fanOut(len(requested), func() {
		if version < 8 {
			flattenOffsetFetch(response, m, version)
		}
		r.Respond(response, nil)
	}, func(i int, done func()) {
		h.fetchOffsets(r, &requested[i], version, m.RequireStable, func(row *protocol.OffsetFetchResponseGroup) {
			response.Groups[i] = *row
			done()
		})
	})
}

// fetchOffsets returns the committed offsets of one group. Topic IDs are resolved to names. An
// unknown ID yields an error for each of its partitions.
func (h *Handlers) fetchOffsets(r *wire.Request, m *protocol.OffsetFetchRequestGroup, version int16, stable bool,
	done func(*protocol.OffsetFetchResponseGroup),
) {
	fail := func(err error) {
		code, _ := errorCode(err)
		done(&protocol.OffsetFetchResponseGroup{GroupId: m.GroupId, ErrorCode: code})
	}
	image := h.image()
	var unknown []protocol.OffsetFetchResponseTopics
	if version >= 10 && m.Topics != nil {
		known := m.Topics[:0:0]
		for _, t := range m.Topics {
			if topic := image.Topic(t.TopicId); topic != nil {
				t.Name = topic.Name
				known = append(known, t)
				continue
			}
			row := protocol.OffsetFetchResponseTopics{TopicId: t.TopicId}
			for _, partition := range t.PartitionIndexes {
				row.Partitions = append(row.Partitions, protocol.OffsetFetchResponsePartitions{
					PartitionIndex: partition, CommittedOffset: -1, CommittedLeaderEpoch: -1, Metadata: protocol.String(""),
					ErrorCode: protocol.ErrUnknownTopicId,
				})
			}
			unknown = append(unknown, row)
		}
		if m.Topics = known; known == nil {
			m.Topics = []protocol.OffsetFetchRequestTopics{}
		}
	}
	all := m.Topics == nil
	unknown = append(unknown, h.removeDeniedOffsetFetches(r, m, version)...)
	read := h.groups.read
	if stable {
		read = h.groups.readFenced
	}
	read(r, OperationDescribe, m.GroupId, func(g *group.Groups) {
		g.FetchOffsets(m, stable, func(response *protocol.OffsetFetchResponseGroup, err error) {
			if err != nil {
				fail(coordinatorError(err))
				return
			}
			if all && h.Authorizer != nil {
				response.Topics = slices.DeleteFunc(response.Topics, func(t protocol.OffsetFetchResponseTopics) bool {
					name := t.Name
					if topic := h.image().Topic(t.TopicId); version >= 10 && topic != nil {
						name = topic.Name
					}
					return !h.isAllowed(r, OperationDescribe, ResourceTopic, name)
				})
			}
			if response.ErrorCode == protocol.ErrNone {
				response.Topics = append(response.Topics, unknown...)
			}
			done(response)
		})
	}, fail)
}

// removeDeniedOffsetFetches removes the partitions that the client may not describe from the
// request, and returns their results.
func (h *Handlers) removeDeniedOffsetFetches(r *wire.Request, m *protocol.OffsetFetchRequestGroup, version int16) (rejected []protocol.OffsetFetchResponseTopics) {
	topics := m.Topics[:0]
	for _, t := range m.Topics {
		row, requested := protocol.OffsetFetchResponseTopics{Name: t.Name, TopicId: t.TopicId}, len(t.PartitionIndexes)
		if version >= 10 {
			row.Name = ""
		}
		t.PartitionIndexes = slices.DeleteFunc(t.PartitionIndexes, func(p int32) bool {
			err := h.checkPartition(r, OperationDescribe, t.Name, p)
			if err != nil {
				code, _ := errorCode(err)
				row.Partitions = append(row.Partitions, protocol.OffsetFetchResponsePartitions{
					PartitionIndex: p, CommittedOffset: -1, CommittedLeaderEpoch: -1, Metadata: protocol.String(""),
					ErrorCode: code,
				})
			}
			return err != nil
		})
		if len(row.Partitions) > 0 {
			rejected = append(rejected, row)
		}
		if requested == 0 || len(t.PartitionIndexes) > 0 {
			topics = append(topics, t)
		}
	}
	m.Topics = topics
	return rejected
}

// flattenOffsetFetch converts the single group's result to the layout before version 8. Version 1
// has no top-level error, so a group error is set on each partition.
func flattenOffsetFetch(response *protocol.OffsetFetchResponse, m *protocol.OffsetFetchRequest, version int16) {
	one := response.Groups[0]
	response.Groups = nil
	if version >= 2 {
		response.ErrorCode = one.ErrorCode
	} else if one.ErrorCode != protocol.ErrNone {
		for _, t := range m.Topics {
			row := protocol.OffsetFetchResponseTopic{Name: t.Name}
			for _, partition := range t.PartitionIndexes {
				row.Partitions = append(row.Partitions, protocol.OffsetFetchResponsePartition{
					PartitionIndex: partition, CommittedOffset: -1, CommittedLeaderEpoch: -1, Metadata: protocol.String(""),
					ErrorCode: one.ErrorCode,
				})
			}
			response.Topics = append(response.Topics, row)
		}
	}
	for _, t := range one.Topics {
		row := protocol.OffsetFetchResponseTopic{Name: t.Name}
		for _, p := range t.Partitions {
			row.Partitions = append(row.Partitions, protocol.OffsetFetchResponsePartition(p))
		}
		response.Topics = append(response.Topics, row)
	}
}

func rejectOffsetFetch(m *protocol.OffsetFetchRequest, err error) *protocol.OffsetFetchResponse {
	code, _ := errorCode(err)
	return &protocol.OffsetFetchResponse{
		ErrorCode: code,
		Groups: mapSlice(m.Groups, func(g *protocol.OffsetFetchRequestGroup) protocol.OffsetFetchResponseGroup {
			return protocol.OffsetFetchResponseGroup{GroupId: g.GroupId, ErrorCode: code}
		}),
		Topics: mapSlice(m.Topics, func(t *protocol.OffsetFetchRequestTopic) protocol.OffsetFetchResponseTopic {
			return protocol.OffsetFetchResponseTopic{Name: t.Name, Partitions: mapSlice(t.PartitionIndexes, func(p *int32) protocol.OffsetFetchResponsePartition {
				return protocol.OffsetFetchResponsePartition{PartitionIndex: *p, CommittedOffset: -1, CommittedLeaderEpoch: -1, ErrorCode: code}
			})}
		}),
	}
}

// adaptOffsetFetch keeps per-partition errors only for version 1. Versions 2 to 7 use the top-level
// error, and later ones an error per group.
func adaptOffsetFetch(version int16, response *protocol.OffsetFetchResponse) {
	if version != 1 {
		response.Topics = nil
	}
}

func offsetFetchResources(m *protocol.OffsetFetchRequest, name resourceVisitor) {
	if m.Groups == nil {
		name.group(m.GroupId)
	}
	for i := range m.Topics {
		name.partitions(m.Topics[i].Name, protocol.UUID{}, m.Topics[i].PartitionIndexes)
	}
	for i := range m.Groups {
		name.group(m.Groups[i].GroupId)
		for _, t := range m.Groups[i].Topics {
			name.partitions(t.Name, t.TopicId, t.PartitionIndexes)
		}
	}
}
