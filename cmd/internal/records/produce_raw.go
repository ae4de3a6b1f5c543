package records

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/client"
	"barnabas/core/record"
)

// rawSender produces the records whose timestamps franz-go would change; see batches.FitsClient. It
// builds their batches itself, without compression, and sends one at a time as an idempotent producer.
type rawSender struct {
	client      *kgo.Client
	ctx         context.Context
	topic       string
	maxBytes    int
	linger      time.Duration
	partitioner kgo.TopicPartitioner

	mu        sync.Mutex // held during a flush, so that the timer's flush keeps the order too
	queue     []rawRecord
	bytes     int                         // bounds the size of the queue as one batch
	metadata  *kmsg.MetadataResponseTopic // nil until it is looked up, and after an error
	producer  *kmsg.InitProducerIDResponse
	sequences map[int32]int32 // the next one of producer, by partition
}

type rawRecord struct {
	*kgo.Record
	done func(*kgo.Record, error)
}

const retryBackoff = 100 * time.Millisecond

func (s *rawSender) send(r *kgo.Record, done func(*kgo.Record, error)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	size := maxBatchBytesFor(r)
	if s.bytes+size > s.maxBytes {
		s.flushLocked()
	}
	if len(s.queue) == 0 {
		time.AfterFunc(s.linger, s.flush)
	}
	r.Topic = s.topic
	s.queue, s.bytes = append(s.queue, rawRecord{r, done}), s.bytes+size
}

// flush returns when every queued record has its outcome.
func (s *rawSender) flush() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.flushLocked()
}

func (s *rawSender) flushLocked() {
	queue := s.queue
	if len(queue) == 0 {
		return
	}
	s.queue, s.bytes = nil, 0
	ctx, cancel := context.WithTimeout(s.ctx, client.RetryTimeout)
	defer cancel()
	errLookup := s.retry(ctx, func() error { return nil })
	byPartition := make(map[int32][]rawRecord)
	for _, r := range queue {
		if errLookup != nil {
			r.done(r.Record, errLookup)
			continue
		}
		r.Partition = int32(s.partitioner.Partition(r.Record, len(s.metadata.Partitions)))
		byPartition[r.Partition] = append(byPartition[r.Partition], r)
	}
	for partition, records := range byPartition {
		base, err := s.produce(ctx, partition, records)
		for i, r := range records {
			r.Offset = base + int64(i)
			r.done(r.Record, err)
		}
	}
}

// produce sends one batch, and returns its base offset.
func (s *rawSender) produce(ctx context.Context, partition int32, records []rawRecord) (base int64, err error) {
	err = s.retry(ctx, func() (err error) {
		if s.producer == nil {
			if err := s.initProducer(ctx); err != nil {
				return err
			}
		}
		base, err = s.request(ctx, partition, records)
		return err
	})
	if err != nil {
		s.producer = nil // the batch may have been stored, so the next sequence is unknown
		return 0, err
	}
	s.sequences[partition] = record.AddSequence(s.sequences[partition], int32(len(records)))
	return base, nil
}

// retry calls attempt with known metadata until it succeeds, or fails for good.
func (s *rawSender) retry(ctx context.Context, attempt func() error) error {
	for {
		var err error
		if s.metadata == nil {
			err = s.lookUp(ctx)
		}
		if err == nil {
			err = attempt()
		}
		if err == nil || errors.Is(err, errNoPartition) || errors.As(err, new(*kerr.Error)) && !kerr.IsRetriable(err) {
			return err
		}
		s.metadata = nil
		select {
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", kgo.ErrRecordTimeout, err)
		case <-time.After(retryBackoff):
		}
	}
}

func (s *rawSender) lookUp(ctx context.Context) error {
	request := kmsg.NewPtrMetadataRequest()
	request.Topics, request.AllowAutoTopicCreation = []kmsg.MetadataRequestTopic{{Topic: &s.topic}}, true
	response, err := request.RequestWith(ctx, s.client)
	switch {
	case err != nil:
		return err
	case len(response.Topics) == 1 && response.Topics[0].ErrorCode != 0:
		return kerr.ErrorForCode(response.Topics[0].ErrorCode)
	case len(response.Topics) != 1 || len(response.Topics[0].Partitions) == 0:
		return kerr.LeaderNotAvailable
	}
	s.metadata = &response.Topics[0]
	return nil
}

func (s *rawSender) initProducer(ctx context.Context) error {
	response, err := kmsg.NewPtrInitProducerIDRequest().RequestWith(ctx, s.client)
	if err == nil {
		err = kerr.ErrorForCode(response.ErrorCode)
	}
	if err == nil {
		s.producer, s.sequences = response, make(map[int32]int32)
	}
	return err
}

var errNoPartition = errors.New("the topic has no partition")

func (s *rawSender) request(ctx context.Context, partition int32, records []rawRecord) (base int64, err error) {
	if int(partition) >= len(s.metadata.Partitions) {
		return 0, fmt.Errorf("%w %d; its partitions are 0 to %d", errNoPartition, partition, len(s.metadata.Partitions)-1)
	}
	leader := int32(-1)
	for _, p := range s.metadata.Partitions {
		if p.Partition == partition {
			leader = p.Leader
		}
	}
	if leader < 0 {
		return 0, kerr.LeaderNotAvailable
	}
	b := record.NewBuilder(nil, 0, -1)
	b.SetProducer(s.producer.ProducerID, s.producer.ProducerEpoch, s.sequences[partition])
	for _, r := range records {
		var headers []record.RecordHeader
		for _, h := range r.Headers {
			headers = append(headers, record.RecordHeader(h))
		}
		b.AppendWith(r.Timestamp.UnixMilli(), r.Key, r.Value, headers)
	}
	request := kmsg.NewPtrProduceRequest() // franz-go sets its acks
	request.TimeoutMillis = int32(client.RetryTimeout.Milliseconds())
	request.Topics = []kmsg.ProduceRequestTopic{{
		Topic: s.topic, TopicID: s.metadata.TopicID,
		Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: partition, Records: b.Finish(0)}},
	}}
	response, err := request.RequestWith(ctx, s.client.Broker(int(leader)))
	if err != nil || request.Acks == 0 {
		return 0, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return 0, kerr.UnknownServerError
	}
	result := response.Topics[0].Partitions[0]
	return result.BaseOffset, kerr.ErrorForCode(result.ErrorCode)
}
