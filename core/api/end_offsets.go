package api

import (
	"slices"
	"time"

	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/wire"
)

// topicIDPartition identifies a partition by topic ID.
type topicIDPartition struct {
	topic     protocol.UUID
	partition int32
}

const (
	endOffsetsTimeout  = time.Second // for another broker's ListOffsets response
	listOffsetsVersion = 7
)

// fetchEndOffsets looks up the end offsets that consumers see. It uses the high watermark of a
// local replica if that is in sync, and otherwise queries the leader. Partitions whose leader does
// not respond in time are missing from the result.
func (h *Handlers) fetchEndOffsets(wanted []topicIDPartition, done func(map[topicIDPartition]int64)) {
	ends := make(map[topicIDPartition]int64)
	var byLeader ordered.Map[int32, []protocol.ListOffsetsTopic]
	for _, at := range wanted {
		known := h.image().Partition(at.topic, at.partition)
		if known == nil {
			continue
		}
		if p := h.replicas.Find(at.topic, at.partition); p != nil && p.IsInSync(h.options.Self) {
			ends[at] = int64(p.VisibleEnd())
			continue
		}
		p := protocol.NewListOffsetsPartition()
		p.PartitionIndex, p.Timestamp = at.partition, -1
		topic := protocol.ListOffsetsTopic{Name: known.Topic, Partitions: []protocol.ListOffsetsPartition{p}}
		byLeader.Set(known.Leader, append(byLeader.At(known.Leader), topic))
	}
	left := 1
	responded := func() {
		if left--; left == 0 {
			done(ends)
		}
	}
	send := func(peer *wire.Peer, topics []protocol.ListOffsetsTopic) {
		request := protocol.NewListOffsetsRequest()
		request.ReplicaId, request.Topics = -1, topics
		left++
		peer.Send(request, listOffsetsVersion, endOffsetsTimeout).Then(func(reply *wire.Reply, err error) {
			if err == nil {
				for _, t := range reply.Message.(*protocol.ListOffsetsResponse).Topics {
					for _, p := range t.Partitions {
						if topic := h.image().Topics.At(t.Name); topic != nil && p.ErrorCode == protocol.ErrNone {
							ends[topicIDPartition{topic.ID, p.PartitionIndex}] = p.Offset
						}
					}
				}
				reply.Release()
			}
			responded()
		})
	}
	for leader, topics := range byLeader.All {
		if peer := h.shareCoordinator.peers.get(leader); peer != nil {
			// each entry is two elements: a topic and a partition
			for part := range slices.Chunk(topics, h.maxRequestElements(protocol.KeyListOffsets)/2) {
				send(peer, part)
			}
		}
	}
	responded()
}
