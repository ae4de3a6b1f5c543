package api

import (
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/share"
)

// readStateSummaryAPI implements ReadShareGroupStateSummary, which returns what is needed to
// compute a share group's offsets and lag.
//
// Key 87, versions 0–1 (flexible).
type readStateSummaryAPI struct{}

func (readStateSummaryAPI) listCalls(m protocol.Message) (all []stateCall) {
	request := m.(*protocol.ReadShareGroupStateSummaryRequest)
	for _, t := range request.Topics {
		for _, p := range t.Partitions {
			all = append(all, newStateCall(request.GroupId, t.TopicId, p.Partition, share.State{LeaderEpoch: p.LeaderEpoch}))
		}
	}
	return all
}

func (readStateSummaryAPI) newRequest(c *stateCall) (protocol.Message, int16) {
	p := protocol.ReadShareGroupStateSummaryPartitionData{Partition: c.key.Partition, LeaderEpoch: c.LeaderEpoch}
	return &protocol.ReadShareGroupStateSummaryRequest{GroupId: c.key.Group, Topics: []protocol.ReadStateSummaryData{{
		TopicId: c.key.Topic, Partitions: []protocol.ReadShareGroupStateSummaryPartitionData{p},
	}}}, 1
}

func (readStateSummaryAPI) mergeRequest(to, from protocol.Message) {
	m := to.(*protocol.ReadShareGroupStateSummaryRequest)
	m.Topics = append(m.Topics, from.(*protocol.ReadShareGroupStateSummaryRequest).Topics...)
}

func (readStateSummaryAPI) execute(s *share.Coordinator, c *stateCall, reply func(stateReply)) {
	s.ReadSummary(c.key, c.LeaderEpoch, func(read share.State, err error) { reply(stateReply{err, read}) })
}

func (readStateSummaryAPI) newResponse(m protocol.Message, replies stateReplies) protocol.Message {
	type result = protocol.ReadShareGroupStateSummaryPartitionResult
	partition := func(p *protocol.ReadShareGroupStateSummaryPartitionData) result {
		reply, code, message := replies.next()
		return result{
			Partition: p.Partition, ErrorCode: code, ErrorMessage: message,
			StateEpoch: reply.Epoch, LeaderEpoch: reply.LeaderEpoch,
			StartOffset: int64(reply.Start), DeliveryCompleteCount: reply.CompleteCount,
		}
	}
	topic := func(t *protocol.ReadStateSummaryData) protocol.ReadStateSummaryResult {
		return protocol.ReadStateSummaryResult{TopicId: t.TopicId, Partitions: mapSlice(t.Partitions, partition)}
	}
	topics := m.(*protocol.ReadShareGroupStateSummaryRequest).Topics
	return &protocol.ReadShareGroupStateSummaryResponse{Results: mapSlice(topics, topic)}
}

func (readStateSummaryAPI) parseResponse(response protocol.Message, i int) stateReply {
	results := response.(*protocol.ReadShareGroupStateSummaryResponse).Results
	if len(results) <= i || len(results[i].Partitions) != 1 {
		return stateReply{err: protocol.ErrCoordinatorNotAvailable}
	}
	row := &results[i].Partitions[0]
	read := stateReply{err: errorFromCode(row.ErrorCode, row.ErrorMessage)}
	read.Epoch, read.LeaderEpoch = row.StateEpoch, row.LeaderEpoch
	read.Start, read.CompleteCount = record.Offset(row.StartOffset), row.DeliveryCompleteCount
	return read
}
