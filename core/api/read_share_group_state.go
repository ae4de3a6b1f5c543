package api

import (
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/share"
)

// readStateAPI implements ReadShareGroupState, with which a partition's new leader loads the
// share-partition state. The read fences the writes of earlier leaders.
//
// Key 84, version 0 (flexible).
type readStateAPI struct{}

func (readStateAPI) listCalls(m protocol.Message) (all []stateCall) {
	request := m.(*protocol.ReadShareGroupStateRequest)
	for _, t := range request.Topics {
		for _, p := range t.Partitions {
			all = append(all, newStateCall(request.GroupId, t.TopicId, p.Partition, share.State{LeaderEpoch: p.LeaderEpoch}))
		}
	}
	return all
}

func (readStateAPI) newRequest(c *stateCall) (protocol.Message, int16) {
	p := protocol.ReadShareGroupStatePartitionData{Partition: c.key.Partition, LeaderEpoch: c.LeaderEpoch}
	return &protocol.ReadShareGroupStateRequest{GroupId: c.key.Group, Topics: []protocol.ReadStateData{{
		TopicId: c.key.Topic, Partitions: []protocol.ReadShareGroupStatePartitionData{p},
	}}}, 0
}

func (readStateAPI) mergeRequest(to, from protocol.Message) {
	m := to.(*protocol.ReadShareGroupStateRequest)
	m.Topics = append(m.Topics, from.(*protocol.ReadShareGroupStateRequest).Topics...)
}

func (readStateAPI) execute(s *share.Coordinator, c *stateCall, reply func(stateReply)) {
	s.Read(c.key, c.LeaderEpoch, func(read share.State, err error) { reply(stateReply{err, read}) })
}

func (readStateAPI) newResponse(m protocol.Message, replies stateReplies) protocol.Message {
	type result = protocol.ReadShareGroupStatePartitionResult
	partition := func(p *protocol.ReadShareGroupStatePartitionData) result {
		reply, code, message := replies.next()
		return result{
			Partition: p.Partition, ErrorCode: code, ErrorMessage: message,
			StateEpoch: reply.Epoch, StartOffset: int64(reply.Start),
			StateBatches: encodeStateBatches[protocol.ReadShareGroupStateStateBatch](reply.Batches),
		}
	}
	topic := func(t *protocol.ReadStateData) protocol.ReadStateResult {
		return protocol.ReadStateResult{TopicId: t.TopicId, Partitions: mapSlice(t.Partitions, partition)}
	}
	topics := m.(*protocol.ReadShareGroupStateRequest).Topics
	return &protocol.ReadShareGroupStateResponse{Results: mapSlice(topics, topic)}
}

func (readStateAPI) parseResponse(response protocol.Message, i int) stateReply {
	results := response.(*protocol.ReadShareGroupStateResponse).Results
	if len(results) <= i || len(results[i].Partitions) != 1 {
		return stateReply{err: protocol.ErrCoordinatorNotAvailable}
	}
	row := &results[i].Partitions[0]
	read := stateReply{err: errorFromCode(row.ErrorCode, row.ErrorMessage)}
	read.Epoch, read.Start = row.StateEpoch, record.Offset(row.StartOffset)
	read.Batches = decodeStateBatches(row.StateBatches)
	return read
}
