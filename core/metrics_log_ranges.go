package core

import (
	"slices"
	"time"

	"barnabas/core/internal/backlog"
	"barnabas/core/metadata"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// listOffsetsTimeout bounds how long metrics collection waits for another broker's offsets.
const listOffsetsTimeout = time.Second

// maxScansOfMovedPositions bounds the reads that each sample spends on groups that make progress.
const maxScansOfMovedPositions = 100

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

// logRange is the lookup of one partition's offsets.
type logRange struct {
	topicPartition
	backlog.Log
	hasStart, hasEnd bool
	isWaiting        bool // the previous sample has taken ScanFrom for a waiting record
	wantsScan        bool
}

// logRanges looks up the offsets of partitions anywhere in the cluster.
type logRanges struct {
	broker *Broker
	ranges map[topicPartition]*logRange
	wanted []*logRange
	remote ordered.Map[int32, []*logRange] // by leader

	mayHaveMarkers bool
}

func newLogRanges(b *Broker) *logRanges {
	hasTransactions := b.image.Topics.At(protocol.TransactionState.String()) != nil
	return &logRanges{broker: b, ranges: make(map[topicPartition]*logRange), mayHaveMarkers: hasTransactions}
}

// want adds a position's partition to the lookup. Each partition gets at most one scan: for a
// position that seems stalled if there is one, and among those for the highest, because a record
// that waits there waits for the others too.
func (l *logRanges) want(p backlog.Position, sample *backlog.Sample) {
	at := topicPartition{p.Topic, p.Partition}
	r := l.ranges[at]
	if r == nil {
		r = &logRange{topicPartition: at, Log: backlog.Log{ScanFrom: -1, MayHaveMarkers: l.mayHaveMarkers}}
		l.ranges[at], l.wanted = r, append(l.wanted, r)
	}
	r.HighestOffset = max(r.HighestOffset, p.Offset)
	from, isWaiting := sample.ScanFrom(p)
	isPreferred := isWaiting && !r.isWaiting || isWaiting == r.isWaiting && from > r.ScanFrom
	if l.mayHaveMarkers && from >= 0 && isPreferred {
		r.ScanFrom, r.isWaiting = from, isWaiting
	}
}

// of returns the result of query for a position's partition.
func (l *logRanges) of(p backlog.Position) backlog.Log {
	if r := l.ranges[topicPartition{p.Topic, p.Partition}]; r != nil && r.hasStart && r.hasEnd {
		r.IsKnown = true
		return r.Log
	}
	return backlog.Log{}
}

// query looks up the wanted partitions. It may span several steps (rule T2).
func (l *logRanges) query(t *task.Task) {
	b := l.broker
	chunk := b.env.Knobs.Of(simhook.KnobMetricsChunk)
	scanDeadline := b.env.Loop.Now().Add(backlog.ScanTime)
	// Most positions that have just moved will move again, so few of them are worth a scan.
	scansOfMoved := maxScansOfMovedPositions
	for i, r := range l.wanted {
		if (i+1)%chunk == 0 {
			t.Yield()
		}
		leader, local := l.findReplica(r)
		if leader == metadata.NoLeader {
			continue
		}
		isAtEnd := local != nil && r.ScanFrom >= int64(local.VisibleEnd())
		r.wantsScan = r.ScanFrom >= 0 && !isAtEnd && (r.isWaiting || scansOfMoved > 0)
		if r.wantsScan && !r.isWaiting {
			scansOfMoved--
		}
		// A follower's high watermark may trail a committed offset, and only the leader scans.
		needsLeader := local == nil || r.wantsScan || r.HighestOffset > int64(local.VisibleEnd())
		if needsLeader && (local == nil || !local.IsLeader()) {
			l.remote.Set(leader, append(l.remote.At(leader), r))
			continue
		}
		r.Start, r.hasStart = int64(local.Log.Start()), true
		r.End = int64(local.VisibleEnd())
		r.hasEnd = !local.IsLeader() || r.End >= min(int64(local.EpochStart()), r.HighestOffset) // as in ListOffsets
		if r.wantsScan {
			r.storeScan(b.handlers.ScanForRecord(t, r.topic, r.index, &protocol.ListOffsetsScan{From: r.ScanFrom}, scanDeadline))
		}
	}
	l.queryLeaders(t)
}

// findReplica returns a partition's leader, and the local replica if that is in sync.
func (l *logRanges) findReplica(r *logRange) (leader int32, local *replica.Partition) {
	b := l.broker
	topic := b.image.Topics.At(r.topic)
	if topic == nil || topic.Partitions.At(r.index) == nil {
		return metadata.NoLeader, nil
	}
	leader = topic.Partitions.At(r.index).Leader
	if p := b.replicas.Find(topic.ID, r.index); p != nil && p.IsInSync(b.self) {
		return leader, p
	}
	return leader, nil
}

func (r *logRange) storeScan(scanned *protocol.ListOffsetsScanned) {
	if scanned != nil {
		r.IsScanned, r.ScanTo = true, scanned.To
	}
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

func (l *logRanges) queryLeader(t *task.Task, leader int32, partitions []*logRange) {
	b := l.broker
	address, known := b.interBrokerAddress(leader)
	if !known {
		return
	}
	frameBytesMax := b.options.Settings.Int("socket.request.max.bytes")
	peer := wire.NewPeer(b.env, address, wire.ClientMetrics, frameBytesMax, b.options.WireObserver)
	peer.ExpectNode(leader)
	defer peer.Close()
	// Each partition has a topic entry of its own, so it takes two elements.
	for part := range slices.Chunk(partitions, wire.ElementsMax(b.env.Knobs, protocol.KeyListOffsets, frameBytesMax)/2) {
		for _, timestamp := range [...]int64{timestampEarliest, timestampLatest} {
			reply, err := peer.Send(newListOffsets(part, timestamp), listOffsetsVersion, listOffsetsTimeout).Wait(t)
			if err != nil {
				return
			}
			storeOffsets(part, timestamp, reply.Message.(*protocol.ListOffsetsResponse))
			reply.Release()
		}
	}
}

func newListOffsets(partitions []*logRange, timestamp int64) *protocol.ListOffsetsRequest {
	request := protocol.NewListOffsetsRequest()
	request.ReplicaId = -1
	for _, at := range partitions {
		p := protocol.NewListOffsetsPartition()
		p.PartitionIndex, p.Timestamp = at.index, timestamp
		if at.wantsScan && timestamp == timestampLatest {
			p.Scan = &protocol.ListOffsetsScan{From: at.ScanFrom}
		}
		topic := protocol.ListOffsetsTopic{Name: at.topic, Partitions: []protocol.ListOffsetsPartition{p}}
		request.Topics = append(request.Topics, topic)
	}
	return request
}

// storeOffsets keeps no names of the response, because those point into its frame.
func storeOffsets(requested []*logRange, timestamp int64, response *protocol.ListOffsetsResponse) {
	found := make(map[topicPartition]*protocol.ListOffsetsPartitionResponse)
	for _, topic := range response.Topics {
		for i, p := range topic.Partitions {
			if p.ErrorCode == protocol.ErrNone {
				found[topicPartition{topic.Name, p.PartitionIndex}] = &topic.Partitions[i]
			}
		}
	}
	for _, r := range requested {
		switch p := found[r.topicPartition]; {
		case p == nil:
		case timestamp == timestampEarliest:
			r.Start, r.hasStart = p.Offset, true
		default:
			r.End, r.hasEnd = p.Offset, true
			r.storeScan(p.Scanned)
		}
	}
}
