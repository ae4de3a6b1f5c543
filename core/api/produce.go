package api

import (
	"errors"
	"fmt"
	"time"

	"barnabas/core/env"
	"barnabas/core/mutant"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/core/storage"
	"barnabas/core/task"
	"barnabas/core/wire"
)

// produce appends record batches to partitions this broker leads.
//
// Key 0, versions 3–13 (flexible from 9); advertised from 0 for librdkafka.
//
//   - acks=all answers when the high watermark passes the batch, acks=1 at the leader's stable end, or when the time is up.
//
//   - A duplicate waits for what the first would have waited for, and answers with its offset (KIP-98, rule S4).
//
//   - The time allowed is for other replicas, in Kafka. Here the leader's own sync lies in it, so it is at least minRequestTimeout.
//
//   - Who asks a broker that does not lead is told from version 10 on who does, and where that is (KIP-951).
//
//   - acks=0 has no answer; an error closes the connection, as in Kafka.
//
//   - When the journal is full only because partition logs lag behind, the request is held, and those after it, so that
//     order is kept and connections are not read: back-pressure, not an error. Held until its time is up it gets
//     KAFKA_STORAGE_ERROR, and nothing of it was appended.
//
//   - When followers fall behind an acks=all producer, its connection starts no further request until
//     they have fetched enough, or for the request's timeout at most (rule S23).
//
//   - A batch is stored byte for byte, but for base offset and leader epoch, with three exceptions: LogAppendTime, a max
//     timestamp or timestamp type that is not what the records say, and the topic's own compression.type. All of them change
//     the CRC too.
func (h *Handlers) produce(r *wire.Request, m *protocol.ProduceRequest) {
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
		h.env.Loop.Arm(&p.timer, h.env.Loop.Now().Add(requestTimeout(m.TimeoutMs)), p.onExpire)
	}
}

// minRequestTimeout is the shortest time after which a request is answered with REQUEST_TIMED_OUT. Some clients send 0: they want to wait
// for no other replica, and would take what is stored for lost.
const minRequestTimeout = time.Second

// requestTimeout returns how long a request waits.
func requestTimeout(ms int32) time.Duration {
	return max(time.Duration(ms)*time.Millisecond, minRequestTimeout)
}

// prepareResponse makes a row for every partition.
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

// start appends what there is room for, and holds the rest.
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

// appendRemaining appends what was not appended yet. When something can't be appended yet, or others have their turn first, it stops there,
// and appended stays false.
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
			if p.nextBatch > 0 && !p.isSuspended && p.handlers.env.Probe.Chance(env.BuggifyYieldInRequest) {
				p.suspendAt(i, k, p.handlers.slicer.enqueueDelayed)
				return
			}
			row := &p.response.Responses[i].PartitionResponses[k]
			if !p.producePartition(topic, &topic.PartitionData[k], &p.request.Facts.Records[p.nextBatch], row) {
				p.nextTopic, p.nextPartition = i, k
				return
			}
			p.nextBatch++
		}
		p.nextPartition = 0
	}
	p.appended = true
	if p.pending == 0 {
		p.finish()
	}
}

// suspendAt has the request go on with that row when it is its turn.
func (p *produceOp) suspendAt(topic, row int, slice func(func())) {
	p.nextTopic, p.nextPartition = topic, row
	p.suspend()
	slice(p.resume)
}

// produceOp is one request until it is answered.
type produceOp struct {
	handlers                 *Handlers
	request                  *wire.Request
	message                  *protocol.ProduceRequest
	acks                     replica.Acks
	response                 protocol.ProduceResponse
	waits                    []*partitionWait // of which so many are in use, and so many of them not over
	waitsUsed                int
	pending                  int
	appended                 bool  // all of it that can be
	nextTopic                int   // where to go on if not: topic, its row, and how many rows were before
	nextPartition, nextBatch int   //
	busyErr                  error // why it was held
	firstErr                 error // the first error, for acks=0
	timer                    task.Timer
	onExpire                 func() // expire
	onEncoded                func() // over
	retained                 bool   // somebody may look at it when it was answered: it is not used again
	isQueued                 bool   // the same, since it is on the list of those that are held
	isSuspended              bool   // it goes on by itself, see leave
	expiredWhileSuspended    bool   // the time was up meanwhile
	verifications            []txnVerification
}

// producePartition appends one row's records. False means that it can't yet: there is no room, or they are compressed first.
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
		p.fail(row, err)
		p.setLeaderHint(topic.Name, topic.TopicId, row)
		return true
	}
	row.BaseOffset, row.LogStartOffset = int64(at.Base), int64(part.Log.Start())
	acks := p.acks
	if facts.Attributes.IsTransactional() {
		acks = replica.AcksAll // what is committed with the transaction must not be lost
	}
	if acks == replica.AcksNone {
		acks = replica.AcksLeader // nobody is told, but the frame is held until then: a slow disk slows the client down
	}
	if acks == replica.AcksAll && !at.Duplicate && part.Charge(len(data.Records.Bytes)) {
		part.AwaitFollowers(p.request.Arrived.Add(requestTimeout(p.message.TimeoutMs)), p.request.Connection().Pause())
	}
	part.Await(at, acks, p.newWait(row, part))
	return true
}

// append gives the verdict on one partition's records and appends them, stamped as the topic wants them. When they must be
// compressed anew first, that is begun, and p is away.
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
		return replica.Appended{}, part, fmt.Errorf("%w: %s is written by brokers alone", protocol.ErrInvalidTopicException, part.Topic)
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
	if err := p.verifyTxn(part, facts, p.nextBatch); err != nil || p.isSuspended {
		return replica.Appended{}, part, err
	}
	if needsRecompression(rules, facts) {
		p.recompress(&recompression{data: data, facts: facts, codec: rules.Codec, level: rules.Level, maxBytes: rules.MessageBytesMax})
		return replica.Appended{}, part, nil
	}
	if facts.Length > rules.SegmentBytesMax {
		return replica.Appended{}, part, fmt.Errorf("%w: a batch of %d bytes, segment.bytes is %d",
			protocol.ErrRecordListTooLarge, facts.Length, rules.SegmentBytesMax)
	}
	timestamp := facts.MaxSeen
	if rules.LogAppendTime {
		timestamp, row.LogAppendTimeMs = now, now
	}
	record.Stamp(data.Records.Bytes, &facts.Header, rules.LogAppendTime, timestamp)
	facts.Changed = true // there may be no room yet, and another verdict later
	if mutant.On(mutant.JudgedAsSent) {
		facts.Changed = false
	}
	at, err := part.Append(data.Records.Bytes, facts.Header, p.acks)
	if at.Duplicate && rules.LogAppendTime {
		row.LogAppendTimeMs = at.Timestamp // that of the records that are there
	}
	return at, part, err
}

// adminClientID is the client id that may write to internal topics, in Kafka too: for tools that repair them.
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
	}
}

// setLeaderHint tells a client that asked the wrong broker whom to ask, and where (KIP-951).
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

// expire answers what still waits: the batches are in the log and may yet be committed. What was held is not.
func (p *produceOp) expire() {
	if p.isSuspended {
		p.expiredWhileSuspended = true
		return
	}
	p.handlers.env.Probe.Sometimes(env.ProbeProduceTimedOut)
	p.retained = true // a wait that was given up may still be in its queue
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

// failRemaining refuses the rows that were held, or whose turn did not come.
func (p *produceOp) failRemaining() {
	switch wasHeld := p.handlers.backpressure.remove(p); {
	case p.busyErr != nil:
		p.busyErr = fmt.Errorf("%w: %w", protocol.ErrKafkaStorageError, p.busyErr)
	case wasHeld:
		p.busyErr = fmt.Errorf("%w: others wait for room in the journal", protocol.ErrKafkaStorageError)
	default:
		p.busyErr = fmt.Errorf("%w: the records were not appended", protocol.ErrRequestTimedOut)
	}
	for i := p.nextTopic; i < len(p.message.TopicData); i++ {
		rows := p.response.Responses[i].PartitionResponses
		for k := p.nextPartition; k < len(rows); k++ {
			p.fail(&rows[k], p.busyErr)
		}
		p.nextPartition = 0
	}
	p.appended = true
}

func (p *produceOp) finish() {
	p.timer.Stop()
	p.response.ThrottleTimeMs = 0 // of a request before, whose memory this is
	p.handlers.quotas.recordProduce(p.request)
	isReusable := !p.retained && !p.isQueued
	if mutant.On(mutant.ProduceReusedEarly) && isReusable && p.request.Arrived < p.handlers.env.Loop.Now() {
		isReusable = false
		defer p.recycle() // before its answer is encoded, if it comes before an earlier one's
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

// suspend has the request go on by itself later, with resume. Until then the connection's later requests wait, so that what a
// producer sent in order is appended in order.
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
