package load

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/checks/ledger"
)

// maxBrokerTimeout bounds the timeout in a Produce request. librdkafka's own timeout is twice as long.
const maxBrokerTimeout = 30 * time.Second

// producer has one connection to each broker. Its task is the application, which appends rows to the
// accumulator. Callbacks send the batches.
type producer struct {
	*client
	producerID int64
	isReady    bool
	queues     []queue // by partition
	conns      []*producerConn
	sticky     sticky
	txn        *transaction // nil without transactions

	bufferedBytes, bufferedRecords int
	isFlushing                     bool // the application waits, so batches do not linger
	batchFinished                  *task.Signal
	timer                          *task.Timer // calls flush at timerAt
	timerAt                        task.Instant
}

type producerConn struct {
	*wire.Peer
	broker        int32
	inFlight      int
	nextPartition int // where the next request begins, so that full requests starve no partition

	needsHandshake bool // the connection has failed
	handshakes     int  // that have failed since
	handshakeAt    task.Instant
}

func startProducer(c *client) *producer {
	p := &producer{
		client: c, producerID: record.NoProducer, queues: make([]queue, c.run.partitions),
		batchFinished: task.NewSignal(c.env.Loop), timerAt: task.Never,
	}
	for _, broker := range c.brokers {
		p.conns = append(p.conns, &producerConn{Peer: c.connect(broker), broker: broker})
	}
	c.onMetadata = func() { c.env.Loop.Later(p.flush) }
	var rows []int
	for i, row := range c.run.Rows {
		if row.Client == c.id {
			rows = append(rows, i)
		}
	}
	c.env.Loop.Go("produce", func(t *task.Task) {
		p.prepare(t)
		if p.txn != nil {
			p.transact(t, rows)
			return
		}
		for _, row := range rows {
			t.Sleep(task.Instant(c.run.Rows[row].Due))
			p.append(t, row)
		}
	})
	return p
}

// prepare does all that would otherwise delay the first batches.
func (p *producer) prepare(t *task.Task) {
	if p.id == 1 {
		p.createTopic(t)
	}
	p.poll(t, p.knowsAllLeaders)
	switch {
	case p.run.clients.TransactionLength > 0:
		p.txn = &transaction{coordinator: coordinator{client: p.client, key: fmt.Sprint("load-", p.id), keyType: transactionKey}}
		p.initTransactions(t)
	case p.run.clients.IsIdempotent:
		p.askAny(t, protocoltest.InitProducerID("", time.Minute), 4, func(m protocol.Message) bool {
			response := m.(*protocol.InitProducerIdResponse)
			p.producerID = response.ProducerId
			return response.ErrorCode == protocol.ErrNone
		})
	}
	var handshakes []*task.Pending[*wire.Reply]
	for _, conn := range p.conns {
		handshakes = append(handshakes, p.handshake(conn.Peer))
	}
	for _, handshake := range handshakes {
		if reply, err := handshake.Wait(t); err == nil {
			reply.Release()
		}
	}
	p.isReady = true
}

func (p *producer) createTopic(t *task.Task) {
	c := p.run.cluster
	for _, b := range c.Brokers { // a broker that is still fenced would not lead its partitions
		p.poll(t, func() bool { return b.Up && !(c.IsCluster() && c.Plan.IsBroker(int(b.ID)) && c.IsFenced(b.ID)) })
	}
	p.askAny(t, protocoltest.CreateAssignedTopic(p.run.topic, p.run.replicas), 7, func(m protocol.Message) bool {
		code := m.(*protocol.CreateTopicsResponse).Topics[0].ErrorCode
		return code == protocol.ErrNone || code == protocol.ErrTopicAlreadyExists
	})
}

// flush gives up the batches that have expired, and sends all that the limits allow.
func (p *producer) flush() {
	for i := range p.queues {
		p.expire(&p.queues[i])
	}
	for _, conn := range p.conns {
		for conn.inFlight < p.run.clients.MaxInFlight && p.hasReadyBatch(conn) {
			if conn.needsHandshake {
				p.reconnect(conn)
				break
			}
			p.produce(conn, p.takeBatches(conn))
		}
	}
}

// hasPassed reports whether the time has come, and otherwise schedules a flush for it.
func (p *producer) hasPassed(at task.Instant) bool {
	if at > p.now() && at < p.timerAt {
		p.timer.Stop()
		p.timerAt, p.timer = at, p.env.Loop.At(at, func() {
			p.timerAt, p.timer = task.Never, nil
			p.flush()
		})
	}
	return at <= p.now()
}

func (p *producer) hasExpired(b *batch) bool {
	timeout := p.run.clients.DeliveryTimeout
	return timeout > 0 && p.hasPassed(b.createdAt.Add(timeout))
}

// expire gives up the batches that have expired or belong to a failed transaction. One that is in flight
// is given up with its response.
func (p *producer) expire(q *queue) {
	for b := q.next(); b != nil && (p.hasExpired(b) || p.txn != nil && p.txn.hasFailed); b = q.next() {
		p.giveUp(q, b)
	}
}

func (p *producer) giveUp(q *queue, b *batch) {
	p.remove(q, b)
	if p.txn != nil {
		p.txn.hasFailed = true
		return
	}
	q.needsNewEpoch = q.needsNewEpoch || b.hasSequence // the leader may lack its sequence numbers
	for _, part := range b.parts {
		part.hasExpired = true
		p.finishPart(part)
	}
	p.run.meter.result.ExpiredRecords += b.records
}

// canSend reports whether the partition has a batch that the connection may take, lingering or not. A
// new leader needs no backoff.
func (p *producer) canSend(partition int, conn *producerConn) bool {
	q, to := &p.queues[partition], p.leaders[partition]
	switch limit := p.run.library.maxInFlightRecords; {
	case to.broker != conn.broker || q.unsent() == 0:
		return false
	case p.run.clients.IsIdempotent && limit > 0 && q.inFlightRecords >= limit:
		return false
	case q.inFlight > 0:
		return q.isHealthy && !q.needsRetry && !q.needsNewEpoch && to.broker == q.sentTo.broker
	}
	return to != q.sentTo || p.hasPassed(q.retryAt)
}

// isReadyToSend reports whether the partition's next batch is a reason to send a request.
func (p *producer) isReadyToSend(partition int, conn *producerConn) bool {
	if !p.canSend(partition, conn) {
		return false
	}
	b := p.queues[partition].next()
	return b.isClosed || p.isFlushing || p.hasPassed(b.createdAt.Add(p.run.clients.Linger))
}

func (p *producer) hasReadyBatch(conn *producerConn) bool {
	for partition := range p.queues {
		if p.isReadyToSend(partition, conn) {
			return true
		}
	}
	return false
}

func (p *producer) reconnect(conn *producerConn) {
	if !p.hasPassed(conn.handshakeAt) {
		return
	}
	conn.handshakeAt = task.Never
	p.handshake(conn.Peer).Then(func(reply *wire.Reply, err error) {
		if err == nil {
			reply.Release()
			conn.needsHandshake, conn.handshakes, conn.handshakeAt = false, 0, 0
		} else {
			p.onError(conn.broker)
			conn.handshakes, conn.handshakeAt = conn.handshakes+1, p.afterBackoff(conn.handshakes)
		}
		p.flush()
	})
}

// sentBatch is a batch in a request.
type sentBatch struct {
	*batch
	partition int32
}

// takeBatches returns the content of the connection's next request: one batch of each partition. A
// library that puts several in a request takes those that still linger too.
func (p *producer) takeBatches(conn *producerConn) (taken []sentBatch) {
	bytes, maxBytes := 0, p.run.library.maxRequestBytes
	for range p.queues {
		partition := conn.nextPartition
		if q := &p.queues[partition]; p.isReadyToSend(partition, conn) || maxBytes > 0 && p.canSend(partition, conn) {
			b := q.next()
			if bytes += b.bytes; bytes > maxBytes && len(taken) > 0 {
				break
			}
			p.markSent(q, b, p.leaders[partition])
			taken = append(taken, sentBatch{b, int32(partition)})
		}
		conn.nextPartition = (partition + 1) % len(p.queues)
	}
	return taken
}

func (p *producer) markSent(q *queue, b *batch, to leader) {
	if q.needsNewEpoch {
		q.resetSequences(q.epoch + 1)
	}
	if !b.hasSequence {
		b.hasSequence, b.sequence, q.nextSequence = true, q.nextSequence, record.AddSequence(q.nextSequence, int32(b.records))
	}
	b.isClosed, b.isInFlight = true, true
	q.inFlight, q.inFlightRecords, q.sentTo = q.inFlight+1, q.inFlightRecords+b.records, to
}

// encode returns a batch. Each value has the index of its row, and only a row's last one names the producer.
func (p *producer) encode(b sentBatch) []byte {
	const maxRecordOverhead = 16
	spec := p.run.spec
	var attributes record.Attributes
	if p.txn != nil {
		attributes = record.TransactionalBatch
	}
	builder := record.NewBuilder(make([]byte, 0, record.HeaderBytes+b.records*(spec.RecordBytes+maxRecordOverhead)), attributes, -1)
	if p.producerID != record.NoProducer {
		builder.SetProducer(p.producerID, p.queues[b.partition].epoch, b.sequence)
	}
	value, now := make([]byte, spec.RecordBytes), p.run.cluster.WallMillis()
	for _, part := range b.parts {
		for i := range part.records {
			identity := ledger.Value{Number: uint32(part.row)}
			if part.isLast && i == part.records-1 {
				identity.Producer = uint32(p.id)
			}
			identity.Encode(value)
			builder.Append(now, nil, value)
		}
	}
	return builder.Finish(0)
}

func (p *producer) produce(conn *producerConn, batches []sentBatch) {
	var data []protocol.PartitionProduceData
	for _, b := range batches {
		data = append(data, protocol.PartitionProduceData{Index: b.partition, Records: protocol.Records{Bytes: p.encode(b)}})
	}
	request := protocoltest.Produce(p.run.topic, 0, nil, min(p.run.spec.Timeout, maxBrokerTimeout))
	request.Acks, request.TopicData[0].PartitionData = p.run.spec.Acks, data
	if p.txn != nil {
		request.TransactionalId = protocol.String(p.txn.key)
	}
	conn.inFlight++
	p.run.meter.onProduce(batches)
	sentAt := p.now()
	p.send(conn.Peer, request, 12).Then(func(reply *wire.Reply, err error) {
		conn.inFlight--
		if err != nil {
			conn.needsHandshake = true
		}
		if p.now().Sub(sentAt) >= min(p.run.spec.Timeout, maxBrokerTimeout) {
			p.run.meter.result.TimedOutRequests++
		}
		for i, b := range batches {
			result := protocol.NewPartitionProduceResponse()
			result.ErrorCode = protocol.ErrNetworkException
			if err == nil {
				result = reply.Message.(*protocol.ProduceResponse).Responses[0].PartitionResponses[i]
			}
			p.handleResult(b, &result, sentAt)
		}
		if err == nil {
			reply.Release()
		}
		p.env.Loop.Later(p.flush) // after the other requests of a failed connection have ended
	})
}

// rejections are the errors that no retry fixes.
var rejections = []protocol.Error{
	protocol.ErrMessageTooLarge, protocol.ErrRecordListTooLarge, protocol.ErrInvalidRecord, protocol.ErrInvalidTimestamp,
}

func (p *producer) handleResult(b sentBatch, result *protocol.PartitionProduceResponse, sentAt task.Instant) {
	q, code := &p.queues[b.partition], result.ErrorCode
	b.isInFlight, q.inFlight, q.inFlightRecords = false, q.inFlight-1, q.inFlightRecords-b.records
	q.isHealthy = code == protocol.ErrNone
	switch {
	case code == protocol.ErrNone && p.hasExpired(b.batch): // the application has already got an error
		p.giveUp(q, b.batch)
	case code == protocol.ErrNone:
		p.acknowledge(b, result.BaseOffset, sentAt)
	case slices.Contains(rejections, code):
		p.run.Err = cmp.Or(p.run.Err, fmt.Errorf("the brokers reject the batches: %v %s", code, result.ErrorMessage.Value))
	case code == protocol.ErrOutOfOrderSequenceNumber || code == protocol.ErrUnknownProducerId:
		// Behind a batch that has failed, the error is expected. Otherwise the leader has lost
		// acknowledged batches (KIP-360).
		if isOldest := q.batches[0] == b.batch; isOldest && p.txn != nil {
			p.txn.hasFailed = true
		} else if isOldest {
			q.needsNewEpoch = true
		}
	case p.txn != nil && abortsTransaction(code):
		p.txn.hasFailed = true
	default:
		p.onError(q.sentTo.broker)
		p.followHint(b.partition, leader{result.CurrentLeader.LeaderId, result.CurrentLeader.LeaderEpoch})
	}
	q.needsRetry = q.needsRetry || !q.isHealthy
	if q.needsRetry && q.inFlight == 0 {
		q.isHealthy, q.needsRetry = false, false
		q.retries, q.retryAt = q.retries+1, p.afterBackoff(q.retries)
	}
}

// acknowledge finishes a batch. In a transaction, its rows are finished only by the commit.
func (p *producer) acknowledge(b sentBatch, baseOffset int64, sentAt task.Instant) {
	q := &p.queues[b.partition]
	p.remove(q, b.batch)
	q.retries = 0
	offset := baseOffset
	for _, part := range b.parts {
		if row := p.run.Rows[part.row]; part.isLast {
			row.Offset = offset
			p.run.meter.onAcknowledged(p, b, row.Due, sentAt)
		}
		if p.txn == nil {
			p.finishPart(part)
		}
		offset += int64(part.records)
	}
}

// finishPart finishes the row with its last outstanding part. The row is acknowledged only if all were.
func (p *producer) finishPart(done part) {
	done.unfinished -= done.records
	switch {
	case done.unfinished > 0:
	case done.hasExpired:
		p.run.unfinished--
	default:
		p.run.finish(done.row)
	}
}

func (r *Run) finish(row int) {
	r.Rows[row].Acked = r.now()
	r.unfinished--
}
