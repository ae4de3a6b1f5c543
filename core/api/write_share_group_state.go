package api

import (
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/share"
)

// writesState adds what a partition's leader has decided about records of a share group.
//
// Key 85, versions 0–1 (flexible).
//
//   - A leader that another one has replaced is refused, and so is one that does not know that the group's offsets were reset.
//   - The same may come twice.
//   - A DeliveryCompleteCount of share.Replaces truncates the state after the log has lost records.
type writesState struct{}

func (writesState) calls(m protocol.Message) (all []stateCall) {
	asked := m.(*protocol.WriteShareGroupStateRequest)
	for i := range asked.Topics {
		t := &asked.Topics[i]
		for k := range t.Partitions {
			p := &t.Partitions[k]
			c := stateCall{key: share.Key{Group: asked.GroupId, Topic: t.TopicId, Partition: p.Partition}}
			c.Epoch, c.LeaderEpoch, c.Start, c.Done = p.StateEpoch, p.LeaderEpoch, record.Offset(p.StartOffset), p.DeliveryCompleteCount
			for _, b := range p.StateBatches {
				c.Batches = append(c.Batches, share.Batch{
					First: record.Offset(b.FirstOffset), Last: record.Offset(b.LastOffset), State: share.Delivery(b.DeliveryState), Count: b.DeliveryCount,
				})
			}
			all = append(all, c)
		}
	}
	return all
}

func (writesState) request(c *stateCall) (protocol.Message, int16) {
	p := protocol.WriteShareGroupStatePartitionData{
		Partition: c.key.Partition, StateEpoch: c.Epoch, LeaderEpoch: c.LeaderEpoch, StartOffset: int64(c.Start), DeliveryCompleteCount: c.Done,
	}
	for _, b := range c.Batches {
		p.StateBatches = append(p.StateBatches, protocol.WriteShareGroupStateStateBatch{
			FirstOffset: int64(b.First), LastOffset: int64(b.Last), DeliveryState: int8(b.State), DeliveryCount: b.Count,
		})
	}
	return &protocol.WriteShareGroupStateRequest{GroupId: c.key.Group, Topics: []protocol.WriteStateData{{
		TopicId: c.key.Topic, Partitions: []protocol.WriteShareGroupStatePartitionData{p},
	}}}, 1
}

func (writesState) decide(s *share.States, c *stateCall, reply func(stateReply)) {
	s.Write(c.key, &c.State, func(err error) { reply(stateReply{err: err}) })
}

func (writesState) answer(m protocol.Message, all []stateReply) protocol.Message {
	return &protocol.WriteShareGroupStateResponse{Results: rowsFor(m.(*protocol.WriteShareGroupStateRequest).Topics,
		func(t *protocol.WriteStateData) protocol.WriteStateResult {
			return protocol.WriteStateResult{TopicId: t.TopicId, Partitions: rowsFor(t.Partitions,
				func(p *protocol.WriteShareGroupStatePartitionData) protocol.WriteShareGroupStatePartitionResult {
					reply := all[0]
					all = all[1:]
					row := protocol.WriteShareGroupStatePartitionResult{Partition: p.Partition}
					row.ErrorCode, row.ErrorMessage = codeOf(reply.err)
					return row
				})}
		})}
}

func (writesState) reply(answer protocol.Message) stateReply {
	results := answer.(*protocol.WriteShareGroupStateResponse).Results
	if len(results) != 1 || len(results[0].Partitions) != 1 {
		return stateReply{err: protocol.ErrCoordinatorNotAvailable}
	}
	row := &results[0].Partitions[0]
	return stateReply{err: errorOf(row.ErrorCode, row.ErrorMessage)}
}
