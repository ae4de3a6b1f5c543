package client

import (
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/checks/witness"
	"barnabas/sim/plan"
)

// ConsumerPlan configures a Consumer.
type ConsumerPlan struct {
	plan.Consumer
	Partition        ledger.Partition
	TimestampLookups int // number of timestamp lookups in the final check
	FinalFetches     int // number of fetches from random offsets in the final check
	StopAt           task.Instant
}

// Consumer reads one partition from its start until it is stopped. If its position falls below the
// log start offset, it resumes there.
type Consumer struct {
	client            *Client
	plan              ConsumerPlan
	reader            witness.Reader
	randomReader      witness.Reader // the witness treats fetches from random offsets as another reader's
	position          int64
	firstOffset       int64 // first offset of the current contiguous read
	atEnd             bool  // the last response reached the high watermark
	stopped           bool
	nextRereadAt      task.Instant // earliest time of the next reread
	leaderConfirmedAt task.Instant // see expireLeader
	rereadRolls       uint64
	timestampLookups  int // completed so far
	randomFetchRolls  uint64
	endOffsetRolls    uint64
	leaderEpoch       int32  // current leader epoch to send in fetches; -1: any
	address           string // the broker that responded last
	fetchingFrom      string // the broker of the fetch in flight, or ""
	finalFetches      int    // completed so far
	session           fetchSession
	storageErrors     int              // consecutive storage errors at the position
	conns             map[string]*Conn // unshared, because a long poll blocks its connection
}

func (c *Client) startConsumer(plan ConsumerPlan) *Consumer {
	consumer := &Consumer{
		client: c, plan: plan, leaderEpoch: -1, conns: make(map[string]*Conn), reader: c.Hooks().Witness.AddReader(plan.Partition),
	}
	if plan.SeekOneIn > 0 || plan.FinalFetches > 0 {
		consumer.randomReader = c.Hooks().Witness.AddReader(plan.Partition)
	}
	c.Go("consume", consumer.run)
	return consumer
}

// Partition returns the partition that the consumer reads.
func (c *Consumer) Partition() ledger.Partition { return c.plan.Partition }

// Position returns the next offset to read.
func (c *Consumer) Position() int64 { return c.position }

// FirstOffset returns the first offset of the current contiguous read.
func (c *Consumer) FirstOffset() int64 { return c.firstOffset }

// Reader returns the consumer's ID in the witness.
func (c *Consumer) Reader() witness.Reader { return c.reader }

// FetchingFrom returns the address of the broker that has the consumer's fetch, or "".
func (c *Consumer) FetchingFrom() string { return c.fetchingFrom }

// AtEnd reports whether the last response reached the high watermark.
func (c *Consumer) AtEnd() bool { return c.atEnd }

// Stopped reports whether the consumer was stopped.
func (c *Consumer) Stopped() bool { return c.stopped }

// Abandon stops the consumer because its topic is about to be deleted.
func (c *Consumer) Abandon() { c.stopped = true }

// minRecordBytes is the smallest encoded size of a record that a simulated producer writes.
const minRecordBytes = ledger.ValueBytes + 7

// MayWait reports whether the consumer may legitimately remain blocked in a fetch although the log
// ends at end. That is the case if fewer than MinBytes may remain and its maximum wait is longer
// than a run.
func (c *Consumer) MayWait(end int64) bool {
	return c.plan.WaitMax > 10*time.Second && (end-c.position)*minRecordBytes < int64(c.plan.BytesMin)
}

// HasStarted reports whether the consumer's start time has come.
func (c *Consumer) HasStarted() bool { return c.client.Now() >= c.startTime() }

func (c *Consumer) startTime() task.Instant {
	return min(task.Instant(0).Add(c.plan.StartAt), c.plan.StopAt)
}

func (c *Consumer) run(t *task.Task) {
	if !c.HasStarted() {
		t.Sleep(c.startTime())
	}
	for !c.stopped {
		c.poll(t)
	}
}

// metadataMaxAge stands for metadata.max.age.ms.
const metadataMaxAge = 5 * time.Second

// expireLeader refreshes the metadata after a while at a former leader. That broker still serves
// fetches (KIP-392), even if it falls behind.
func (c *Consumer) expireLeader(address string, leads bool) {
	if now := c.client.Now(); leads {
		c.leaderConfirmedAt = now
	} else if now.Sub(c.leaderConfirmedAt) > metadataMaxAge {
		c.leaderConfirmedAt = now
		c.client.ForgetLeader(c.plan.Partition, address)
	}
}

// poll sends one fetch to the leader and handles the response.
func (c *Consumer) poll(t *task.Task) {
	address, topicID := c.client.Leader(t, c.plan.Partition)
	version := c.client.options.FetchVersion
	if c.plan.QueryEndOneIn > 0 && version >= minFetchVersionWithEpoch {
		c.leaderEpoch = c.client.LeaderEpoch(c.plan.Partition)
	}
	c.client.Hooks().Witness.Poll(c.reader)
	request := c.fetchRequest(topicID, version)
	if c.plan.Session && version >= minFetchVersionWithSession {
		c.session.apply(request, address)
		if c.session.epoch == 0 {
			c.session.origin = sessionOrigin{process: c.client.Hooks().Incarnation(address), openedAt: c.client.Now()}
		}
	}
	leads, was, sentAt := c.client.Hooks().IsLeader(c.plan.Partition, address), c.client.Leadership(c.plan.Partition, address), c.client.Now()
	c.fetchingFrom = address
	offset := c.position
	reply, err := c.conn(address).Send(request, version, c.plan.WaitMax+RequestTimeout).Wait(t)
	c.fetchingFrom = ""
	c.client.Hooks().CountOperation()
	if err != nil {
		c.client.Hooks().Probe("fetch-no-answer")
		c.session.reset()
		c.client.ForgetLeader(c.plan.Partition, address)
		c.client.BackOff(t)
		return
	}
	if c.position != offset { // it was rewound meanwhile
		reply.Release()
		c.session.reset()
		return
	}
	c.address = address
	began := c.session.origin
	code := c.handleFetchResponse(reply.Message.(*protocol.FetchResponse))
	c.checkSessionError(code, began)
	c.checkFetchError(address, offset, code, sentAt)
	reply.Release()
	if fences := code == protocol.ErrFencedLeaderEpoch || code == protocol.ErrUnknownLeaderEpoch; !fences || c.leaderEpoch == was.Epoch {
		c.client.checkNotLeader("fetch", c.plan.Partition, code, was, sentAt)
	}
	switch code {
	case protocol.ErrNone:
		c.expireLeader(address, leads)
		c.maybeListEndOffset(t, address)
		if c.atEnd {
			c.maybeReread()
			c.lookUpTimestamps(t, address)
			c.runFinalFetches(t, address, topicID)
			c.maybeFetchRandomOffset(t, address, topicID)
		}
		return
	case protocol.ErrOffsetOutOfRange:
		if c.resetToLogStart(t, address, leads) {
			return
		}
	case protocol.ErrKafkaStorageError:
		if c.skipCorruptRecord() {
			return
		}
	}
	c.client.ForgetLeader(c.plan.Partition, address)
	c.client.BackOff(t)
}

// handleFetchResponse processes a fetch response and returns the error code of its only partition.
func (c *Consumer) handleFetchResponse(response *protocol.FetchResponse) protocol.Error {
	inSession := c.session.epoch > 0
	empty := c.plan.Session && c.session.advance(response)
	switch {
	case c.stopped:
		return protocol.ErrNone
	case empty:
		c.client.Hooks().Probe("session-quiet")
		c.atEnd = c.position >= c.session.highWatermark
		return protocol.ErrNone
	case inSession && (response.ErrorCode == protocol.ErrFetchSessionIdNotFound || response.ErrorCode == protocol.ErrInvalidFetchSessionEpoch):
		c.client.Hooks().Probe("session-lost")
		return response.ErrorCode
	case response.ErrorCode != protocol.ErrNone || len(response.Responses) != 1 || len(response.Responses[0].Partitions) != 1:
		return protocol.ErrUnknownServerError
	}
	row := &response.Responses[0].Partitions[0]
	return c.handlePartition(row)
}

// resetToLogStart looks up the log start offset and seeks there if it is past the position. It
// reports whether the consumer moved. leads is whether the broker was the leader when it returned
// OFFSET_OUT_OF_RANGE.
func (c *Consumer) resetToLogStart(t *task.Task, address string, leads bool) bool {
	row, ok := c.listOffset(t, address, EarliestTimestamp)
	if !ok {
		return false
	}
	if row.Offset <= c.position {
		c.checkPositionBeyondEnd(row.Offset, leads)
		return false
	}
	c.client.Hooks().Probe("consumer-followed-start")
	c.client.Hooks().Ledger.CheckLogStart(c.plan.Partition, row.Offset)
	c.position, c.firstOffset = row.Offset, row.Offset
	c.client.Hooks().Witness.Seek(c.reader, c.position)
	return true
}

// listOffset looks up the offset for a timestamp. ok is false if the request failed.
func (c *Consumer) listOffset(t *task.Task, address string, time int64) (found protocol.ListOffsetsPartitionResponse, ok bool) {
	request := protocoltest.ListOffsets(c.plan.Partition.Topic, c.plan.Partition.Index, time)
	was, sentAt := c.client.Leadership(c.plan.Partition, address), c.client.Now()
	reply, err := c.conn(address).Send(request, 7, RequestTimeout).Wait(t)
	c.client.Hooks().CountOperation()
	if err != nil {
		return found, false
	}
	defer reply.Release()
	response := reply.Message.(*protocol.ListOffsetsResponse)
	if c.stopped || len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return found, false
	}
	found = response.Topics[0].Partitions[0]
	switch {
	case found.ErrorCode != protocol.ErrNone:
		c.client.Hooks().CountResponse("list-offsets", found.ErrorCode)
		c.client.checkNotLeader("list offsets", c.plan.Partition, found.ErrorCode, was, sentAt)
		if found.ErrorCode == protocol.ErrNotLeaderOrFollower { // a former leader still serves fetches (KIP-392)
			c.client.ForgetLeader(c.plan.Partition, address)
		}
	case time == EarliestTimestamp:
		c.client.Hooks().Witness.Earliest(c.reader, sentAt, found.Offset)
	case time == LatestTimestamp:
		c.client.Hooks().Witness.Latest(c.reader, sentAt, found.Offset, found.LeaderEpoch)
	}
	return found, found.ErrorCode == protocol.ErrNone
}

func (c *Consumer) conn(address string) *Conn {
	p, ok := c.conns[address]
	if !ok {
		p = c.client.NewConn(address, "sim-consumer")
		c.conns[address] = p
	}
	return p
}

// servingEpoch returns the epoch in which the broker at address served the last fetch, or -1 if it
// is no longer the leader. A deposed leader may learn late that it committed records that its
// successor has already served.
func (c *Consumer) servingEpoch(address string) int32 {
	if !c.client.Hooks().IsLeader(c.plan.Partition, address) {
		return -1
	}
	return c.leaderEpoch
}

func (c *Consumer) fetchRequest(topicID protocol.UUID, version int16) *protocol.FetchRequest {
	request := protocol.NewFetchRequest()
	request.MaxWaitMs, request.MinBytes, request.MaxBytes = int32(c.plan.WaitMax.Milliseconds()), c.plan.BytesMin, c.plan.BytesMax
	row := protocoltest.FetchPartition(c.plan.Partition.Index, c.position, c.plan.BytesMax)
	row.CurrentLeaderEpoch = c.leaderEpoch
	topic := protocol.FetchTopic{Partitions: []protocol.FetchPartition{row}}
	if version >= 13 {
		topic.TopicId = topicID
	} else {
		topic.Topic = c.plan.Partition.Topic
	}
	request.Topics = []protocol.FetchTopic{topic}
	return request
}

// handlePartition processes one partition of a fetch response and returns its error code.
func (c *Consumer) handlePartition(row *protocol.FetchPartitionData) protocol.Error {
	hooks := c.client.Hooks()
	part := c.plan.Partition
	hooks.CountResponse("fetch", row.ErrorCode)
	switch row.ErrorCode {
	case protocol.ErrNone:
	case protocol.ErrNotLeaderOrFollower, protocol.ErrUnknownTopicOrPartition, protocol.ErrUnknownTopicId:
		return row.ErrorCode
	case protocol.ErrOffsetOutOfRange:
		c.checkOutOfRange(row)
		return row.ErrorCode
	case protocol.ErrFencedLeaderEpoch, protocol.ErrUnknownLeaderEpoch:
		if c.leaderEpoch < 0 {
			hooks.reportf("UnexpectedError", "fetch of %s without a leader epoch: %v", part, row.ErrorCode)
		}
		return row.ErrorCode
	case protocol.ErrKafkaStorageError:
		return row.ErrorCode
	default:
		hooks.reportf("UnexpectedError", "fetch of %s at offset %d: %v", part, violation.Offset(c.position), row.ErrorCode)
		return row.ErrorCode
	}
	if row.HighWatermark < c.position && len(row.Records.Bytes) > 0 {
		hooks.reportf("ReadAboveHighWatermark", "%s: fetch at offset %d returned records, but the high watermark is at offset %d",
			part, violation.Offset(c.position), row.HighWatermark)
	}
	if row.LogStartOffset > row.HighWatermark {
		hooks.reportf("StartAboveHighWatermark", "%s: log start offset %d is above the high watermark at offset %d",
			part, row.LogStartOffset, violation.Offset(row.HighWatermark))
	}
	c.client.checkEmptyFetch(part, c.address, row, c.position, row.HighWatermark)
	hooks.Ledger.CheckLogStart(part, row.LogStartOffset)
	c.storageErrors = 0
	var err error
	hooks.Witness.Polled(c.reader, c.servingEpoch(c.address), func(saw func(offset int64, value []byte)) { err = c.readRecords(row, saw) })
	if err != nil {
		hooks.reportf("CorruptBatch", "%s at offset %d: %v", part, violation.Offset(c.position), err)
	}
	c.atEnd, c.session.highWatermark = c.position >= row.HighWatermark, row.HighWatermark
	return protocol.ErrNone
}

// readRecords checks the fetched records, passes each to saw and advances the position.
func (c *Consumer) readRecords(row *protocol.FetchPartitionData, saw func(offset int64, value []byte)) error {
	hooks, part, fetchOffset := c.client.Hooks(), c.plan.Partition, c.position
	return ledger.ReadBatches(row.Records.Bytes, func(offset int64, value []byte) {
		switch {
		case offset < fetchOffset: // the batch began before the fetch offset
			return
		case offset > c.position:
			hooks.reportf("Skipped", "%s: a consumer got offset %d, want offset %d",
				part, offset, violation.Offset(c.position))
		case offset >= row.HighWatermark:
			hooks.reportf("ReadAboveHighWatermark", "%s: the high watermark is %d, but a consumer received offset %d",
				part, row.HighWatermark, violation.Offset(offset))
		}
		hooks.Ledger.Read(part, offset, value)
		hooks.Batches.Read(value)
		saw(offset, value)
		c.position = offset + 1
	})
}
