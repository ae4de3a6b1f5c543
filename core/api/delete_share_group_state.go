package api

import (
	"barnabas/core/protocol"
	"barnabas/core/share"
)

// deleteStateAPI implements DeleteShareGroupState, which deletes share-partition state after the
// group, the topic, or the group's offsets for the topic were deleted.
//
// Key 86, version 0 (flexible).
type deleteStateAPI struct{}

func (deleteStateAPI) listCalls(m protocol.Message) (all []stateCall) {
	request := m.(*protocol.DeleteShareGroupStateRequest)
	for _, t := range request.Topics {
		for _, p := range t.Partitions {
			all = append(all, newStateCall(request.GroupId, t.TopicId, p.Partition, share.State{}))
		}
	}
	return all
}

func (deleteStateAPI) newRequest(c *stateCall) (protocol.Message, int16) {
	p := protocol.DeleteShareGroupStatePartitionData{Partition: c.key.Partition}
	return &protocol.DeleteShareGroupStateRequest{GroupId: c.key.Group, Topics: []protocol.DeleteStateData{{
		TopicId: c.key.Topic, Partitions: []protocol.DeleteShareGroupStatePartitionData{p},
	}}}, 0
}

func (deleteStateAPI) mergeRequest(to, from protocol.Message) {
	m := to.(*protocol.DeleteShareGroupStateRequest)
	m.Topics = append(m.Topics, from.(*protocol.DeleteShareGroupStateRequest).Topics...)
}

func (deleteStateAPI) execute(s *share.Coordinator, c *stateCall, reply func(stateReply)) {
	s.Delete(c.key, func(err error) { reply(stateReply{err: err}) })
}

func (deleteStateAPI) newResponse(m protocol.Message, replies stateReplies) protocol.Message {
	type result = protocol.DeleteShareGroupStatePartitionResult
	partition := func(p *protocol.DeleteShareGroupStatePartitionData) result {
		_, code, message := replies.next()
		return result{Partition: p.Partition, ErrorCode: code, ErrorMessage: message}
	}
	topic := func(t *protocol.DeleteStateData) protocol.DeleteStateResult {
		return protocol.DeleteStateResult{TopicId: t.TopicId, Partitions: mapSlice(t.Partitions, partition)}
	}
	topics := m.(*protocol.DeleteShareGroupStateRequest).Topics
	return &protocol.DeleteShareGroupStateResponse{Results: mapSlice(topics, topic)}
}

func (deleteStateAPI) parseResponse(response protocol.Message, i int) stateReply {
	results := response.(*protocol.DeleteShareGroupStateResponse).Results
	if len(results) <= i || len(results[i].Partitions) != 1 {
		return stateReply{err: protocol.ErrCoordinatorNotAvailable}
	}
	row := &results[i].Partitions[0]
	return stateReply{err: errorFromCode(row.ErrorCode, row.ErrorMessage)}
}
