package core

import (
	"slices"
	"time"

	"barnabas/core/metadata"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// listOffsetsTimeout bounds how long metrics collection waits for another broker's offsets.
const listOffsetsTimeout = time.Second

// The ListOffsets version to send, and its special timestamps for the start and end offsets.
const (
	listOffsetsVersion = 7
	timestampEarliest  = -2
	timestampLatest    = -1
)

type topicPartition struct {
	topic string
	index int32
}

// logRange holds a partition's log start offset and the end offset that consumers see.
type logRange struct {
	start, end       int64
	hasStart, hasEnd bool
}

// logRanges looks up the offsets of partitions anywhere in the cluster.
type logRanges struct {
	broker *Broker
	ranges map[topicPartition]logRange
	remote ordered.Map[int32, []topicPartition] // by leader
}

// want takes the offsets of an existing topic's partition from a local replica if that is in sync.
// Otherwise it leaves them to queryLeaders.
func (l *logRanges) want(at topicPartition) {
	if _, isWanted := l.ranges[at]; isWanted {
		return
	}
	b := l.broker
	l.ranges[at] = logRange{}
	state := b.image.Topics.At(at.topic).Partitions.At(at.index)
	if state == nil || state.Leader == metadata.NoLeader {
		return
	}
	if p := b.replicas.Find(state.TopicID, at.index); p != nil && p.IsInSync(b.self) {
		l.ranges[at] = logRange{int64(p.Log.Start()), int64(p.VisibleEnd()), true, true}
		return
	}
	l.remote.Set(state.Leader, append(l.remote.At(state.Leader), at))
}

// queryLeaders queries all leaders concurrently, so that the timeouts of unresponsive ones do not
// add up to that of the scrape.
func (l *logRanges) queryLeaders(t *task.Task) {
	loop := l.broker.env.Loop
	left, finished := l.remote.Len(), task.NewSignal(loop)
	for leader, partitions := range l.remote.All {
		loop.Go("list offsets", func(t *task.Task) {
			l.queryLeader(t, leader, partitions)
			left--
			finished.Raise()
		})
	}
	for left > 0 {
		finished.Wait(t, task.Never)
	}
}

func (l *logRanges) queryLeader(t *task.Task, leader int32, partitions []topicPartition) {
	b := l.broker
	address, known := b.interBrokerAddress(leader)
	if !known {
		return
	}
	frameBytesMax := b.options.Settings.Int("socket.request.max.bytes")
	peer := wire.NewPeer(b.env, address, wire.ClientMetrics, frameBytesMax)
	peer.ExpectNode(leader)
	defer peer.Close()
	// Each partition has a topic entry of its own, so it takes two elements.
	for part := range slices.Chunk(partitions, wire.ElementsMax(b.env.Limits, protocol.KeyListOffsets, frameBytesMax)/2) {
		for _, timestamp := range [...]int64{timestampEarliest, timestampLatest} {
			reply, err := peer.Send(newListOffsets(part, timestamp), listOffsetsVersion, listOffsetsTimeout).Wait(t)
			if err != nil {
				return
			}
			l.store(part, timestamp, reply.Message.(*protocol.ListOffsetsResponse))
			reply.Release()
		}
	}
}

func newListOffsets(partitions []topicPartition, timestamp int64) *protocol.ListOffsetsRequest {
	request := protocol.NewListOffsetsRequest()
	request.ReplicaId = -1
	for _, at := range partitions {
		p := protocol.NewListOffsetsPartition()
		p.PartitionIndex, p.Timestamp = at.index, timestamp
		topic := protocol.ListOffsetsTopic{Name: at.topic, Partitions: []protocol.ListOffsetsPartition{p}}
		request.Topics = append(request.Topics, topic)
	}
	return request
}

// store keys the offsets by the requested names, because those of the response point into its frame.
func (l *logRanges) store(requested []topicPartition, timestamp int64, response *protocol.ListOffsetsResponse) {
	found := make(map[topicPartition]int64)
	for _, topic := range response.Topics {
		for _, p := range topic.Partitions {
			if p.ErrorCode == protocol.ErrNone {
				found[topicPartition{topic.Name, p.PartitionIndex}] = p.Offset
			}
		}
	}
	for _, at := range requested {
		r := l.ranges[at]
		if timestamp == timestampEarliest {
			r.start, r.hasStart = found[at]
		} else {
			r.end, r.hasEnd = found[at]
		}
		l.ranges[at] = r
	}
}
