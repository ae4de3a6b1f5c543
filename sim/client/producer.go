package client

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/ledger"
	"barnabas/sim/plan"
	"barnabas/sim/witness"
)

// ProducerPlan is what one producer does.
type ProducerPlan struct {
	plan.Producer
	Partition   ledger.Partition
	DurableAcks bool         // an acknowledgement is for good
	StopAt      task.Instant // what was not sent by then is not sent at all
}

// maxInFlight is how many batches a producer keeps in flight, and as many as a broker remembers.
const maxInFlight = 5

// Producer is one running producer.
type Producer struct {
	client      *Client
	plan        ProducerPlan
	incarnation uint64 // of the topic
	ledgerID    uint32
	id          int64
	epoch       int16
	sequence    int32
	queue       []*producerBatch // in order; the first is the oldest without an answer
	windowOpen  *task.Signal
	stopped     bool
	needsNewID  bool   // brokers have forgotten it
	hasAck      bool   // a batch was acknowledged
	abandoned   bool   // nothing more is sent: the topic is deleted
	batchCount  uint64 // batches
	timeout     time.Duration
	noAcks      *noAcksConn // the present connection of one with acks=0, or nil
}

// producerBatch is one batch until it is acknowledged or given up.
type producerBatch struct {
	values        []ledger.Value
	bytes         []byte
	done          bool
	responded     *task.Signal // an answer came
	inFlight      int          // requests under way
	lastResult    produceResult
	maxRetries    int
	sent          witness.Sent
	index         uint64 // so many were made before
	indeterminate bool   // some request may have had an effect that was not told
	plan          *plan.Send
}

// produceResult is how a request ended.
type produceResult struct {
	address    string
	code       protocol.Error
	message    string // what the broker said of it
	baseOffset int64
	err        error
}

func (c *Client) startProducer(plan ProducerPlan, i uint64) *Producer {
	p := &Producer{
		client: c, plan: plan, incarnation: i, windowOpen: task.NewSignal(c.env.Loop), id: record.NoProducer, epoch: -1,
		timeout: time.Second + time.Duration(i%100)*time.Millisecond, sequence: c.FirstSequence(plan.ID, i),
	}
	p.register()
	c.Go("produce", p.run)
	return p
}

// register tells those who judge of a producer: order and duplicates are promised within it.
func (p *Producer) register() {
	hooks := p.client.Hooks()
	class := ledger.ProducerClass{Partition: p.plan.Partition, Idempotent: p.plan.Idempotent && !hooks.MayResetProducerState, DurableAcks: p.plan.DurableAcks, NoRetries: p.plan.Acks == 0}
	p.ledgerID = hooks.Ledger.AddProducer(class)
	class.Idempotent = class.Idempotent && !hooks.ProducerIDsExpire
	hooks.Witness.AddProducer(class)
}

// Partition returns the partition that it writes to.
func (p *Producer) Partition() ledger.Partition { return p.plan.Partition }

// Settled says whether the producer has stopped and everything it sent was answered or given up.
func (p *Producer) Settled() bool { return p.stopped && len(p.queue) == 0 }

// Oldest returns the number of the oldest batch that has no answer yet, if there is one.
func (p *Producer) Oldest() (number uint64, waits bool) {
	if len(p.queue) == 0 {
		return 0, false
	}
	return p.queue[0].index, true
}

// Abandon has the producer forget what has no answer and send nothing more: its topic is about to go.
func (p *Producer) Abandon() {
	p.abandoned = true
	p.dropPending()
}

// Pending describes what has no answer.
func (p *Producer) Pending() string {
	if len(p.queue) == 0 {
		return fmt.Sprintf("producer %d of %s has not stopped", p.ledgerID, p.plan.Partition)
	}
	last := p.queue[0].lastResult
	return fmt.Sprintf("producer %d of %s waits for value %s: %v %s %v", p.ledgerID, p.plan.Partition, p.queue[0].values[0],
		last.code, last.message, last.err)
}

func (p *Producer) run(t *task.Task) {
	c := p.client
	if p.plan.Idempotent {
		p.initProducerID(t)
	}
	for i := range p.plan.Sends {
		send := &p.plan.Sends[i]
		t.Sleep(task.Instant(0).Add(send.At))
		for len(p.queue) >= p.window() && !p.abandoned && !p.needsNewID {
			p.windowOpen.Wait(t, task.Never)
		}
		if p.needsNewID && !p.abandoned {
			p.restartWithNewID(t)
		}
		address, topicID := c.Leader(t, p.plan.Partition)
		if p.abandoned || c.Now() >= p.plan.StopAt {
			break
		}
		b := p.newBatch(send)
		if p.plan.Acks == 0 {
			p.sendWithoutAcks(b, address, topicID)
			continue
		}
		p.send(b, address, topicID, false)
		c.Go("a batch", func(t *task.Task) { p.deliver(t, b) })
	}
	p.stopped = true
}

// window is how many batches may be in flight. A broker that has never seen a producer takes any sequence for its first
// (as Kafka does for producers without transactions), so until the first batch is acknowledged there is but one.
func (p *Producer) window() int {
	if p.plan.Alternates || p.plan.Idempotent && !p.hasAck {
		return 1
	}
	return maxInFlight
}

// maxOutOfOrderErrors is after how many answers that its sequence leaves a gap a producer believes it: the brokers have forgotten what
// it sent, and it begins anew under another id, as clients do (KIP-360). It counts only where brokers may forget. To those who
// judge it is another producer then: a request under the old id may be on its way still, and brokers that know nothing of that
// id take any sequence.
const maxOutOfOrderErrors = 20

func (p *Producer) restartWithNewID(t *task.Task) {
	p.client.Hooks().Probe("producer-began-anew")
	p.needsNewID, p.hasAck, p.sequence = false, false, p.client.FirstSequence(p.plan.ID, p.incarnation, p.batchCount)
	p.register()
	p.initProducerID(t)
}

// dropPending has the producer forget what has no answer.
func (p *Producer) dropPending() {
	for _, b := range p.queue {
		b.done = true
		b.responded.Raise()
	}
	p.queue = nil
	p.windowOpen.Raise()
}

// initProducerID gets a producer id.
func (p *Producer) initProducerID(t *task.Task) {
	c := p.client
	for !p.abandoned {
		address := c.RandomBroker()
		request := protocol.NewInitProducerIdRequest()
		request.TransactionalId = protocol.NullString{}
		request.TransactionTimeoutMs, request.ProducerId, request.ProducerEpoch = 60000, -1, -1
		reply, err := c.SharedConn(address, true).Send(request, 4, RequestTimeout).Wait(t)
		c.Hooks().CountOperation()
		if err == nil {
			response := reply.Message.(*protocol.InitProducerIdResponse)
			p.id, p.epoch = response.ProducerId, response.ProducerEpoch
			code := response.ErrorCode
			reply.Release()
			if code == protocol.ErrNone {
				c.Hooks().Ledger.RecordProducerID(p.id)
				return
			}
		}
		c.BackOff(t)
	}
}

// newBatch makes a batch and puts it at the end of the queue.
func (p *Producer) newBatch(send *plan.Send) *producerBatch {
	c := p.client
	b := &producerBatch{responded: task.NewSignal(c.env.Loop), plan: send, index: p.batchCount}
	builder := record.NewBuilder(make([]byte, 0, 512), 0, -1)
	if p.plan.Idempotent {
		builder.SetProducer(p.id, p.epoch, p.sequence)
	}
	now := c.Hooks().WallClock()
	for i := range send.Records {
		at := now - int64(c.Random(4, streamTimestamp, p.plan.ID, p.incarnation, send.ID, i))
		v := c.Hooks().Ledger.Issue(p.ledgerID, at)
		value := make([]byte, ledger.ValueBytes+int(c.Random(send.Bytes, streamBatch, p.plan.ID, p.incarnation, send.ID, i)))
		v.Encode(value)
		builder.Append(at, nil, value)
		b.values = append(b.values, v)
	}
	p.sequence = SequenceAfter(p.sequence, int32(send.Records))
	b.bytes = p.compress(builder.Finish(0))
	if c.Random(4, streamRetries, p.plan.ID, p.incarnation, send.ID) == 0 {
		b.maxRetries = 1 // a producer that is not idempotent gives up after so many retries
	}
	p.batchCount++
	p.queue = append(p.queue, b)
	b.sent = c.Hooks().Witness.Send(b.values)
	return b
}

// produceRequest returns the request that carries the batch.
func (p *Producer) produceRequest(b *producerBatch, topicID protocol.UUID) *protocol.ProduceRequest {
	request := protocol.NewProduceRequest()
	request.Acks, request.TimeoutMs = p.plan.Acks, int32(p.timeout.Milliseconds())
	data := protocol.TopicProduceData{PartitionData: []protocol.PartitionProduceData{{
		Index: p.plan.Partition.Index, Records: protocol.Records{Bytes: b.bytes},
	}}}
	if p.plan.Version >= 13 {
		data.TopicId = topicID
	} else {
		data.Name = p.plan.Partition.Topic
	}
	request.TopicData = []protocol.TopicProduceData{data}
	return request
}

// send sends the batch on one of the two connections.
func (p *Producer) send(b *producerBatch, address string, topicID protocol.UUID, second bool) {
	c := p.client
	request := p.produceRequest(b, topicID)
	b.inFlight++
	c.Hooks().Ledger.Sent(p.plan.Partition, b.values, len(b.bytes))
	sentAt, was := c.Now(), c.Leadership(p.plan.Partition, address)
	c.enqueueProduce(produceRoute{address, second, p.plan.Acks, p.plan.Version}, request, func(row *protocol.PartitionProduceResponse, err error) {
		b.inFlight--
		b.lastResult = produceResult{address: address, err: err}
		if err == nil {
			b.lastResult.code, b.lastResult.baseOffset, b.lastResult.message = row.ErrorCode, row.BaseOffset, row.ErrorMessage.Value
			p.checkStorageError(row, c.Now().Sub(sentAt))
			p.checkErrorJustified(row, was, sentAt)
		}
		if err != nil || linearizability.OutcomeOf(int16(b.lastResult.code)) == linearizability.Unknown {
			b.indeterminate = true
		}
		p.handleResult(b)
		b.responded.Raise()
	})
}

// checkStorageError looks at what was refused for want of room. A journal that only waits for partition logs holds producers back
// for as long as they have asked for; errors are for what does not go away by itself, as a full disk.
func (p *Producer) checkStorageError(row *protocol.PartitionProduceResponse, after time.Duration) {
	hooks := p.client.Hooks()
	if row.ErrorCode == protocol.ErrKafkaStorageError && !hooks.DiskMayFail && !hooks.DiskMayFill && after < p.timeout {
		hooks.Violate("UnexpectedError", fmt.Sprintf("produce to %s: %v after %v of %v, on a sound disk: %s",
			p.plan.Partition, row.ErrorCode, after, p.timeout, row.ErrorMessage.Value))
	}
}

// handleResult looks at an answer.
func (p *Producer) handleResult(b *producerBatch) {
	hooks := p.client.Hooks()
	o := b.lastResult
	if o.err != nil {
		hooks.Probe("produce-no-answer")
		return
	}
	hooks.CountResponse("produce", o.code)
	switch o.code {
	case protocol.ErrNone:
		p.hasAck = true
		if !b.done || p.plan.Idempotent {
			hooks.Ledger.Ack(b.values, o.baseOffset)
			hooks.Witness.Acked(b.sent, o.baseOffset)
		}
		if !b.done {
			hooks.Acked()
			p.complete(b)
		}
	case protocol.ErrNotLeaderOrFollower, protocol.ErrRequestTimedOut, protocol.ErrUnknownTopicOrPartition,
		protocol.ErrUnknownTopicId, protocol.ErrNotEnoughReplicas, protocol.ErrOutOfOrderSequenceNumber,
		protocol.ErrKafkaStorageError: // there is no room for a while; nothing was appended
	default:
		hooks.Violate("UnexpectedError", fmt.Sprintf("produce to %s: %v", p.plan.Partition, o.code))
		p.complete(b)
	}
}

// complete takes the batch out of the queue.
func (p *Producer) complete(b *producerBatch) {
	b.done = true
	for len(p.queue) > 0 && p.queue[0].done {
		p.queue = p.queue[1:]
	}
	p.windowOpen.Raise()
}

// deliver sees to it that the batch is acknowledged, or given up if the producer is one that may.
func (p *Producer) deliver(t *task.Task, b *producerBatch) {
	c := p.client
	if timeout := b.plan.Again; timeout > 0 {
		if !b.responded.Wait(t, c.Now().Add(timeout)) && !b.done {
			p.resend(t, b, true)
		}
	}
	for attempt := 1; !b.done; attempt++ {
		for b.inFlight > 0 && !b.done {
			b.responded.Wait(t, task.Never)
		}
		if b.done {
			return
		}
		c.ForgetLeader(p.plan.Partition, b.lastResult.address)
		if b.lastResult.code == protocol.ErrOutOfOrderSequenceNumber && c.Hooks().MayLoseProducerState && attempt > maxOutOfOrderErrors {
			p.needsNewID = true
			p.dropPending()
			return
		}
		if c.Hooks().NeverRetry && p.plan.Idempotent && !p.abandoned {
			p.needsNewID = true // the next sequence would leave a gap
			p.dropPending()
			return
		}
		if p.abandoned || c.Hooks().NeverRetry || !p.plan.Idempotent && attempt > b.maxRetries {
			c.Hooks().Probe("batch-given-up")
			if !b.indeterminate {
				c.Hooks().Witness.Failed(b.sent)
			}
			p.complete(b)
			return
		}
		c.BackOff(t)
		p.resend(t, b, attempt%2 == 1)
	}
}

func (p *Producer) resend(t *task.Task, b *producerBatch, second bool) {
	address, topicID := p.client.Leader(t, p.plan.Partition)
	if b.done {
		return
	}
	p.client.Hooks().Probe("batch-sent-again")
	for _, v := range b.values {
		p.client.Hooks().Ledger.Retry(v)
	}
	p.send(b, address, topicID, second)
}
