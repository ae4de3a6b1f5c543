package load

import (
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/ledger"
)

const (
	// The fetch.max.bytes and max.partition.fetch.bytes of all libraries.
	maxFetchBytes     = 50 << 20
	maxPartitionBytes = 1 << 20
	// maxPrefetchedRecords is librdkafka's queued.min.messages.
	maxPrefetchedRecords = 100_000
	noReplica            = -1
)

// consumer fetches its assigned partitions, with one fetch in flight to each broker. It reads only
// committed transactions, and names its rack so that a leader may send it to a follower (KIP-392).
type consumer struct {
	*client
	positions []position // by partition
	fetchers  []*fetcher
	onRow     func(delivery)
	// recordCounts, if it is not nil, has the number of records that were received of each row.
	recordCounts []int
	// assignments counts the changes of the assignment.
	assignments int
}

// fetcher is the task that fetches from one broker.
type fetcher struct {
	*wire.Peer
	broker     int32
	wakeup     *task.Signal
	isFetching bool
	hasFailed  bool // the connection needs a handshake
}

// delivery is a row that a consumer has received.
type delivery struct {
	row       int
	partition int32
	end       checkpoint
}

// checkpoint is an offset, with the leader epoch of the batch before it or -1.
type checkpoint struct {
	offset    int64
	lastEpoch int32
}

type position struct {
	checkpoint
	isAssigned bool
	assignment int // the value of consumer.assignments when the partition was assigned
	// validatedIn is the leader epoch in which the log is known to have the last batch (KIP-320).
	validatedIn  int32
	isOutOfRange bool
	follower     int32 // the replica to fetch from instead of the leader, or noReplica
	buffered     int   // records that the application has not taken yet
	retries      int
	retryAt      task.Instant
}

func startConsumer(base *client, onRow func(delivery)) *consumer {
	c := &consumer{client: base, positions: make([]position, base.run.partitions), onRow: onRow}
	for _, broker := range c.brokers {
		f := &fetcher{Peer: c.connect(broker), broker: broker, wakeup: task.NewSignal(c.env.Loop)}
		c.fetchers = append(c.fetchers, f)
		c.env.Loop.Go("consume", func(t *task.Task) {
			for {
				if partitions := c.fetchable(t, f); len(partitions) > 0 {
					c.fetch(t, f, partitions)
				} else {
					f.wakeup.Wait(t, c.nextRetry(f))
				}
			}
		})
	}
	c.onMetadata = c.wakeFetchers
	return c
}

// startReader returns a consumer without a group, which reads all partitions from their start.
func startReader(base *client, at time.Duration, onRow func(row int)) *consumer {
	c := startConsumer(base, func(d delivery) { onRow(d.row) })
	c.env.Loop.Go("assign", func(t *task.Task) {
		t.Sleep(task.Instant(at))
		for partition := range int32(len(c.positions)) {
			c.assign(partition, checkpoint{0, -1})
		}
	})
	return c
}

func (c *consumer) wakeFetchers() {
	for _, f := range c.fetchers {
		f.wakeup.Raise()
	}
}

func (c *consumer) assign(partition int32, from checkpoint) {
	c.assignments++
	c.positions[partition] = position{checkpoint: from, isAssigned: true, assignment: c.assignments, validatedIn: -1, follower: noReplica}
	for _, f := range c.fetchers {
		if f.isFetching && c.run.library.cancelsFetches {
			f.isFetching = false
			f.Close()
		}
	}
	c.wakeFetchers()
}

// isAtEnd reports whether the consumer has read all partitions that still have a replica.
func (c *consumer) isAtEnd(endOf EndFunc) bool {
	for partition := range int32(len(c.positions)) {
		if !c.run.IsDestroyed(partition) && !c.hasRead(partition, endOf) {
			return false
		}
	}
	return true
}

func (c *consumer) hasRead(partition int32, endOf EndFunc) bool {
	p := &c.positions[partition]
	return p.isAssigned && p.buffered == 0 && p.offset == endOf(c.run.partition(int(partition))) && c.isValid(partition)
}

func (c *consumer) isValid(partition int32) bool {
	p := &c.positions[partition]
	return !p.isOutOfRange && (p.lastEpoch < 0 || p.validatedIn == c.leaders[partition].epoch)
}

// sourceOf returns the broker for a partition's next request, or noReplica.
func (c *consumer) sourceOf(partition int32) int32 {
	switch p := &c.positions[partition]; {
	case !p.isAssigned:
		return noReplica
	case p.follower != noReplica && c.isValid(partition):
		return p.follower
	}
	return c.leaders[partition].broker
}

func (c *consumer) nextRetry(f *fetcher) task.Instant {
	next := task.Never
	for i, p := range c.positions {
		if c.sourceOf(int32(i)) == f.broker && p.retryAt > c.now() {
			next = min(next, p.retryAt)
		}
	}
	return next
}

// due returns the partitions for which the broker needs a request now. It needs none while the
// application has yet to take its earlier records.
func (c *consumer) due(f *fetcher) (partitions []int32) {
	buffered := 0
	for i := range int32(len(c.positions)) {
		if c.sourceOf(i) != f.broker {
			continue
		}
		buffered += c.positions[i].buffered
		if c.positions[i].retryAt <= c.now() {
			partitions = append(partitions, i)
		}
	}
	if buffered > 0 && !c.run.library.prefetches || buffered >= maxPrefetchedRecords {
		return nil
	}
	return partitions
}

// fetchable returns the partitions to fetch from a broker, once it has validated their positions.
func (c *consumer) fetchable(t *task.Task, f *fetcher) (partitions []protocol.FetchPartition) {
	if f.hasFailed && len(c.due(f)) > 0 {
		reply, err := c.handshake(f.Peer).Wait(t)
		if err != nil {
			for _, i := range c.due(f) {
				c.backOff(f.broker, i)
			}
			return nil
		}
		reply.Release()
		f.hasFailed = false
	}
	var validations []*task.Pending[*wire.Reply]
	for _, i := range c.due(f) {
		if !c.isValid(i) {
			validations = append(validations, c.validate(f, i))
		}
	}
	for _, validation := range validations {
		_, _ = validation.Wait(t)
	}
	for _, i := range c.due(f) {
		if c.isValid(i) {
			p := protocoltest.FetchPartition(i, c.positions[i].offset, maxPartitionBytes)
			p.CurrentLeaderEpoch = c.leaders[i].epoch
			partitions = append(partitions, p)
		}
	}
	return partitions
}

// validate moves a position back to where the leader's log diverges, or if it is out of range, to the
// log start offset.
func (c *consumer) validate(f *fetcher, partition int32) (pending *task.Pending[*wire.Reply]) {
	const earliest = -2
	p, asked := &c.positions[partition], c.leaders[partition]
	assignment := p.assignment
	if p.isOutOfRange {
		pending = c.send(f.Peer, protocoltest.ListOffsets(c.run.topic, partition, earliest), 7)
	} else {
		pending = c.send(f.Peer, protocoltest.OffsetForLeaderEpoch(c.run.topic, partition, asked.epoch, p.lastEpoch), 4)
	}
	pending.Then(func(reply *wire.Reply, err error) {
		f.hasFailed = err != nil
		if err == nil {
			if asked == c.leaders[partition] && p.assignment == assignment {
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
	p.follower = noReplica
	switch m := response.(type) {
	case *protocol.ListOffsetsResponse:
		if result := m.Topics[0].Partitions[0]; result.ErrorCode == protocol.ErrNone {
			p.checkpoint, p.isOutOfRange = checkpoint{result.Offset, -1}, false
		}
	case *protocol.OffsetForLeaderEpochResponse:
		if result := m.Topics[0].Partitions[0]; result.ErrorCode == protocol.ErrNone {
			p.offset, p.validatedIn, p.isOutOfRange = min(p.offset, result.EndOffset), epoch, result.EndOffset < 0
		}
	}
}

// backOff handles an error of a broker. The partition returns to its leader.
func (c *consumer) backOff(broker, partition int32) {
	c.onError(broker)
	p := &c.positions[partition]
	if c.sourceOf(partition) == broker {
		p.retries, p.retryAt = p.retries+1, c.afterBackoff(p.retries)
	}
	p.follower = noReplica
	c.wakeFetchers()
}

func (c *consumer) fetch(t *task.Task, f *fetcher, partitions []protocol.FetchPartition) {
	const readCommitted = 1
	request := protocol.NewFetchRequest()
	request.MaxWaitMs = int32(c.run.clients.FetchWait.Milliseconds())
	request.MinBytes, request.MaxBytes = int32(c.run.clients.FetchMinBytes), maxFetchBytes
	request.IsolationLevel, request.RackId = readCommitted, rackOf(c.run.cluster.Plan, c.zone)
	request.Topics = []protocol.FetchTopic{{Topic: c.run.topic, Partitions: partitions}}
	assignments, sentAt := c.assignments, c.now()
	f.isFetching = true
	timeout := c.run.library.fetchTimeout(c.run.spec.Timeout, c.run.clients.FetchWait)
	reply, err := c.sendWithin(f.Peer, request, 12, timeout).Wait(t)
	if err != nil && !f.isFetching { // assign has canceled it
		return
	}
	f.isFetching, f.hasFailed = false, err != nil
	if c.now().Sub(sentAt) >= timeout {
		c.run.meter.result.TimedOutRequests++
	}
	var results []protocol.FetchPartitionData
	if err == nil {
		defer reply.Release()
		for _, topic := range reply.Message.(*protocol.FetchResponse).Responses {
			results = append(results, topic.Partitions...)
		}
	}
	for i, asked := range partitions {
		p := &c.positions[asked.Partition]
		switch {
		case !p.isAssigned || p.assignment > assignments || p.offset != asked.FetchOffset: // the response is obsolete
		case i >= len(results):
			c.backOff(f.broker, asked.Partition)
		case asked.CurrentLeaderEpoch == c.leaders[asked.Partition].epoch:
			c.handleResult(f.broker, asked, &results[i])
		}
	}
}

func (c *consumer) handleResult(broker int32, asked protocol.FetchPartition, result *protocol.FetchPartitionData) {
	switch p := &c.positions[asked.Partition]; {
	case result.ErrorCode == protocol.ErrNone && result.PreferredReadReplica >= 0:
		p.follower = result.PreferredReadReplica
		c.wakeFetchers()
	case result.ErrorCode == protocol.ErrNone:
		p.validatedIn, p.retries = asked.CurrentLeaderEpoch, 0
		c.receive(asked.Partition, result.Records.Bytes, result.AbortedTransactions)
	case result.ErrorCode == protocol.ErrOffsetOutOfRange && p.follower == noReplica:
		p.isOutOfRange = true
	default:
		c.followHint(asked.Partition, leader{result.CurrentLeader.LeaderId, result.CurrentLeader.LeaderEpoch})
		c.backOff(broker, asked.Partition)
	}
}

// receive advances the position past the complete batches, and delivers their committed rows.
func (c *consumer) receive(partition int32, batches []byte, aborted []protocol.FetchAbortedTransaction) {
	p := &c.positions[partition]
	for {
		h, err := record.ParseHeader(batches)
		if err != nil || h.Length > len(batches) {
			return
		}
		base, epoch := int64(h.BaseOffset), int32(h.LeaderEpoch)
		isItsTransaction := func(a protocol.FetchAbortedTransaction) bool {
			return a.ProducerId == h.ProducerID && a.FirstOffset <= base
		}
		if h.Attributes.IsControl() {
			aborted = slices.DeleteFunc(aborted, isItsTransaction)
		} else if !slices.ContainsFunc(aborted, isItsTransaction) {
			// A corrupt batch yields no value, so it counts as lost.
			_ = ledger.ReadBatches(batches[:h.Length], func(offset int64, value []byte) {
				v, isValid := ledger.Decode(value)
				if !isValid || offset < p.offset {
					return
				}
				if c.recordCounts != nil {
					c.recordCounts[v.Number]++
				}
				if endsRow := v.Producer != 0; endsRow {
					c.onRow(delivery{int(v.Number), partition, checkpoint{offset + 1, epoch}})
				}
			})
		}
		p.checkpoint, batches = checkpoint{int64(h.EndOffset()), epoch}, batches[h.Length:]
	}
}
