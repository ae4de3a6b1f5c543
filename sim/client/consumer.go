package client

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/task"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/witness"
)

// ConsumerPlan is what one consumer does.
type ConsumerPlan struct {
	plan.Consumer
	Partition        ledger.Partition
	TimestampLookups int // how many offsets it looks up by time, once at the end
	FinalFetches     int // from how many offsets it fetches, once at the end
	StopAt           task.Instant
}

// Consumer is one running consumer: it reads its partition from the start, for ever, and begins at the start of the log
// again when what it would read next is gone.
type Consumer struct {
	client           *Client
	plan             ConsumerPlan
	reader           witness.Reader
	randomReader     witness.Reader // what it fetches out of its row is another one's to the witness
	position         int64
	firstOffset      int64 // the earliest offset of the present row
	atEnd            bool  // the last answer ended at the high watermark
	stopped          bool
	nextRereadAt     task.Instant // no new beginning before
	rereadRolls      uint64
	timestampLookups int // done
	randomFetchRolls uint64
	endOffsetRolls   uint64
	leaderEpoch      int32  // of the leader that is asked, who refuses if it is not his; -1: any
	address          string // of the broker that has answered last
	finalFetches     int    // done
	session          fetchSession
	storageErrors    int              // answers in a row that refused the record at the position
	conns            map[string]*Conn // its own: a long poll holds back what comes after it on its connection
}

func (c *Client) startConsumer(plan ConsumerPlan) *Consumer {
	consumer := &Consumer{
		client: c, plan: plan, leaderEpoch: -1, conns: make(map[string]*Conn), reader: c.Hooks().Witness.AddReader(plan.Partition),
	}
	if plan.Wanders > 0 || plan.FinalFetches > 0 {
		consumer.randomReader = c.Hooks().Witness.AddReader(plan.Partition)
	}
	c.Go("consume", consumer.run)
	return consumer
}

// Partition returns what is consumed.
func (c *Consumer) Partition() ledger.Partition { return c.plan.Partition }

// Position returns the offset that is read next.
func (c *Consumer) Position() int64 { return c.position }

// FirstOffset returns the earliest offset of what was read in a row.
func (c *Consumer) FirstOffset() int64 { return c.firstOffset }

// Reader returns its number for the witness.
func (c *Consumer) Reader() witness.Reader { return c.reader }

// AtEnd says whether the last answer ended at the high watermark.
func (c *Consumer) AtEnd() bool { return c.atEnd }

// Stopped says whether the consumer was stopped.
func (c *Consumer) Stopped() bool { return c.stopped }

// Abandon has the consumer stop: its topic is about to go.
func (c *Consumer) Abandon() { c.stopped = true }

// minRecordBytes is the least a record of the run takes in a batch.
const minRecordBytes = ledger.ValueBytes + 7

// MayWait says whether the consumer may rightly go on waiting though the log ends at end: what is left may be less than
// it asked for, and it asked to wait for longer than a run lasts.
func (c *Consumer) MayWait(end int64) bool {
	return c.plan.WaitMax > 10*time.Second && (end-c.position)*minRecordBytes < int64(c.plan.BytesMin)
}

func (c *Consumer) run(t *task.Task) {
	for !c.stopped {
		c.poll(t)
	}
}

// poll asks the leader for records once, and deals with the answer.
func (c *Consumer) poll(t *task.Task) {
	address, topicID := c.client.Leader(t, c.plan.Partition)
	version := c.client.options.FetchVersion
	if c.plan.Ends > 0 && version >= minFetchVersionWithEpoch {
		c.leaderEpoch = c.client.LeaderEpoch(c.plan.Partition)
	}
	c.client.Hooks().Witness.Poll(c.reader)
	request := c.fetchRequest(topicID, version)
	if c.plan.Session && version >= minFetchVersionWithSession {
		c.session.apply(request, address)
		if c.session.epoch == 0 {
			c.session.origin = sessionOrigin{process: c.client.Hooks().Incarnation(address)}
		}
	}
	leads, was, sentAt := c.client.Hooks().IsLeader(c.plan.Partition, address), c.client.Leadership(c.plan.Partition, address), c.client.Now()
	reply, err := c.conn(address).Send(request, version, c.plan.WaitMax+RequestTimeout).Wait(t)
	c.client.Hooks().CountOperation()
	if err != nil {
		c.client.Hooks().Probe("fetch-no-answer")
		c.session.reset()
		c.client.ForgetLeader(c.plan.Partition, address)
		c.client.BackOff(t)
		return
	}
	c.address = address
	began := c.session.origin
	code := c.handleFetchResponse(reply.Message.(*protocol.FetchResponse))
	c.checkSessionError(code, began, sentAt)
	reply.Release()
	if fences := code == protocol.ErrFencedLeaderEpoch || code == protocol.ErrUnknownLeaderEpoch; !fences || c.leaderEpoch == was.Epoch {
		c.client.checkNotLeader("fetch", c.plan.Partition, code, was, sentAt)
	}
	switch code {
	case protocol.ErrNone:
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

// handleFetchResponse takes over what was fetched, and returns the error of the one row there is.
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

// resetToLogStart asks where the log starts, and goes on there if that is beyond the position. leads says whether the broker was the leader when
// the position was refused.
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

// listOffset asks for the offset of a time. ok is false when there is no good answer.
func (c *Consumer) listOffset(t *task.Task, address string, time int64) (found protocol.ListOffsetsPartitionResponse, ok bool) {
	request := protocol.NewListOffsetsRequest()
	request.ReplicaId = -1
	row := protocol.NewListOffsetsPartition()
	row.PartitionIndex, row.CurrentLeaderEpoch, row.Timestamp = c.plan.Partition.Index, -1, time
	request.Topics = []protocol.ListOffsetsTopic{{Name: c.plan.Partition.Topic, Partitions: []protocol.ListOffsetsPartition{row}}}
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

// servingEpoch returns the epoch of the leader who has just answered, or -1 if another one leads by now: who was replaced may learn late that it had
// committed what its successor has shown already.
func (c *Consumer) servingEpoch(address string) int32 {
	if !c.client.Hooks().IsLeader(c.plan.Partition, address) {
		return -1
	}
	return c.leaderEpoch
}

func (c *Consumer) fetchRequest(topicID protocol.UUID, version int16) *protocol.FetchRequest {
	request := protocol.NewFetchRequest()
	request.MaxWaitMs, request.MinBytes, request.MaxBytes = int32(c.plan.WaitMax.Milliseconds()), c.plan.BytesMin, c.plan.BytesMax
	if version < 15 {
		request.ReplicaId = -1
	}
	row := protocol.NewFetchPartition()
	row.Partition, row.FetchOffset, row.PartitionMaxBytes = c.plan.Partition.Index, c.position, c.plan.BytesMax
	row.CurrentLeaderEpoch, row.LastFetchedEpoch, row.LogStartOffset = c.leaderEpoch, -1, -1
	topic := protocol.FetchTopic{Partitions: []protocol.FetchPartition{row}}
	if version >= 13 {
		topic.TopicId = topicID
	} else {
		topic.Topic = c.plan.Partition.Topic
	}
	request.Topics = []protocol.FetchTopic{topic}
	return request
}

// handlePartition takes over a row of what was fetched, and returns its error.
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
			hooks.Violate("UnexpectedError", fmt.Sprintf("fetch of %s for any epoch: %v", part, row.ErrorCode))
		}
		return row.ErrorCode
	case protocol.ErrKafkaStorageError:
		if !hooks.DiskMayFail {
			hooks.Violate("UnexpectedError", fmt.Sprintf("fetch of %s at %d: %v, on a sound disk", part, c.position, row.ErrorCode))
		}
		return row.ErrorCode
	default:
		hooks.Violate("UnexpectedError", fmt.Sprintf("fetch of %s at %d: %v", part, c.position, row.ErrorCode))
		return row.ErrorCode
	}
	if row.HighWatermark < c.position && len(row.Records.Bytes) > 0 {
		hooks.Violate("ReadAboveHighWatermark", fmt.Sprintf("a consumer of %s has read what is before offset %d, and is told that only what is before offset %d is committed", part, c.position, row.HighWatermark))
	}
	if row.LogStartOffset > row.HighWatermark {
		hooks.Violate("StartAboveHighWatermark", fmt.Sprintf("%s begins at offset %d, and only what is before offset %d is committed", part, row.LogStartOffset, row.HighWatermark))
	}
	c.client.checkEmptyFetch("fetch of "+part.String(), row, c.position, row.HighWatermark)
	hooks.Ledger.CheckLogStart(part, row.LogStartOffset)
	c.storageErrors = 0
	var err error
	hooks.Witness.Polled(c.reader, c.servingEpoch(c.address), func(saw func(offset int64, value []byte)) { err = c.readRecords(row, saw) })
	if err != nil {
		hooks.Violate("CorruptBatch", fmt.Sprintf("%s at %d: %v", part, c.position, err))
	}
	c.atEnd, c.session.highWatermark = c.position >= row.HighWatermark, row.HighWatermark
	return protocol.ErrNone
}

// readRecords takes over the records.
func (c *Consumer) readRecords(row *protocol.FetchPartitionData, saw func(offset int64, value []byte)) error {
	hooks, part := c.client.Hooks(), c.plan.Partition
	return ledger.ReadBatches(row.Records.Bytes, func(offset int64, value []byte) {
		switch {
		case offset < c.position: // the batch began before the position
			return
		case offset > c.position:
			hooks.Violate("Skipped", fmt.Sprintf("a consumer of %s is given offset %d, and should be given offset %d next", part, offset, c.position))
		case offset >= row.HighWatermark:
			hooks.Violate("ReadAboveHighWatermark", fmt.Sprintf("of %s only what is before offset %d is committed, and a consumer is given offset %d", part, row.HighWatermark, offset))
		}
		hooks.Ledger.Read(part, offset, value)
		saw(offset, value)
		c.position = offset + 1
	})
}
