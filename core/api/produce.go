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
//   - The time allowed is for other replicas, in Kafka. Here the leader's own sync lies in it, so it is at least timeoutLeast.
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
	p := h.produces.take(h)
	p.request, p.message, p.acks = r, m, replica.Acks(m.Acks)
	if r.Facts.Named > h.turns.most {
		r.AnswerIsLong()
		p.leave()
		h.env.Work.Do(func(int) { p.prepareAnswer() }).Then(func(task.Done, error) { h.turns.next(p.comeBack) })
	} else {
		p.prepareAnswer()
		p.begin()
	}
	if p.left > 0 || !p.appended {
		h.env.Loop.Arm(&p.timer, h.env.Loop.Now().Add(timeoutOf(m.TimeoutMs)), p.expired)
	}
}

// timeoutLeast is the shortest time after which a request is answered with REQUEST_TIMED_OUT. Some clients send 0: they want to wait
// for no other replica, and would take what is stored for lost.
const timeoutLeast = time.Second

// timeoutOf returns how long a request waits.
func timeoutOf(ms int32) time.Duration { return max(time.Duration(ms)*time.Millisecond, timeoutLeast) }

// prepareAnswer makes a row for every partition.
func (p *produce) prepareAnswer() {
	topics := p.message.TopicData
	p.response.Responses, p.response.NodeEndpoints = again(p.response.Responses, len(topics)), nil
	for i := range topics {
		answer := &p.response.Responses[i]
		answer.Name, answer.TopicId = topics[i].Name, topics[i].TopicId
		answer.PartitionResponses = again(answer.PartitionResponses, len(topics[i].PartitionData))
		for k := range topics[i].PartitionData {
			row := &answer.PartitionResponses[k]
			row.Default()
			row.Index, row.LogAppendTimeMs = topics[i].PartitionData[k].Index, -1
		}
	}
}

// begin appends what there is room for, and holds the rest.
func (p *produce) begin() {
	held := &p.handlers.held
	if held.isEmpty() {
		p.run()
	}
	if !p.appended && !p.away {
		p.enlistAhead()
	}
	if !p.appended && !p.away {
		p.held = true
		held.add(p)
	}
}

// run appends what was not appended yet. When something can't be appended yet, or others have their turn first, it stops there,
// and appended stays false.
func (p *produce) run() {
	last := p.at + p.handlers.turns.most
	for i := p.topic; i < len(p.message.TopicData); i++ {
		topic := &p.message.TopicData[i]
		for k := p.row; k < len(topic.PartitionData); k++ {
			if p.at == last {
				if mutant.On(mutant.TurnLeavesOut) {
					p.at++
					k++
				}
				p.leaveAt(i, k, p.handlers.turns.next)
				return
			}
			if p.at > 0 && !p.away && p.handlers.env.Probe.Chance(env.SiteTurn) {
				p.leaveAt(i, k, p.handlers.turns.rest)
				return
			}
			row := &p.response.Responses[i].PartitionResponses[k]
			if !p.partition(topic, &topic.PartitionData[k], &p.request.Facts.Records[p.at], row) {
				p.topic, p.row = i, k
				return
			}
			p.at++
		}
		p.row = 0
	}
	p.appended = true
	if p.left == 0 {
		p.finish()
	}
}

// leaveAt has the request go on with that row when it is its turn.
func (p *produce) leaveAt(topic, row int, turn func(func())) {
	p.topic, p.row = topic, row
	p.leave()
	turn(p.comeBack)
}

// produce is one request until it is answered.
type produce struct {
	handlers *Handlers
	request  *wire.Request
	message  *protocol.ProduceRequest
	acks     replica.Acks
	response protocol.ProduceResponse
	waits    []*rowWait // of which so many are in use, and so many of them not over
	used     int
	left     int
	appended bool  // all of it that can be
	topic    int   // where to go on if not: topic, its row, and how many rows were before
	row, at  int   //
	full     error // why it was held
	failed   error // the first error, for acks=0
	timer    task.Timer
	expired  func() // expire
	free     func() // over
	kept     bool   // somebody may look at it when it was answered: it is not used again
	held     bool   // the same, since it is on the list of those that are held
	away     bool   // it goes on by itself, see leave
	late     bool   // the time was up meanwhile
	enlisted []enlisted
}

// partition appends one row's records. False means that it can't yet: there is no room, or they are compressed first.
func (p *produce) partition(topic *protocol.TopicProduceData, data *protocol.PartitionProduceData, facts *record.Facts,
	row *protocol.PartitionProduceResponse,
) bool {
	at, part, err := p.append(topic, data, facts, row)
	if errors.Is(err, storage.ErrBusy) {
		p.full = err
		return false
	}
	if p.away {
		return false
	}
	if err != nil {
		p.fail(row, err)
		p.nameLeader(topic.Name, topic.TopicId, row)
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
		part.AwaitFollowers(p.request.Arrived.Add(timeoutOf(p.message.TimeoutMs)), p.request.Connection().Pause())
	}
	part.Await(at, acks, p.wait(row, part))
	return true
}

// append gives the verdict on one partition's records and appends them, stamped as the topic wants them. When they must be
// compressed anew first, that is begun, and p is away.
func (p *produce) append(topic *protocol.TopicProduceData, data *protocol.PartitionProduceData, facts *record.Facts,
	row *protocol.PartitionProduceResponse,
) (replica.Appended, *replica.Partition, error) {
	h := p.handlers
	if id := p.message.TransactionalId; id.Valid {
		if err := h.check(p.request, OperationWrite, ResourceTransactionalID, id.Value); err != nil {
			return replica.Appended{}, nil, err
		}
	}
	part, err := h.find(p.request, OperationWrite, topic.Name, topic.TopicId, data.Index)
	if err != nil {
		return replica.Appended{}, nil, err
	}
	if protocol.IsInternal(part.Topic) && p.request.Header.ClientId.Value != adminClient {
		return replica.Appended{}, part, fmt.Errorf("%w: %s is written by brokers alone", protocol.ErrInvalidTopicException, part.Topic)
	}
	if !part.IsLeader() {
		return replica.Appended{}, part, protocol.ErrNotLeaderOrFollower
	}
	rules, now := &part.Rules, int64(h.env.Clock.Wall())
	if err := verdict(p.request.Header.RequestApiVersion, p.message, rules, facts, now); err != nil {
		if bad, ok := err.(*badRecords); ok {
			p.nameBad(bad, data, facts)
			return replica.Appended{}, part, nil
		}
		return replica.Appended{}, part, err
	}
	if err := p.enlist(part, facts, p.at); err != nil || p.away {
		return replica.Appended{}, part, err
	}
	if mustRepack(rules, facts) {
		p.repack(&repacking{data: data, facts: facts, codec: rules.Codec, level: rules.Level, most: rules.MessageBytesMax})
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

// adminClient is the client id that may write to internal topics, in Kafka too: for tools that repair them.
const adminClient = "__admin_client"

func (p *produce) fail(row *protocol.PartitionProduceResponse, err error) {
	if p.failed == nil {
		p.failed = err
	}
	row.ErrorCode, row.ErrorMessage = codeOf(err)
	refused := &p.handlers.refused
	refused.Set(row.ErrorCode, refused.At(row.ErrorCode)+1)
	row.BaseOffset, row.LogStartOffset, row.LogAppendTimeMs = -1, -1, -1
	var of *refusal
	if errors.As(err, &of) {
		row.RecordErrors = of.records
	}
}

// nameLeader tells a client that asked the wrong broker whom to ask, and where (KIP-951).
func (p *produce) nameLeader(topic string, id protocol.UUID, row *protocol.PartitionProduceResponse) {
	if row.ErrorCode != protocol.ErrNotLeaderOrFollower || p.request.Header.RequestApiVersion < 10 {
		return
	}
	known, err := p.handlers.known(p.request, OperationWrite, topic, id, row.Index)
	if err != nil {
		return
	}
	row.CurrentLeader = protocol.ProduceLeaderIdAndEpoch{LeaderId: known.Leader, LeaderEpoch: known.LeaderEpoch}
	if node, reached := p.handlers.nodeOf(p.request, known.Leader); reached {
		p.response.NodeEndpoints = withNode(p.response.NodeEndpoints, protocol.ProduceNodeEndpoint(node))
	}
}

// expire answers what still waits: the batches are in the log and may yet be committed. What was held is not.
func (p *produce) expire() {
	if p.away {
		p.late = true
		return
	}
	p.handlers.env.Probe.Sometimes(env.MarkProduceTimedOut)
	p.kept = true // a wait that was given up may still be in its queue
	if !p.appended {
		p.giveUp()
	}
	for _, w := range p.waits[:p.used] {
		if w.row != nil {
			w.wait.GiveUp()
			p.fail(w.row, protocol.ErrRequestTimedOut)
		}
	}
	p.left = 0
	p.finish()
}

// giveUp refuses the rows that were held, or whose turn did not come.
func (p *produce) giveUp() {
	switch wasHeld := p.handlers.held.remove(p); {
	case p.full != nil:
		p.full = fmt.Errorf("%w: %w", protocol.ErrKafkaStorageError, p.full)
	case wasHeld:
		p.full = fmt.Errorf("%w: others wait for room in the journal", protocol.ErrKafkaStorageError)
	default:
		p.full = fmt.Errorf("%w: the records were not appended", protocol.ErrRequestTimedOut)
	}
	for i := p.topic; i < len(p.message.TopicData); i++ {
		rows := p.response.Responses[i].PartitionResponses
		for k := p.row; k < len(rows); k++ {
			p.fail(&rows[k], p.full)
		}
		p.row = 0
	}
	p.appended = true
}

func (p *produce) finish() {
	p.timer.Stop()
	p.response.ThrottleTimeMs = 0 // of a request before, whose memory this is
	p.handlers.quotas.produced(p.request)
	isReusable := !p.kept && !p.held
	if mutant.On(mutant.ProduceReusedEarly) && isReusable && p.request.Arrived < p.handlers.env.Loop.Now() {
		isReusable = false
		defer p.over() // before its answer is encoded, if it comes before an earlier one's
	}
	if isReusable {
		p.request.WhenEncoded(p.free)
	}
	switch {
	case p.acks != replica.AcksNone:
		p.request.Answer(&p.response, nil)
	case p.failed != nil:
		p.request.Refuse(fmt.Errorf("produce with acks=0: %w", p.failed))
	default:
		p.request.AnswerNothing()
	}
}

func refuseProduce(m *protocol.ProduceRequest, err error) *protocol.ProduceResponse {
	return &protocol.ProduceResponse{Responses: rowsFor(m.TopicData, func(t *protocol.TopicProduceData) protocol.TopicProduceResponse {
		return protocol.TopicProduceResponse{Name: t.Name, TopicId: t.TopicId, PartitionResponses: rowsFor(t.PartitionData,
			func(p *protocol.PartitionProduceData) protocol.PartitionProduceResponse {
				row := protocol.NewPartitionProduceResponse()
				row.Index, row.BaseOffset, row.LogStartOffset, row.LogAppendTimeMs = p.Index, -1, -1, -1
				row.ErrorCode, row.ErrorMessage = codeOf(err)
				return row
			})}
	})}
}

func namesInProduce(m *protocol.ProduceRequest, name naming) {
	if m.TransactionalId.Valid {
		name.transaction(m.TransactionalId.Value)
	}
	for i := range m.TopicData {
		t := &m.TopicData[i]
		name.partitions(t.Name, t.TopicId, rowsFor(t.PartitionData, func(p *protocol.PartitionProduceData) int32 { return p.Index }))
	}
}

// leave has the request go on by itself later, with comeBack. Until then the connection's later requests wait, so that what a
// producer sent in order is appended in order.
func (p *produce) leave() {
	p.request.Hold()
	p.kept, p.away = true, true
}

func (p *produce) comeBack() {
	p.away = false
	held := &p.handlers.held
	first := held.isFirst(p)
	if p.late {
		p.expire()
	}
	if first {
		held.again()
	} else if !p.late {
		p.begin()
	}
	if !p.away {
		p.request.Proceed()
	}
}
