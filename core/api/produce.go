package api

import (
	"errors"
	"fmt"
	"time"

	"barnabas/core/internal/txnfence"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/simhook"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// produce appends record batches to partitions that this broker leads.
//
// Key 0, versions 3–13 (flexible from 9); advertised from 0 for librdkafka.
//
//   - acks=all completes when the high watermark passes the batch, and acks=1 when the leader's
//     durable end offset does, unless the request times out first.
//   - A duplicate batch waits like the original and returns the original's offset (KIP-98, rule
//     S4). Unlike in Kafka, a transactional one must also have the original's keys and values.
//   - In Kafka the timeout covers only replication. Here it also covers the leader's sync, so it is
//     at least minRequestTimeout.
//   - From version 10, a broker that is not the leader names the current leader and its endpoint
//     (KIP-951).
//   - A producer that is new to the partition gets POLICY_VIOLATION if the broker is at
//     producer.state.max.entries (rule A6).
//   - Before version 12, a batch that may belong to an earlier transaction must be retried (rule S35).
//   - Unlike in Kafka, the successors of a batch with a retriable error get one too (rule S67).
//   - acks=0 has no response. An error closes the connection, as in Kafka.
//   - If the journal is full only because writeback to the partition logs lags, this and later
//     requests are queued in order, and their connections are not read. This is backpressure, not
//     an error. Batches still queued at the timeout fail with KAFKA_STORAGE_ERROR and are not
//     appended.
//   - If followers fall behind an acks=all producer, its connection is paused until they have
//     fetched enough, for at most the request's timeout (rule S23).
//   - A batch is stored byte for byte except for its base offset and leader epoch. It is rewritten,
//     with a new CRC, in three cases: LogAppendTime, a max timestamp or timestamp type that
//     contradicts the records, and a topic with its own compression.type.
func (h *Handlers) produce(r *wire.Request, m *protocol.ProduceRequest) {
	h.recordWrites(r, m)
	p := h.producePool.get(h)
	p.request, p.message, p.acks = r, m, replica.Acks(m.Acks)
	if r.Facts.Named > h.slicer.budget {
		r.EncodeOffLoop()
		p.suspend()
		h.env.Work.Do(func(int) { p.prepareResponse() }).Then(func(task.Done, error) { h.slicer.enqueue(p.resume) })
	} else {
		p.prepareResponse()
		p.start()
	}
	if p.pending > 0 || !p.appended {
		deadline := h.env.Loop.Now().Add(requestTimeout(m.TimeoutMs))
		if p.isQueued {
			deadline = p.backpressureDeadline()
		}
		h.env.Loop.Arm(&p.timer, deadline, p.onExpire)
	}
}

// backpressureDeadline counts the timeout from when the request was read, so that the waits of
// pipelined requests do not add up.
func (p *produceOp) backpressureDeadline() task.Instant {
	return p.request.Received().Add(requestTimeout(p.message.TimeoutMs))
}

// minRequestTimeout is the lower bound on a request's timeout. Some clients send 0 to avoid waiting
// for replicas, and would treat stored records as lost after a REQUEST_TIMED_OUT.
const minRequestTimeout = time.Second

// requestTimeout converts a request's TimeoutMs, raising it to minRequestTimeout.
func requestTimeout(ms int32) time.Duration {
	return max(time.Duration(ms)*time.Millisecond, minRequestTimeout)
}

// prepareResponse allocates a result for every partition.
func (p *produceOp) prepareResponse() {
	topics := p.message.TopicData
	p.response.Responses, p.response.NodeEndpoints = resize(p.response.Responses, len(topics)), nil
	for i := range topics {
		response := &p.response.Responses[i]
		response.Name, response.TopicId = topics[i].Name, topics[i].TopicId
		response.PartitionResponses = resize(response.PartitionResponses, len(topics[i].PartitionData))
		for k := range topics[i].PartitionData {
			row := &response.PartitionResponses[k]
			row.Default()
			row.Index, row.LogAppendTimeMs = topics[i].PartitionData[k].Index, -1
		}
	}
}

// start appends as much as the journal accepts, and queues the rest for backpressure.
func (p *produceOp) start() {
	held := &p.handlers.backpressure
	if held.isEmpty() {
		p.appendRemaining()
	}
	if !p.appended && !p.isSuspended {
		p.verifyRemaining()
	}
	if !p.appended && !p.isSuspended {
		p.isQueued = true
		held.add(p)
	}
}

// appendRemaining appends the batches that are not appended yet. If a batch has to wait or the time
// slice ends, it stops there and leaves appended false.
func (p *produceOp) appendRemaining() {
	last := p.nextBatch + p.handlers.slicer.budget
	for i := p.nextTopic; i < len(p.message.TopicData); i++ {
		topic := &p.message.TopicData[i]
		for k := p.nextPartition; k < len(topic.PartitionData); k++ {
			if p.nextBatch == last {
				if mutant.On(mutant.TurnLeavesOut) {
					p.nextBatch++
					k++
				}
				p.suspendAt(i, k, p.handlers.slicer.enqueue)
				return
			}
			if p.nextBatch > 0 && !p.isSuspended && p.handlers.env.Probe.Chance(simhook.BuggifyYieldInRequest) {
				p.suspendAt(i, k, p.handlers.slicer.enqueueDelayed)
				return
			}
			row := &p.response.Responses[i].PartitionResponses[k]
			if !p.producePartition(topic, &topic.PartitionData[k], &p.request.Facts.Records[p.nextBatch], row) {
				p.nextTopic, p.nextPartition = i, k
				return
			}
			topic.PartitionData[k].Records.Bytes = nil // a recompressed batch is outside the request's memory
			p.nextBatch++
		}
		p.nextPartition = 0
	}
	p.appended = true
	if p.pending == 0 {
		p.finish()
	}
}

// suspendAt suspends the request at the given topic and partition index, and schedules its
// resumption with slice.
func (p *produceOp) suspendAt(topic, row int, slice func(func())) {
	p.nextTopic, p.nextPartition = topic, row
	p.suspend()
	slice(p.resume)
}

// produceOp is an in-progress Produce request.
type produceOp struct {
	handlers                 *Handlers
	request                  *wire.Request
	message                  *protocol.ProduceRequest
	acks                     replica.Acks
	response                 protocol.ProduceResponse
	waits                    []*partitionWait // waitsUsed of them are in use, and pending of those are incomplete
	waitsUsed                int
	pending                  int
	appended                 bool // every batch was appended or has failed
	nextTopic                int  // resume position: topic index, partition index within it, and overall batch index
	nextPartition, nextBatch int
	busyErr                  error // why the journal did not accept the next batch
	firstErr                 error // the first error, for acks=0
	timer                    task.Timer
	onExpire                 func() // expire, bound once
	onEncoded                func() // recycle, bound once
	retained                 bool   // still referenced after the response, so not returned to the pool
	isQueued                 bool   // in the backpressure queue, so not returned to the pool either
	isSuspended              bool   // waiting for asynchronous work that will call resume
	expiredWhileSuspended    bool
	verifications            []txnVerification
	measured                 *record.Facts // the last batch that measureRecords has checked
	compared                 *record.Facts // the last batch that compareRetry has suspended the request for
	recordErrors             int           // in the response so far
}

// producePartition appends one partition's batch. It returns false if the batch has to wait for
// journal space, or if the request was suspended.
func (p *produceOp) producePartition(topic *protocol.TopicProduceData, data *protocol.PartitionProduceData, facts *record.Facts,
	row *protocol.PartitionProduceResponse,
) bool {
	at, part, err := p.append(topic, data, facts, row)
	if errors.Is(err, storage.ErrBusy) {
		p.busyErr = err
		return false
	}
	if p.isSuspended {
		return false
	}
	if err != nil {
		p.fail(row, p.retryIfPipelined(err, topic, data.Index, facts))
		p.setLeaderHint(topic.Name, topic.TopicId, row)
	}
	p.recordOutcome(topic, facts, row)
	if err != nil {
		return true
	}
	row.BaseOffset, row.LogStartOffset = int64(at.Base), int64(part.Log.Start())
	if mutant.On(mutant.EndOffsetAcknowledged) {
		row.BaseOffset = int64(at.End)
	}
	acks := p.acks
	if facts.Attributes.IsTransactional() {
		acks = replica.AcksAll // records of a committed transaction must not be lost
	}
	if acks == replica.AcksNone {
		acks = replica.AcksLeader // no response is sent, but holding the frame lets a slow disk throttle the client
	}
	if acks == replica.AcksAll && !at.Duplicate && part.Charge(len(data.Records.Bytes)) {
		part.AwaitFollowers(p.backpressureDeadline(), p.request.Connection().Pause())
	}
	part.Await(at, acks, p.newWait(row, part))
	return true
}

// append validates one partition's batch, sets its timestamps according to the topic config, and
// appends it. If the batch first needs transaction verification or work off the event loop, such as
// recompression, append starts that and suspends p.
func (p *produceOp) append(topic *protocol.TopicProduceData, data *protocol.PartitionProduceData, facts *record.Facts,
	row *protocol.PartitionProduceResponse,
) (replica.Appended, *replica.Partition, error) {
	h := p.handlers
	if id := p.message.TransactionalId; id.Valid {
		if err := h.check(p.request, OperationWrite, ResourceTransactionalID, id.Value); err != nil {
			return replica.Appended{}, nil, err
		}
	}
	part, err := h.findReplica(p.request, OperationWrite, topic.Name, topic.TopicId, data.Index)
	if err != nil {
		return replica.Appended{}, nil, err
	}
	if protocol.IsInternal(part.Topic) && p.request.Header.ClientId.Value != adminClientID {
		return replica.Appended{}, part, fmt.Errorf("%w: clients cannot produce to internal topic %q", protocol.ErrInvalidTopicException, part.Topic)
	}
	if !part.IsLeader() {
		return replica.Appended{}, part, protocol.ErrNotLeaderOrFollower
	}
	rules, now := &part.Rules, int64(h.env.Clock.Wall())
	if err := validateBatch(p.request.Header.RequestApiVersion, p.message, rules, facts, now); err != nil {
		if bad, ok := err.(*invalidRecordsError); ok {
			p.collectRecordErrors(bad, data, facts)
			return replica.Appended{}, part, nil
		}
		return replica.Appended{}, part, err
	}
	if p.measured != facts && mayHaveOversizedRecord(rules, facts) {
		p.measureRecords(rules.RecordBytesMax, data, facts)
		return replica.Appended{}, part, nil
	}
	if err := p.verifyTxn(part, facts, p.nextBatch); err != nil || p.isSuspended {
		return replica.Appended{}, part, err
	}
	// The request may have waited, so the fence is asked again each time that it gets here.
	isFenced := facts.Attributes.IsTransactional() && p.request.Header.RequestApiVersion < produceAddsPartitionsSince
	if mutant.On(mutant.LateBatchAccepted) {
		isFenced = false
	}
	var fenced txnfence.Request
	if isFenced {
		fenced = fenceRequest(p.request, facts.ProducerEpoch, facts.BaseSequence)
		if !part.AdmitRequest(facts.ProducerID, &fenced) {
			return replica.Appended{}, part, h.rejectAsLate(p.request, facts.ProducerID)
		}
	}
	if err := p.checkPredecessor(part, topic, facts); err != nil {
		return replica.Appended{}, part, err
	}
	p.compareRetry(part, data.Records.Bytes, facts)
	if p.isSuspended {
		return replica.Appended{}, part, nil
	}
	if needsRecompression(rules, facts) {
		p.recompress(&recompression{data: data, facts: facts, codec: rules.Codec, level: rules.Level, maxBytes: rules.MessageBytesMax})
		return replica.Appended{}, part, nil
	}
	if facts.Length > rules.SegmentBytesMax {
		return replica.Appended{}, part, fmt.Errorf("%w: batch of %d bytes exceeds segment.bytes=%d",
			protocol.ErrRecordListTooLarge, facts.Length, rules.SegmentBytesMax)
	}
	timestamp := facts.MaxSeen
	if rules.LogAppendTime {
		timestamp = int64(part.StampTime())
		row.LogAppendTimeMs = timestamp
	}
	record.Stamp(data.Records.Bytes, &facts.Header, rules.LogAppendTime, timestamp)
	facts.Changed = true // if the journal is full, the modified batch will be validated again
	if mutant.On(mutant.JudgedAsSent) {
		facts.Changed = false
	}
	at, err := part.Append(data.Records.Bytes, facts.Header, p.acks)
	if err == nil && isFenced {
		part.AcceptRequest(facts.ProducerID, &fenced)
	}
	if errors.Is(err, protocol.ErrPolicyViolation) {
		h.logRejection(p.request, err)
	}
	if at.Duplicate && rules.LogAppendTime {
		row.LogAppendTimeMs = at.Timestamp // the timestamp of the original batch
	}
	return at, part, err
}

// adminClientID is the client ID that may write to internal topics, as in Kafka. Repair tools use
// it.
const adminClientID = "__admin_client"

func (p *produceOp) fail(row *protocol.PartitionProduceResponse, err error) {
	if p.firstErr == nil {
		p.firstErr = err
	}
	row.ErrorCode, row.ErrorMessage = errorCode(err)
	rejected := &p.handlers.produceErrors
	rejected.Set(row.ErrorCode, rejected.At(row.ErrorCode)+1)
	row.BaseOffset, row.LogStartOffset, row.LogAppendTimeMs = -1, -1, -1
	var of *recordErrors
	if errors.As(err, &of) {
		row.RecordErrors = of.records
		p.recordErrors += len(of.records)
	}
}

// setLeaderHint adds the current leader and its endpoint to a NOT_LEADER_OR_FOLLOWER result
// (KIP-951).
func (p *produceOp) setLeaderHint(topic string, id protocol.UUID, row *protocol.PartitionProduceResponse) {
	if row.ErrorCode != protocol.ErrNotLeaderOrFollower || p.request.Header.RequestApiVersion < 10 {
		return
	}
	known, err := p.handlers.lookupPartition(p.request, OperationWrite, topic, id, row.Index)
	if err != nil {
		return
	}
	row.CurrentLeader = protocol.ProduceLeaderIdAndEpoch{LeaderId: known.Leader, LeaderEpoch: known.LeaderEpoch}
	if node, reached := p.handlers.nodeEndpoint(p.request, known.Leader); reached {
		p.response.NodeEndpoints = appendUnique(p.response.NodeEndpoints, protocol.ProduceNodeEndpoint(node))
	}
}

// expire fails all incomplete partitions. Appended batches stay in the log and may still be
// committed. Queued batches were never appended.
func (p *produceOp) expire() {
	if p.isSuspended {
		p.expiredWhileSuspended = true
		return
	}
	p.handlers.env.Probe.Hit(simhook.ProbeProduceTimedOut)
	p.retained = true // a canceled wait may still be in its partition's queue
	if !p.appended {
		p.failRemaining()
	}
	for _, w := range p.waits[:p.waitsUsed] {
		if w.result != nil {
			w.wait.Cancel()
			p.fail(w.result, protocol.ErrRequestTimedOut)
		}
	}
	p.pending = 0
	p.finish()
}

// failRemaining fails the partitions that were not appended because of backpressure or time
// slicing.
func (p *produceOp) failRemaining() {
	switch wasHeld := p.handlers.backpressure.remove(p); {
	case p.busyErr != nil:
		p.busyErr = fmt.Errorf("%w: %w", protocol.ErrKafkaStorageError, p.busyErr)
	case wasHeld:
		p.busyErr = fmt.Errorf("%w: earlier requests are waiting for journal space", protocol.ErrKafkaStorageError)
	default:
		p.busyErr = fmt.Errorf("%w: the records were not appended", protocol.ErrRequestTimedOut)
	}
	for i := p.nextTopic; i < len(p.message.TopicData); i++ {
		rows := p.response.Responses[i].PartitionResponses
		for k := p.nextPartition; k < len(rows); k++ {
			p.fail(&rows[k], p.busyErr)
			p.recordOutcome(&p.message.TopicData[i], &p.request.Facts.Records[p.nextBatch], &rows[k])
			p.nextBatch++
		}
		p.nextPartition = 0
	}
	p.appended = true
}

func (p *produceOp) finish() {
	p.timer.Stop()
	p.response.ThrottleTimeMs = 0 // may be left over from the previous use of this pooled response
	p.handlers.quotas.recordProduce(p.request)
	isReusable := !p.retained && !p.isQueued
	if mutant.On(mutant.ProduceReusedEarly) && isReusable && p.request.Arrived < p.handlers.env.Loop.Now() {
		isReusable = false
		defer p.recycle() // too early if the response still waits behind an earlier one
	}
	if isReusable {
		p.request.OnEncoded(p.onEncoded)
	}
	switch {
	case p.acks != replica.AcksNone:
		p.request.Respond(&p.response, nil)
	case p.firstErr != nil:
		p.request.CloseConnection(fmt.Errorf("produce with acks=0: %w", p.firstErr))
	default:
		p.request.SkipResponse()
	}
}

func rejectProduce(m *protocol.ProduceRequest, err error) *protocol.ProduceResponse {
	return &protocol.ProduceResponse{Responses: mapSlice(m.TopicData, func(t *protocol.TopicProduceData) protocol.TopicProduceResponse {
		return protocol.TopicProduceResponse{Name: t.Name, TopicId: t.TopicId, PartitionResponses: mapSlice(t.PartitionData,
			func(p *protocol.PartitionProduceData) protocol.PartitionProduceResponse {
				row := protocol.NewPartitionProduceResponse()
				row.Index, row.BaseOffset, row.LogStartOffset, row.LogAppendTimeMs = p.Index, -1, -1, -1
				row.ErrorCode, row.ErrorMessage = errorCode(err)
				return row
			})}
	})}
}

func produceResources(m *protocol.ProduceRequest, name resourceVisitor) {
	if m.TransactionalId.Valid {
		name.transaction(m.TransactionalId.Value)
	}
	for i := range m.TopicData {
		t := &m.TopicData[i]
		name.partitions(t.Name, t.TopicId, mapSlice(t.PartitionData, func(p *protocol.PartitionProduceData) int32 { return p.Index }))
	}
}

// suspend marks the request as waiting for asynchronous work that will call resume. The connection
// is paused until then, so that a producer's batches are appended in order.
func (p *produceOp) suspend() {
	p.request.PauseConnection()
	p.retained, p.isSuspended = true, true
}

func (p *produceOp) resume() {
	p.isSuspended = false
	held := &p.handlers.backpressure
	first := held.isFirst(p)
	if p.expiredWhileSuspended {
		p.expire()
	}
	if first {
		held.resume()
	} else if !p.expiredWhileSuspended {
		p.start()
	}
	if !p.isSuspended {
		p.request.ResumeConnection()
	}
}
