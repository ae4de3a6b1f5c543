package load

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/ledger"
)

// The Java client's fetch.max.wait.ms, fetch.max.bytes and max.partition.fetch.bytes.
const (
	maxFetchWait      = 500 * time.Millisecond
	maxFetchBytes     = 50 << 20
	maxPartitionBytes = 1 << 20
)

// consumer reads all partitions from their start, with one fetch in flight to each leader.
type consumer struct {
	*client
	positions  []position // by partition
	isReceived []bool     // by row
	onBatch    func(row int)
}

type position struct {
	offset    int64
	lastEpoch int32 // of the batch before the offset, or -1
	// validatedIn is the leader epoch in which the log is known to have that batch (KIP-320).
	validatedIn  int32
	isOutOfRange bool
	retryAt      task.Instant
}

// startConsumer calls onBatch once for each batch that it receives.
func startConsumer(base *client, at time.Duration, onBatch func(row int)) *consumer {
	c := &consumer{
		client: base, positions: slices.Repeat([]position{{lastEpoch: -1}}, base.run.partitions),
		isReceived: make([]bool, len(base.run.Rows)), onBatch: onBatch,
	}
	var wakeups []*task.Signal
	for _, broker := range c.brokers {
		wakeup, conn := task.NewSignal(c.env.Loop), c.connect(broker)
		wakeups = append(wakeups, wakeup)
		c.env.Loop.Go("consume", func(t *task.Task) {
			t.Sleep(task.Instant(at))
			for {
				if partitions := c.fetchable(t, conn, broker); len(partitions) > 0 {
					c.fetch(t, conn, broker, partitions)
				} else {
					wakeup.Wait(t, c.afterBackoff())
				}
			}
		})
	}
	c.onMetadata = func() {
		for _, wakeup := range wakeups {
			wakeup.Raise()
		}
	}
	return c
}

func (c *consumer) isAtEnd(endOf EndFunc) bool {
	for i, p := range c.positions {
		if p.offset != endOf(c.run.partition(i)) || !c.isValid(int32(i)) {
			return false
		}
	}
	return true
}

func (c *consumer) isValid(partition int32) bool {
	p := &c.positions[partition]
	return !p.isOutOfRange && (p.lastEpoch < 0 || p.validatedIn == c.leaders[partition].epoch)
}

// fetchable returns the partitions to fetch from a broker, once it has validated their positions.
func (c *consumer) fetchable(t *task.Task, conn *wire.Peer, broker int32) (partitions []protocol.FetchPartition) {
	isDue := func(i int32) bool { return c.leaders[i].broker == broker && c.positions[i].retryAt <= c.env.Loop.Now() }
	var validations []*task.Pending[*wire.Reply]
	for i := range int32(len(c.positions)) {
		if isDue(i) && !c.isValid(i) {
			validations = append(validations, c.validate(conn, i))
		}
	}
	for _, validation := range validations {
		_, _ = validation.Wait(t)
	}
	for i := range int32(len(c.positions)) {
		if isDue(i) && c.isValid(i) {
			p := protocoltest.FetchPartition(i, c.positions[i].offset, maxPartitionBytes)
			p.CurrentLeaderEpoch = c.leaders[i].epoch
			partitions = append(partitions, p)
		}
	}
	return partitions
}

// validate moves a position back to where the leader's log diverges, or if it is out of range, to the
// log start offset.
func (c *consumer) validate(conn *wire.Peer, partition int32) (pending *task.Pending[*wire.Reply]) {
	const earliest = -2
	p, asked := &c.positions[partition], c.leaders[partition]
	if p.isOutOfRange {
		pending = c.send(conn, protocoltest.ListOffsets(c.run.topic, partition, earliest), 7)
	} else {
		pending = c.send(conn, protocoltest.OffsetForLeaderEpoch(c.run.topic, partition, asked.epoch, p.lastEpoch), 4)
	}
	pending.Then(func(reply *wire.Reply, err error) {
		if err == nil {
			if asked == c.leaders[partition] {
				p.applyValidation(reply.Message, asked.epoch)
			}
			reply.Release()
		}
		if !c.isValid(partition) {
			c.backOff(asked.broker, partition)
		}
	})
	return pending
}

func (p *position) applyValidation(response protocol.Message, epoch int32) {
	switch m := response.(type) {
	case *protocol.ListOffsetsResponse:
		if result := m.Topics[0].Partitions[0]; result.ErrorCode == protocol.ErrNone {
			*p = position{offset: result.Offset, lastEpoch: -1}
		}
	case *protocol.OffsetForLeaderEpochResponse:
		if result := m.Topics[0].Partitions[0]; result.ErrorCode == protocol.ErrNone {
			p.offset, p.validatedIn, p.isOutOfRange = min(p.offset, result.EndOffset), epoch, result.EndOffset < 0
		}
	}
}

func (c *consumer) backOff(broker, partition int32) {
	c.onError(broker)
	if c.leaders[partition].broker == broker {
		c.positions[partition].retryAt = c.afterBackoff()
	}
}

func (c *consumer) fetch(t *task.Task, conn *wire.Peer, broker int32, partitions []protocol.FetchPartition) {
	request := protocol.NewFetchRequest()
	request.MaxWaitMs = int32(min(maxFetchWait, c.run.spec.Timeout/2).Milliseconds())
	request.MinBytes, request.MaxBytes = 1, maxFetchBytes
	request.Topics = []protocol.FetchTopic{{Topic: c.run.topic, Partitions: partitions}}
	var results []protocol.FetchPartitionData
	reply, err := c.send(conn, request, 12).Wait(t)
	if err == nil {
		defer reply.Release()
		for _, topic := range reply.Message.(*protocol.FetchResponse).Responses {
			results = append(results, topic.Partitions...)
		}
	}
	for i, asked := range partitions {
		switch p := &c.positions[asked.Partition]; {
		case i >= len(results):
			c.backOff(broker, asked.Partition)
		case asked.CurrentLeaderEpoch != c.leaders[asked.Partition].epoch: // the leader has changed meanwhile
		case results[i].ErrorCode == protocol.ErrNone:
			p.validatedIn = asked.CurrentLeaderEpoch
			c.receive(p, results[i].Records.Bytes)
		case results[i].ErrorCode == protocol.ErrOffsetOutOfRange:
			p.isOutOfRange = true
		default:
			c.followHint(asked.Partition, leader{results[i].CurrentLeader.LeaderId, results[i].CurrentLeader.LeaderEpoch})
			c.backOff(broker, asked.Partition)
		}
	}
}

// receive advances the position past the complete batches.
func (c *consumer) receive(p *position, batches []byte) {
	for {
		h, err := record.ParseHeader(batches)
		if err != nil || h.Length > len(batches) {
			return
		}
		// A corrupt batch yields no value, so it counts as lost.
		_ = ledger.ReadBatches(batches[:h.Length], func(_ int64, value []byte) {
			if v, isValid := ledger.Decode(value); isValid && !c.isReceived[v.Number] {
				c.isReceived[v.Number] = true
				c.onBatch(int(v.Number))
			}
		})
		p.offset, p.lastEpoch, batches = int64(h.EndOffset()), int32(h.LeaderEpoch), batches[h.Length:]
	}
}
