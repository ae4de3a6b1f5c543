package api

import (
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// offsetRecordBytes is an upper bound on the size of an offset record, excluding its strings.
const offsetRecordBytes = 96

// offsetCommit stores a group's committed offsets.
//
// Key 8, versions 2–10 (flexible from 8). From version 10, topics are identified by ID.
//
//   - The response is sent once the offsets are durable.
//   - Unknown partitions are rejected individually.
func (h *Handlers) offsetCommit(r *wire.Request, m *protocol.OffsetCommitRequest) {
	if err := h.check(r, OperationRead, ResourceGroup, m.GroupId); err != nil {
		h.reject(r, err)
		return
	}
	rejected := h.removeInvalidCommits(r, m)
	response := func(response *protocol.OffsetCommitResponse) { r.Respond(rejected.merge(response), nil) }
	fail := func(err error) { response(rejectOffsetCommit(m, err)) }
	if len(m.Topics) == 0 {
		response(&protocol.OffsetCommitResponse{})
		return
	}
	bytes := 0
	for i := range m.Topics {
		for _, p := range m.Topics[i].Partitions {
			bytes += offsetRecordBytes + len(m.GroupId) + len(m.Topics[i].Name) + len(p.CommittedMetadata.Value)
		}
	}
	if bytes > h.options.Groups.CommitBytesMax {
		fail(protocol.ErrInvalidCommitOffsetSize)
		return
	}
	shard, err := h.groups.shardOf(r, OperationRead, m.GroupId)
	if err != nil {
		fail(err)
		return
	}
	shard.DecideBounded(bytes, func() {
		shard.Machine().CommitOffsets(r.Header.RequestApiVersion, m, func(all *protocol.OffsetCommitResponse, err error) {
			if err != nil {
				fail(coordinatorError(err))
				return
			}
			response(all)
		})
	}, func(err error) { fail(coordinatorError(err)) })
}

func rejectOffsetCommit(m *protocol.OffsetCommitRequest, err error) *protocol.OffsetCommitResponse {
	response := &protocol.OffsetCommitResponse{}
	code, _ := errorCode(err)
	for i := range m.Topics {
		row := protocol.OffsetCommitResponseTopic{Name: m.Topics[i].Name, TopicId: m.Topics[i].TopicId}
		for _, p := range m.Topics[i].Partitions {
			row.Partitions = append(row.Partitions, protocol.OffsetCommitResponsePartition{PartitionIndex: p.PartitionIndex, ErrorCode: code})
		}
		response.Topics = append(response.Topics, row)
	}
	return response
}

// rejectedCommits holds the results of unknown or unauthorized partitions.
type rejectedCommits []protocol.OffsetCommitResponseTopic

// removeInvalidCommits removes unknown and unauthorized partitions from the request and returns
// their results. It also fills in both the name and the ID of each topic.
func (h *Handlers) removeInvalidCommits(r *wire.Request, m *protocol.OffsetCommitRequest) (rejected rejectedCommits) {
	image, byID := h.image(), r.Header.RequestApiVersion >= 10
	topics := m.Topics[:0:0]
	for i := range m.Topics {
		requested := m.Topics[i]
		topic, code := image.Topics.At(requested.Name), protocol.ErrUnknownTopicOrPartition
		if byID {
			topic, code = image.Topic(requested.TopicId), protocol.ErrUnknownTopicId
		}
		if topic != nil {
			requested.Name, requested.TopicId, code = topic.Name, topic.ID, protocol.ErrUnknownTopicOrPartition
		}
		bad := protocol.OffsetCommitResponseTopic{Name: requested.Name, TopicId: requested.TopicId}
		good := requested.Partitions[:0:0]
		for _, p := range requested.Partitions {
			known, rejection := false, protocol.ErrNone
			if topic != nil || !byID {
				rejection, _ = errorCode(h.checkPartition(r, OperationRead, requested.Name, p.PartitionIndex))
			}
			if topic != nil {
				_, known = topic.Partitions.Get(p.PartitionIndex)
			}
			if rejection == protocol.ErrNone {
				if known {
					good = append(good, p)
					continue
				}
				rejection = code
			}
			bad.Partitions = append(bad.Partitions, protocol.OffsetCommitResponsePartition{PartitionIndex: p.PartitionIndex, ErrorCode: rejection})
		}
		if requested.Partitions = good; len(good) > 0 {
			topics = append(topics, requested)
		}
		if len(bad.Partitions) > 0 {
			rejected = append(rejected, bad)
		}
	}
	m.Topics = topics
	return rejected
}

// merge adds the rejected partitions to the response for the others.
func (rejected rejectedCommits) merge(response *protocol.OffsetCommitResponse) *protocol.OffsetCommitResponse {
	for _, bad := range rejected {
		found := false
		for i := range response.Topics {
			if row := &response.Topics[i]; row.Name == bad.Name && row.TopicId == bad.TopicId {
				row.Partitions = append(row.Partitions, bad.Partitions...)
				found = true
				break
			}
		}
		if !found {
			response.Topics = append(response.Topics, bad)
		}
	}
	return response
}

func offsetCommitResources(m *protocol.OffsetCommitRequest, name resourceVisitor) {
	name.group(m.GroupId)
	for i := range m.Topics {
		t := &m.Topics[i]
		name.partitions(t.Name, t.TopicId, mapSlice(t.Partitions, func(p *protocol.OffsetCommitRequestPartition) int32 { return p.PartitionIndex }))
	}
}
