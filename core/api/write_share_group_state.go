package api

import (
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/share"
)

// writeStateAPI implements WriteShareGroupState, with which a partition's leader persists changes
// of the share-partition state.
//
// Key 85, versions 0–1 (flexible).
//
//   - A write with a stale leader epoch is rejected. So is one with a stale state epoch, after the
//     group's offsets were reset.
//   - Writes are idempotent.
//   - A DeliveryCompleteCount of share.ReplaceState truncates the state after the log has lost
//     records.
type writeStateAPI struct{}

func (writeStateAPI) listCalls(m protocol.Message) (all []stateCall) {
	request := m.(*protocol.WriteShareGroupStateRequest)
	for _, t := range request.Topics {
		for _, p := range t.Partitions {
			all = append(all, newStateCall(request.GroupId, t.TopicId, p.Partition, share.State{
				Epoch: p.StateEpoch, LeaderEpoch: p.LeaderEpoch, Start: record.Offset(p.StartOffset),
				CompleteCount: p.DeliveryCompleteCount, Batches: decodeStateBatches(p.StateBatches),
			}))
		}
	}
	return all
}

func (writeStateAPI) newRequest(c *stateCall) (protocol.Message, int16) {
	p := protocol.WriteShareGroupStatePartitionData{
		Partition: c.key.Partition, StateEpoch: c.Epoch, LeaderEpoch: c.LeaderEpoch, StartOffset: int64(c.Start), DeliveryCompleteCount: c.CompleteCount,
		StateBatches: encodeStateBatches[protocol.WriteShareGroupStateStateBatch](c.Batches),
	}
	return &protocol.WriteShareGroupStateRequest{GroupId: c.key.Group, Topics: []protocol.WriteStateData{{
		TopicId: c.key.Topic, Partitions: []protocol.WriteShareGroupStatePartitionData{p},
	}}}, 1
}

func (writeStateAPI) mergeRequest(to, from protocol.Message) {
	m := to.(*protocol.WriteShareGroupStateRequest)
	m.Topics = append(m.Topics, from.(*protocol.WriteShareGroupStateRequest).Topics...)
}

func (writeStateAPI) execute(s *share.Coordinator, c *stateCall, reply func(stateReply)) {
	s.Write(c.key, &c.State, func(err error) { reply(stateReply{err: err}) })
}

func (writeStateAPI) newResponse(m protocol.Message, replies stateReplies) protocol.Message {
	type result = protocol.WriteShareGroupStatePartitionResult
	partition := func(p *protocol.WriteShareGroupStatePartitionData) result {
		_, code, message := replies.next()
		return result{Partition: p.Partition, ErrorCode: code, ErrorMessage: message}
	}
	topic := func(t *protocol.WriteStateData) protocol.WriteStateResult {
		return protocol.WriteStateResult{TopicId: t.TopicId, Partitions: mapSlice(t.Partitions, partition)}
	}
	topics := m.(*protocol.WriteShareGroupStateRequest).Topics
	return &protocol.WriteShareGroupStateResponse{Results: mapSlice(topics, topic)}
}

func (writeStateAPI) parseResponse(response protocol.Message, i int) stateReply {
	results := response.(*protocol.WriteShareGroupStateResponse).Results
	if len(results) <= i || len(results[i].Partitions) != 1 {
		return stateReply{err: protocol.ErrCoordinatorNotAvailable}
	}
	row := &results[i].Partitions[0]
	return stateReply{err: errorFromCode(row.ErrorCode, row.ErrorMessage)}
}
