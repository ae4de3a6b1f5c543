package api

import (
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// offsetForLeaderEpoch returns the end offset of a leader epoch, so that consumers and followers
// can detect truncation (KIP-101, KIP-320).
//
// Key 23, versions 2–4 (flexible from 4).
//
//   - The result is the latest epoch that is not greater than the requested one, and the start of
//     the next epoch or the log end offset.
//   - An unknown epoch yields epoch -1 and offset -1 without an error.
func (h *Handlers) offsetForLeaderEpoch(t *task.Task, r *wire.Request, m *protocol.OffsetForLeaderEpochRequest) {
	response := protocol.NewOffsetForLeaderEpochResponse()
	response.Topics = make([]protocol.OffsetForLeaderTopicResult, len(m.Topics))
	for i := range m.Topics {
		topic, row := &m.Topics[i], &response.Topics[i]
		row.Topic = topic.Topic
		row.Partitions = make([]protocol.OffsetForLeaderEpochEpochEndOffset, len(topic.Partitions))
		for k := range topic.Partitions {
			h.epochEndOffset(r, topic.Topic, &topic.Partitions[k], &row.Partitions[k])
			h.slicer.charge(t, 1)
		}
	}
	r.Respond(response, nil)
}

func (h *Handlers) epochEndOffset(r *wire.Request, topic string, requested *protocol.OffsetForLeaderPartition, row *protocol.OffsetForLeaderEpochEpochEndOffset) {
	row.Default()
	row.Partition = requested.Partition
	operation := OperationDescribe
	if h.isClusterAuthorized(r, OperationClusterAction) {
		operation = OperationClusterAction // a follower
	}
	p, err := h.findReplica(r, operation, topic, protocol.UUID{}, requested.Partition)
	if err == nil {
		err = p.CheckLeader(requested.CurrentLeaderEpoch)
	}
	if err != nil {
		row.ErrorCode, _ = errorCode(err)
		return
	}
	epoch, end := p.Log.Epochs().EndOf(record.LeaderEpoch(requested.LeaderEpoch), p.Log.End())
	row.LeaderEpoch, row.EndOffset = int32(epoch), int64(end)
}

func rejectOffsetForLeaderEpoch(m *protocol.OffsetForLeaderEpochRequest, err error) *protocol.OffsetForLeaderEpochResponse {
	code, _ := errorCode(err)
	return &protocol.OffsetForLeaderEpochResponse{Topics: mapSlice(m.Topics, func(t *protocol.OffsetForLeaderTopic) protocol.OffsetForLeaderTopicResult {
		return protocol.OffsetForLeaderTopicResult{Topic: t.Topic, Partitions: mapSlice(t.Partitions,
			func(p *protocol.OffsetForLeaderPartition) protocol.OffsetForLeaderEpochEpochEndOffset {
				return protocol.OffsetForLeaderEpochEpochEndOffset{Partition: p.Partition, ErrorCode: code, LeaderEpoch: -1, EndOffset: -1}
			})}
	})}
}

func offsetForLeaderEpochResources(m *protocol.OffsetForLeaderEpochRequest, name resourceVisitor) {
	for i := range m.Topics {
		t := &m.Topics[i]
		name.partitions(t.Topic, protocol.UUID{}, mapSlice(t.Partitions, func(p *protocol.OffsetForLeaderPartition) int32 { return p.Partition }))
	}
}
