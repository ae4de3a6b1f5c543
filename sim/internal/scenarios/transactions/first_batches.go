package transactions

// A partition accepts any sequence number from a producer that it does not know. So after a retriable
// error, it must reject the later batches of that connection until the retry arrives (rule S67).
// Their error is retriable too, unless the client has gone back without retrying.

import (
	"fmt"
	"time"

	"barnabas/core/protocol"
	"barnabas/core/protocol/protocoltest"
	"barnabas/core/task"
	"barnabas/sim/internal/scenarios/ops"
	"barnabas/sim/scenario"
)

// retryWindow is how long a broker awaits a retry.
const retryWindow = 30 * time.Second

func firstBatchesSetup(d *scenario.Draws) scenario.Setup {
	return baseSetup(d).With("log.message.timestamp.after.max.ms", "60000")
}

// stream is the batches of one producer for one partition.
type stream struct {
	topic      string
	index      int32
	producer   scenario.Producer // with the lowest sequence number
	isWritable bool              // the connection's broker leads the partition
	isStored   bool              // the partition knows the producer

	awaited    int32        // the sequence number whose retry the broker awaits
	rejectedAt task.Instant // when that batch was rejected, or 0
	last       int32        // the sequence number of the latest batch with a retriable error
}

type firstBatchModel struct {
	*scenario.Run
	conn    *scenario.Conn
	version int16
	streams []*stream
}

func firstBatches(r *scenario.Run) {
	m := &firstBatchModel{Run: r, conn: r.Any(), version: int16(r.Between(8, 13))}
	producers := []scenario.Producer{ops.NewProducer(r, ""), ops.NewProducer(r, "")}
	for round := range 3 {
		m.streams = nil
		var unblocks []func()
		for _, topic := range []string{fmt.Sprint("left", round), fmt.Sprint("right", round)} {
			for _, p := range producers {
				p.Sequence = scenario.Pick[int32](r, 0, 0, 100)
				m.streams = append(m.streams, &stream{topic: topic, producer: p}, &stream{topic: topic, index: 1, producer: p})
			}
			unblocks = append(unblocks, m.createBlocked(topic))
		}
		for _, unblock := range unblocks {
			m.sendRandom(10)
			unblock()
		}
		for len(r.Brokers()) == 1 && r.OneIn(4) {
			r.Sleep(retryWindow * 3 / 5)
		}
		m.sendRandom(30)
	}
}

// createBlocked makes the connection's broker reject the topic's second partition, or both, until the
// returned function is called.
func (m *firstBatchModel) createBlocked(topic string) (unblock func()) {
	const topicIDsSince = 13
	var change func()
	self := m.conn.Broker
	setWritable := func(partitions int32) {
		for _, s := range m.streams {
			if s.topic == topic {
				s.isWritable = s.index < partitions
			}
		}
	}
	switch {
	case len(m.Brokers()) > 1:
		m.MakeTopicOn(topic, [][]int32{{self, self%3 + 1}, {self%3 + 1, self}})
		setWritable(1)
		change = func() { m.ElectLeader(topic, 1, self) }
	case m.version >= topicIDsSince || m.OneIn(2):
		m.MakeTopic(topic, 1)
		setWritable(1)
		change = func() { m.GrowTopic(topic, 2) }
	default:
		change = func() { m.MakeTopic(topic, 2) }
	}
	return func() {
		change()
		setWritable(2)
	}
}

func (m *firstBatchModel) sendRandom(count int) {
	for range count {
		s := scenario.Pick(m, m.streams...)
		isNearExpiry := s.rejectedAt != 0 && (m.Now().Sub(s.rejectedAt)-retryWindow).Abs() < time.Second
		if s.isStored || isNearExpiry {
			continue
		}
		if m.Now().Sub(s.rejectedAt) > retryWindow {
			s.rejectedAt = 0
		}
		later := scenario.Pick[int32](m, 0, 1, 2, 2, 3, 3)
		if !s.isWritable {
			later /= 2
		}
		m.send(s, s.producer.Sequence+later, m.OneIn(6))
	}
}

// send sends one batch, and checks the response. An invalid batch fails for good.
func (m *firstBatchModel) send(s *stream, sequence int32, isInvalid bool) {
	m.Step("producer %d sends sequence %d to %s-%d (invalid: %t); the model has %+v",
		s.producer.ID, sequence, s.topic, s.index, isInvalid, *s)
	b := m.Values("value")
	b.Producer = &scenario.Producer{ID: s.producer.ID, Epoch: s.producer.Epoch, Sequence: sequence}
	if isInvalid {
		b.Records[0].Time += time.Hour.Milliseconds()
	}
	request := protocoltest.Produce(s.topic, s.index, b.Bytes(), 10*time.Second)
	if t := m.Image().Topics.At(s.topic); t != nil {
		request.TopicData[0].TopicId = t.ID
	}
	response := scenario.Call[*protocol.ProduceResponse](m.conn, request, m.version)
	switch isSuccessor := s.rejectedAt != 0 && sequence > s.awaited; {
	case !s.isWritable:
		m.Expect(response, protocol.ErrUnknownTopicOrPartition, protocol.ErrNotLeaderOrFollower)
		s.last = sequence
		if !isSuccessor {
			s.awaited, s.rejectedAt = sequence, m.Now()
		}
	case isInvalid:
		m.Expect(response, protocol.ErrInvalidTimestamp)
		if !isSuccessor {
			s.rejectedAt = 0
		}
	case isSuccessor && sequence > s.last:
		m.Expect(response, protocol.ErrNotEnoughReplicas)
		s.last = sequence
	case isSuccessor:
		m.Expect(response, protocol.ErrOutOfOrderSequenceNumber)
	default:
		m.Expect(response)
		s.isStored = true
	}
}
