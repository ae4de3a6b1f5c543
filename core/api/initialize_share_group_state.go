package api

import (
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/share"
)

// initializeStateAPI implements InitializeShareGroupState. The group coordinator sends it before it
// first assigns a partition, and when the group's offsets are reset.
//
// Key 83, version 0 (flexible).
//
//   - A duplicate or delayed request has no effect, because each state epoch is initialized only
//     once.
type initializeStateAPI struct{}

func (initializeStateAPI) listCalls(m protocol.Message) (all []stateCall) {
	request := m.(*protocol.InitializeShareGroupStateRequest)
	for _, t := range request.Topics {
		for _, p := range t.Partitions {
			all = append(all, newStateCall(request.GroupId, t.TopicId, p.Partition, share.State{Epoch: p.StateEpoch, Start: record.Offset(p.StartOffset)}))
		}
	}
	return all
}

func (initializeStateAPI) newRequest(c *stateCall) (protocol.Message, int16) {
	p := protocol.InitializeShareGroupStatePartitionData{Partition: c.key.Partition, StateEpoch: c.Epoch, StartOffset: int64(c.Start)}
	return &protocol.InitializeShareGroupStateRequest{GroupId: c.key.Group, Topics: []protocol.InitializeStateData{{
		TopicId: c.key.Topic, Partitions: []protocol.InitializeShareGroupStatePartitionData{p},
	}}}, 0
}

func (initializeStateAPI) mergeRequest(to, from protocol.Message) {
	m := to.(*protocol.InitializeShareGroupStateRequest)
	m.Topics = append(m.Topics, from.(*protocol.InitializeShareGroupStateRequest).Topics...)
}

func (initializeStateAPI) execute(s *share.Coordinator, c *stateCall, reply func(stateReply)) {
	s.Initialize(c.key, c.Epoch, c.Start, func(err error) { reply(stateReply{err: err}) })
}

func (initializeStateAPI) newResponse(m protocol.Message, replies stateReplies) protocol.Message {
	type result = protocol.InitializeShareGroupStatePartitionResult
	partition := func(p *protocol.InitializeShareGroupStatePartitionData) result {
		_, code, message := replies.next()
		return result{Partition: p.Partition, ErrorCode: code, ErrorMessage: message}
	}
	topic := func(t *protocol.InitializeStateData) protocol.InitializeStateResult {
		return protocol.InitializeStateResult{TopicId: t.TopicId, Partitions: mapSlice(t.Partitions, partition)}
	}
	topics := m.(*protocol.InitializeShareGroupStateRequest).Topics
	return &protocol.InitializeShareGroupStateResponse{Results: mapSlice(topics, topic)}
}

func (initializeStateAPI) parseResponse(response protocol.Message, i int) stateReply {
	results := response.(*protocol.InitializeShareGroupStateResponse).Results
	if len(results) <= i || len(results[i].Partitions) != 1 {
		return stateReply{err: protocol.ErrCoordinatorNotAvailable}
	}
	row := &results[i].Partitions[0]
	return stateReply{err: errorFromCode(row.ErrorCode, row.ErrorMessage)}
}
