package agreement

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"barnabas/cmd/internal/client"
	"barnabas/core/protocol"
)

// Values of ListOffsets requests.
const (
	consumerID, debuggingID = -1, -2 // followers respond only to debuggingID
	latest, earliest        = -1, -2
	readCommitted           = 1
)

var errNoPartition = errors.New("the response lacks the partition")

// partition is the source that reads from brokers.
type partition struct {
	cluster *Cluster
	topic   string
	index   int32
	initial partitionState
	end     int64 // the high watermark of the last bounds
}

type partitionState struct {
	protocol.DescribeTopicPartitionsResponsePartition
	topicID protocol.UUID
}

// describe returns the partition's metadata as a broker knows it.
func (p *partition) describe(broker int32) (s partitionState, err error) {
	m, err := request[*protocol.DescribeTopicPartitionsResponse](p.cluster, broker, &protocol.DescribeTopicPartitionsRequest{
		Topics: []protocol.DescribeTopicPartitionsTopicRequest{{Name: p.topic}}, ResponsePartitionLimit: 1,
		Cursor: &protocol.DescribeTopicPartitionsRequestCursor{TopicName: p.topic, PartitionIndex: p.index},
	})
	switch {
	case err != nil:
		return s, err
	case len(m.Topics) == 1 && m.Topics[0].ErrorCode != protocol.ErrNone:
		return s, client.BrokerError(m.Topics[0].ErrorCode, "")
	case len(m.Topics) != 1 || len(m.Topics[0].Partitions) != 1:
		return s, errNoPartition
	case m.Topics[0].Partitions[0].LeaderId < 0:
		return s, errors.New("the partition has no leader")
	}
	return partitionState{m.Topics[0].Partitions[0], m.Topics[0].TopicId}, nil
}

func (p *partition) bounds() (b bounds, err error) {
	s, err := p.describe(anyBroker)
	if err != nil {
		return b, err
	}
	// The offsets only grow, so this order keeps them ascending.
	start, errStart := p.listOffset(s.LeaderId, earliest, protocol.ListOffsetsRequest{ReplicaId: consumerID})
	stable, errStable := p.listOffset(s.LeaderId, latest, protocol.ListOffsetsRequest{ReplicaId: consumerID, IsolationLevel: readCommitted})
	p.end, err = p.listOffset(s.LeaderId, latest, protocol.ListOffsetsRequest{ReplicaId: consumerID})
	return bounds{start, stable, p.end}, cmp.Or(errStart, errStable, err)
}

func (p *partition) listOffset(broker int32, timestamp int64, q protocol.ListOffsetsRequest) (int64, error) {
	row := protocol.NewListOffsetsPartition()
	row.PartitionIndex, row.Timestamp = p.index, timestamp
	q.Topics = []protocol.ListOffsetsTopic{{Name: p.topic, Partitions: []protocol.ListOffsetsPartition{row}}}
	m, err := request[*protocol.ListOffsetsResponse](p.cluster, broker, &q)
	if err != nil {
		return 0, err
	}
	if len(m.Topics) != 1 || len(m.Topics[0].Partitions) != 1 {
		return 0, errNoPartition
	}
	result := m.Topics[0].Partitions[0]
	return result.Offset, brokerError(broker, result.ErrorCode)
}

func (p *partition) openTransactions(broker int32) (map[int64]int64, error) {
	m, err := request[*protocol.DescribeProducersResponse](p.cluster, broker, &protocol.DescribeProducersRequest{
		Topics: []protocol.DescribeProducersTopicRequest{{Name: p.topic, PartitionIndexes: []int32{p.index}}},
	})
	if err != nil {
		return nil, err
	}
	if len(m.Topics) != 1 || len(m.Topics[0].Partitions) != 1 {
		return nil, errNoPartition
	}
	result, open := m.Topics[0].Partitions[0], make(map[int64]int64)
	for _, producer := range result.ActiveProducers {
		if producer.CurrentTxnStartOffset >= 0 {
			open[producer.CurrentTxnStartOffset] = producer.ProducerId
		}
	}
	return open, brokerError(broker, result.ErrorCode)
}

func (p *partition) isCompacted() (bool, error) { return p.cluster.hasCompactPolicy(p.topic) }

func (p *partition) start(broker int32) (int64, error) {
	return p.listOffset(broker, earliest, protocol.ListOffsetsRequest{ReplicaId: debuggingID})
}

func (p *partition) retention(broker int32) (retention, error) {
	r := retention{expiredBefore: math.MinInt64, bytes: -1}
	values, err := p.cluster.describeConfigs(broker, p.topic, "cleanup.policy", "retention.ms", "retention.bytes")
	if err != nil || !strings.Contains(values[0], "delete") {
		return r, err
	}
	ms, errAge := strconv.ParseInt(values[1], 10, 64)
	if ms >= 0 {
		r.expiredBefore = time.Now().Add(maxClockSkew).UnixMilli() - ms
	}
	r.bytes, err = strconv.ParseInt(values[2], 10, 64)
	return r, cmp.Or(errAge, err)
}

func (p *partition) pause(d time.Duration) {
	select {
	case <-time.After(d):
	case <-p.cluster.ctx.Done(): // the next request fails
	}
}

func brokerError(broker int32, code protocol.Error) error {
	if code == protocol.ErrNone {
		return nil
	}
	return fmt.Errorf("broker %d: %w", broker, client.BrokerError(code, ""))
}
