package client

import (
	"cmp"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/linearizability"
	"barnabas/sim/internal/checks/ledger"
	"barnabas/sim/internal/checks/witness"
	"barnabas/sim/internal/generate/planinfo"
	"barnabas/sim/plan"
)

// ProducerPlan configures a Producer.
type ProducerPlan struct {
	plan.Producer
	Partition   ledger.Partition
	DurableAcks bool         // acknowledged records must never be lost
	StopAt      task.Instant // no new batches are sent after this time
}

// maxInFlight is the maximum number of batches that a producer has in flight. It equals the number
// of batches that a broker remembers per producer.
const maxInFlight = 5

// Producer writes planned batches to one partition.
type Producer struct {
	client      *Client
	plan        ProducerPlan
	incarnation uint64 // the topic incarnation, or the plan ID; keys random choices
	ledgerID    uint32
	id          int64
	epoch       int16
	sequence    int32
	queue       []*producerBatch // unfinished batches, oldest first
	windowOpen  *task.Signal
	stopped     bool
	needsNewID  bool   // brokers have lost its state
	hasAck      bool   // a batch was acknowledged under the current producer ID
	abandoned   bool   // the topic is being deleted, so nothing more is sent
	batchCount  uint64 // batches created so far
	timeout     time.Duration
	noAcks      *noAcksConn                 // the current connection for acks=0, or nil
	ackedAt     map[*plan.Send]task.Instant // only with a MaxLatency

	// firstRejected has, by broker address, the lowest index of a batch that may have got a retriable error.
	firstRejected map[string]uint64
}

// producerBatch tracks a batch until it is acknowledged or given up.
type producerBatch struct {
	values        []ledger.Value
	bytes         []byte
	done          bool
	responded     *task.Signal // raised when a request for the batch ends
	inFlight      int          // requests in flight
	sentTo        string       // the broker that has all of those requests, or ""
	lastResult    produceResult
	maxRetries    int
	sent          witness.Sent
	index         uint64 // position among the producer's batches
	indeterminate bool   // an attempt may have taken effect without an acknowledgment
	plan          *plan.Send
}

// produceResult is the result of one produce attempt.
type produceResult struct {
	address    string
	code       protocol.Error
	message    string // the error message in the response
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
	if plan.MaxLatency > 0 {
		c.Go("check latency", p.checkLatency)
	}
	return p
}

// register adds a new producer to the ledger and the witness. Ordering and deduplication are
// guaranteed only within one registration.
func (p *Producer) register() {
	hooks := p.client.Hooks()
	class := ledger.ProducerClass{Partition: p.plan.Partition, Idempotent: p.plan.Idempotent && !hooks.MayResetProducerState, DurableAcks: p.plan.DurableAcks, NoRetries: p.plan.Acks == 0}
	p.ledgerID = hooks.Ledger.AddProducer(class)
	class.Idempotent = class.Idempotent && !hooks.ProducerIDsExpire
	hooks.Witness.AddProducer(class)
}

// Partition returns the partition that the producer writes to.
func (p *Producer) Partition() ledger.Partition { return p.plan.Partition }

// Settled reports whether the producer has stopped and all its batches were acknowledged or given
// up.
func (p *Producer) Settled() bool { return p.stopped && len(p.queue) == 0 }

// Oldest returns the index of the oldest unfinished batch. waits is false if there is none.
func (p *Producer) Oldest() (number uint64, waits bool) {
	if len(p.queue) == 0 {
		return 0, false
	}
	return p.queue[0].index, true
}

// SendingTo returns the address of the only broker that the oldest unfinished batch waits for, or "".
func (p *Producer) SendingTo() string {
	if len(p.queue) == 0 || p.queue[0].inFlight == 0 {
		return ""
	}
	return p.queue[0].sentTo
}

// Abandon drops the unfinished batches and stops the producer because its topic is about to be
// deleted.
func (p *Producer) Abandon() {
	p.abandoned = true
	p.dropPending()
}

// Pending describes why the producer has not settled.
func (p *Producer) Pending() string {
	if len(p.queue) == 0 {
		return p.client.Hooks().Subjects.Sprintf("producer %d of %s has not stopped", p.ledgerID, p.plan.Partition)
	}
	last := p.queue[0].lastResult
	return p.client.Hooks().Subjects.Sprintf("producer %d of %s is waiting for the acknowledgment of value %s: %v %s %v",
		p.ledgerID, p.plan.Partition, p.queue[0].values[0], last.code, last.message, last.err)
}

func (p *Producer) run(t *task.Task) {
	c := p.client
	if p.plan.Idempotent {
		p.initProducerID(t)
	}
	for i := int(p.batchCount); i < len(p.plan.Sends); i++ { // an earlier process may have sent some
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

// window returns how many batches may be in flight. A broker accepts any first sequence from an
// unknown producer, as Kafka does for non-transactional producers, so the window is 1 until the
// first batch is acknowledged.
func (p *Producer) window() int {
	if p.plan.Alternates || p.plan.Idempotent && !p.hasAck {
		return 1
	}
	return maxInFlight
}

// maxOutOfOrderErrors is the number of attempts after which a producer that gets
// OUT_OF_ORDER_SEQUENCE_NUMBER concludes that the brokers have lost its state. It then restarts
// with a new producer ID, as real clients do (KIP-360). This applies only to runs in which brokers
// may lose producer state. The checkers treat the new ID as a different producer, because a request
// with the old ID may still be in flight, and a broker that does not know that ID accepts any
// sequence.
const maxOutOfOrderErrors = 20

func (p *Producer) restartWithNewID(t *task.Task) {
	p.client.Hooks().Probe("producer-began-anew")
	p.resetSequence()
	p.initProducerID(t)
}

// resetSequence makes the next batch the first of a new producer.
func (p *Producer) resetSequence() {
	p.needsNewID, p.hasAck, p.sequence = false, false, p.client.FirstSequence(p.plan.ID, p.incarnation, p.batchCount)
	p.register()
}

// dropPending gives up all unfinished batches.
func (p *Producer) dropPending() {
	for _, b := range p.queue {
		b.done = true
		b.responded.Raise()
	}
	p.queue = nil
	p.windowOpen.Raise()
}

// initProducerID obtains a producer ID, retrying until it succeeds or the producer is abandoned.
func (p *Producer) initProducerID(t *task.Task) {
	c := p.client
	for !p.abandoned {
		address := c.RandomBroker()
		request := protocoltest.InitProducerID("", time.Minute)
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

// newBatch builds a batch and appends it to the queue.
func (p *Producer) newBatch(send *plan.Send) *producerBatch {
	c := p.client
	b := &producerBatch{responded: task.NewSignal(c.env.Loop), plan: send, index: p.batchCount}
	builder := record.NewBuilder(make([]byte, 0, 512), 0, -1)
	if p.plan.Idempotent {
		builder.SetProducer(p.id, p.epoch, p.sequence)
	}
	var key []byte
	if p.plan.Key != "" {
		key = []byte(p.plan.Key)
	}
	now := c.Hooks().WallClock() - p.eventAgeMs()
	c.Hooks().Ledger.SetEventAge(p.ledgerID, p.eventAgeMs())
	for i := range send.Records {
		at := now - int64(c.Random(4, streamTimestamp, p.plan.ID, p.incarnation, send.ID, i))
		v := c.Hooks().Ledger.Issue(p.ledgerID, at)
		value := make([]byte, ledger.ValueBytes+int(c.Random(send.Bytes, streamBatch, p.plan.ID, p.incarnation, send.ID, i)))
		v.Encode(value)
		builder.Append(at, key, value)
		b.values = append(b.values, v)
	}
	p.sequence = SequenceAfter(p.sequence, int32(send.Records))
	b.bytes = p.compress(builder.Finish(0))
	if c.Random(4, streamRetries, p.plan.ID, p.incarnation, send.ID) == 0 {
		b.maxRetries = 1 // applies only to non-idempotent producers
	}
	p.batchCount++
	p.queue = append(p.queue, b)
	b.sent = c.Hooks().Witness.Send(b.values)
	c.Hooks().Batches.Built(p.plan.ID, send, b.values[0])
	return b
}

// eventAgeMs returns how old the timestamps of the producer's records are. Where brokers look for expired
// producers often, some idempotent producers replay events from before the expiration. Other producers
// backfill events from before the default retention.
func (p *Producer) eventAgeMs() int64 {
	if p.client.Hooks().KeepsBackfills && p.client.Random(4, streamTimestamp, p.plan.ID) == 1 {
		return 4 * planinfo.Week.Milliseconds()
	}
	config := p.client.Hooks().BrokerConfig
	if !p.plan.Idempotent || p.client.Random(4, streamTimestamp, p.plan.ID) != 0 {
		return 0
	}
	interval := planinfo.ParseMillis(config("producer.id.expiration.check.interval.ms"))
	if interval == 0 || interval > 10*time.Second {
		return 0
	}
	return 2 * cmp.Or(planinfo.ParseMillis(config("producer.id.expiration.ms")), 24*time.Hour).Milliseconds()
}

// produceRequest returns the request that carries the batch.
func (p *Producer) produceRequest(b *producerBatch, topicID protocol.UUID) *protocol.ProduceRequest {
	request := protocoltest.Produce(p.plan.Partition.Topic, p.plan.Partition.Index, b.bytes, p.timeout)
	if p.plan.Version >= 13 {
		request = protocoltest.Produce(topicID, p.plan.Partition.Index, b.bytes, p.timeout)
	}
	request.Acks = p.plan.Acks
	return request
}

// send sends the batch on one of the two shared connections.
func (p *Producer) send(b *producerBatch, address string, topicID protocol.UUID, second bool) {
	c := p.client
	request := p.produceRequest(b, topicID)
	if b.inFlight == 0 {
		b.sentTo = address
	} else if b.sentTo != address {
		b.sentTo = ""
	}
	b.inFlight++
	c.Hooks().Ledger.Sent(p.plan.Partition, b.values, len(b.bytes))
	sentAt, was := c.Now(), c.Leadership(p.plan.Partition, address)
	c.enqueueProduce(produceRoute{address, second, p.plan.Acks, p.plan.Version}, request, func(row *protocol.PartitionProduceResponse, err error) {
		b.inFlight--
		b.lastResult = produceResult{address: address, err: err}
		if err == nil {
			b.lastResult.code, b.lastResult.baseOffset, b.lastResult.message = row.ErrorCode, row.BaseOffset, row.ErrorMessage.Value
			p.checkStorageError(row.ErrorCode, was.address, sentAt)
			p.checkErrorJustified(b, row, was, sentAt)
		}
		if err != nil || row.ErrorCode != protocol.ErrNone && row.ErrorCode.Retriable() {
			p.recordRejection(b, address)
		}
		if err != nil || linearizability.OutcomeOf(int16(b.lastResult.code)) == linearizability.Unknown {
			b.indeterminate = true
		}
		p.handleResult(b)
		b.responded.Raise()
	})
}

// checkStorageError checks that a storage error is not just backpressure. While the journal waits
// for writeback to partition logs, the broker must hold a produce request until its timeout. An
// earlier error is legitimate only for a persistent condition, such as a full disk.
func (p *Producer) checkStorageError(code protocol.Error, address string, sentAt task.Instant) {
	if p.client.Now().Sub(sentAt) < p.timeout {
		p.client.checkLogError("produce", p.plan.Partition, address, code, sentAt)
	}
}

// handleResult processes the batch's last result.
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
			hooks.Batches.Acked(b.values[0], o.address, o.baseOffset)
			p.recordAck(b)
			p.complete(b)
		}
	case protocol.ErrNotLeaderOrFollower, protocol.ErrRequestTimedOut, protocol.ErrUnknownTopicOrPartition,
		protocol.ErrUnknownTopicId, protocol.ErrNotEnoughReplicas, protocol.ErrOutOfOrderSequenceNumber,
		protocol.ErrKafkaStorageError: // temporarily out of space; nothing was appended
	default:
		hooks.reportf("UnexpectedError", "produce to %s: %v", p.plan.Partition, o.code)
		p.complete(b)
	}
}

// complete marks the batch as done and removes finished batches from the front of the queue.
func (p *Producer) complete(b *producerBatch) {
	b.done = true
	for len(p.queue) > 0 && p.queue[0].done {
		p.queue = p.queue[1:]
	}
	p.windowOpen.Raise()
}

// deliver retries the batch until it is acknowledged or the producer is allowed to give it up.
func (p *Producer) deliver(t *task.Task, b *producerBatch) {
	c := p.client
	if timeout := b.plan.ResendAfter; timeout > 0 {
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
