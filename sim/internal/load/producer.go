package load

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/core/wire"
	"barnabas/sim/internal/machine"
	"barnabas/sim/ledger"
)

// The Java client's max.in.flight.requests.per.connection and max.request.size.
const (
	maxInFlight     = 5
	maxRequestBytes = 1 << 20
)

// producer has one connection to each broker. A request carries one batch of each partition that has
// any. The producer buffers without limit, never gives up, and is idempotent with acks=all.
type producer struct {
	*client
	producerID int64
	isReady    bool
	queues     []queue // by partition
	conns      []*producerConn
}

type producerConn struct {
	*wire.Peer
	broker        int32
	inFlight      int
	nextPartition int // where the next request begins, so that full requests starve no partition
}

// queue has the batches of a partition, from the oldest one without an acknowledgment.
type queue struct {
	rows     []int // indexes of Run.Rows
	sent     int   // how many of rows were sent since the last retry
	inFlight int
	sentTo   leader
	epoch    int16
	sequence int32 // of rows[0]

	isHealthy     bool // the last response was a success; otherwise one batch is sent at a time
	needsRetry    bool
	needsNewEpoch bool
	retryAt       task.Instant
}

func startProducer(c *client) *producer {
	p := &producer{client: c, producerID: record.NoProducer, queues: make([]queue, c.run.partitions)}
	for _, broker := range c.brokers {
		p.conns = append(p.conns, &producerConn{Peer: c.connect(broker), broker: broker})
	}
	c.onMetadata = func() { c.env.Loop.Later(p.flush) }
	c.env.Loop.Go("produce", func(t *task.Task) {
		p.prepare(t)
		for i, row := range c.run.Rows {
			if row.Client == c.id {
				t.Sleep(task.Instant(row.Due))
				q := &p.queues[row.Partition.Index]
				q.rows = append(q.rows, i)
				p.flush()
			}
		}
	})
	return p
}

// prepare does all that would otherwise delay the first batches.
func (p *producer) prepare(t *task.Task) {
	if p.id == 1 {
		p.createTopic(t)
	}
	for !p.knowsAllLeaders() {
		t.Sleep(p.afterBackoff())
	}
	if p.run.spec.Acks == -1 {
		p.askAny(t, protocoltest.InitProducerID("", time.Minute), 4, func(m protocol.Message) bool {
			response := m.(*protocol.InitProducerIdResponse)
			p.producerID = response.ProducerId
			return response.ErrorCode == protocol.ErrNone
		})
	}
	for _, conn := range p.conns {
		reply, err := p.send(conn.Peer, &protocol.ApiVersionsRequest{}, 0).Wait(t)
		if err == nil {
			reply.Release()
		}
	}
	p.isReady = true
}

func (p *producer) createTopic(t *task.Task) {
	c := p.run.cluster
	for _, b := range c.Brokers { // a broker that is still fenced would not lead its partitions
		for !b.Up || c.IsCluster() && c.Plan.Keeps(int(b.ID)) && c.IsFenced(b.ID) {
			t.Sleep(p.afterBackoff())
		}
	}
	replicas := assignReplicas(c.Plan, p.brokers, p.run.partitions, int(c.Config().Int(machine.ReplicationFactorConfig)))
	p.askAny(t, protocoltest.CreateAssignedTopic(p.run.topic, replicas), 7, func(m protocol.Message) bool {
		code := m.(*protocol.CreateTopicsResponse).Topics[0].ErrorCode
		return code == protocol.ErrNone || code == protocol.ErrTopicAlreadyExists
	})
}

// flush sends all that the limits allow.
func (p *producer) flush() {
	for _, conn := range p.conns {
		for conn.inFlight < maxInFlight {
			data, rows := p.takeBatches(conn)
			if len(rows) == 0 {
				break
			}
			p.produce(conn, data, rows)
		}
	}
}

// canSend reports whether the queue has a batch for the leader. A new leader needs no backoff.
func (q *queue) canSend(to leader, now task.Instant) bool {
	switch {
	case q.sent == len(q.rows):
		return false
	case q.inFlight > 0:
		return q.isHealthy && !q.needsRetry && to.broker == q.sentTo.broker
	}
	return now >= q.retryAt || to != q.sentTo
}

// takeBatches returns the content of the connection's next request.
func (p *producer) takeBatches(conn *producerConn) (data []protocol.PartitionProduceData, rows []int) {
	maxBatches := max(1, maxRequestBytes/(p.run.spec.Records*p.run.spec.RecordBytes))
	for tried := 0; tried < len(p.queues) && len(rows) < maxBatches; tried++ {
		index := conn.nextPartition
		conn.nextPartition = (index + 1) % len(p.queues)
		q, to := &p.queues[index], p.leaders[index]
		if to.broker != conn.broker || !q.canSend(to, p.env.Loop.Now()) {
			continue
		}
		data = append(data, protocol.PartitionProduceData{Index: int32(index), Records: protocol.Records{Bytes: p.encodeNext(q)}})
		rows = append(rows, q.rows[q.sent])
		q.sent, q.inFlight, q.sentTo = q.sent+1, q.inFlight+1, to
	}
	return data, rows
}

// encodeNext returns the queue's first unsent batch. Each value has the index of the batch's row.
func (p *producer) encodeNext(q *queue) []byte {
	const maxRecordOverhead = 16
	spec := p.run.spec
	builder := record.NewBuilder(make([]byte, 0, record.HeaderBytes+spec.Records*(spec.RecordBytes+maxRecordOverhead)), 0, -1)
	if p.producerID != record.NoProducer {
		builder.SetProducer(p.producerID, q.epoch, record.AddSequence(q.sequence, int32(q.sent*spec.Records)))
	}
	value, now := make([]byte, spec.RecordBytes), p.run.cluster.WallMillis()
	ledger.Value{Producer: uint32(p.id), Number: uint32(q.rows[q.sent])}.Encode(value)
	for range spec.Records {
		builder.Append(now, nil, value)
	}
	return builder.Finish(0)
}

func (p *producer) produce(conn *producerConn, data []protocol.PartitionProduceData, rows []int) {
	request := protocoltest.Produce(p.run.topic, 0, nil, p.run.spec.Timeout)
	request.Acks, request.TopicData[0].PartitionData = p.run.spec.Acks, data
	conn.inFlight++
	p.send(conn.Peer, request, 11).Then(func(reply *wire.Reply, err error) {
		conn.inFlight--
		for i, row := range rows {
			result := protocol.NewPartitionProduceResponse()
			result.ErrorCode = protocol.ErrNetworkException
			if err == nil {
				result = reply.Message.(*protocol.ProduceResponse).Responses[0].PartitionResponses[i]
			}
			p.handleResult(row, &result)
		}
		if err == nil {
			reply.Release()
		}
		p.env.Loop.Later(p.flush) // after the other requests of a failed connection have ended
	})
}

func (p *producer) handleResult(index int, result *protocol.PartitionProduceResponse) {
	row := p.run.Rows[index]
	q := &p.queues[row.Partition.Index]
	q.inFlight--
	q.isHealthy = result.ErrorCode == protocol.ErrNone
	isOldest := index == q.rows[0]
	switch result.ErrorCode {
	case protocol.ErrNone:
		if isOldest { // a batch that has overtaken a failed one is sent again behind it
			row.Acked, row.Offset = p.run.now(), result.BaseOffset
			p.run.unacked--
			q.rows, q.sent, q.sequence = q.rows[1:], q.sent-1, record.AddSequence(q.sequence, int32(row.Records))
		}
	case protocol.ErrMessageTooLarge, protocol.ErrRecordListTooLarge, protocol.ErrInvalidRecord, protocol.ErrInvalidTimestamp:
		p.run.Err = fmt.Errorf("the brokers reject the batches: %v %s", result.ErrorCode, result.ErrorMessage.Value)
	case protocol.ErrOutOfOrderSequenceNumber, protocol.ErrUnknownProducerId:
		q.needsNewEpoch = q.needsNewEpoch || isOldest // the leader has lost acknowledged batches (KIP-360)
	default:
		p.onError(q.sentTo.broker)
		p.followHint(row.Partition.Index, leader{result.CurrentLeader.LeaderId, result.CurrentLeader.LeaderEpoch})
	}
	q.needsRetry = q.needsRetry || !q.isHealthy
	if q.needsRetry && q.inFlight == 0 {
		p.scheduleRetry(q)
	}
}

// scheduleRetry rewinds a queue that has nothing in flight.
func (p *producer) scheduleRetry(q *queue) {
	if q.needsNewEpoch {
		q.epoch, q.sequence = q.epoch+1, 0
	}
	q.sent, q.isHealthy, q.needsRetry, q.needsNewEpoch = 0, false, false, false
	q.retryAt = p.afterBackoff()
	p.env.Loop.At(q.retryAt, p.flush)
}
