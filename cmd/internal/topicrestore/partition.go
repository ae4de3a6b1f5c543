package topicrestore

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/batches"
	"barnabas/cmd/internal/client"
	"barnabas/core/record"
)

const (
	latestTimestamp, earliestTimestamp = -1, -2 // for ListOffsets

	fetchWaitMs = 500 // for a broker to read its disk or its object store
)

var (
	// errOtherRecords means that a partition has records that this restore did not write.
	errOtherRecords = permanentError{errors.New("it has records that are not from this restore")}
	errNoResponse   = errors.New("the broker's response lacks the partition")
	// errOutOfRange means that records were deleted or lost since the offset was listed.
	errOutOfRange = errors.New("out of range")
)

// partition is a partition in a running cluster. Only one goroutine uses it at a time.
type partition struct {
	*target
	topicID [16]byte
	index   int32
	isStale bool // the last request has failed, so the leader may have changed

	// Only a restore uses the other fields.
	owner
	restored offsetRange // the offsets of the selected records
	stored   int64       // the offsets from restored.start up to here are known to have them
}

func (p *partition) isComplete() bool { return p.stored >= p.restored.end }

func sequenceOf(offset int64) int32 { return int32(offset & math.MaxInt32) }

// onLeader calls do with the ID of the partition's leader.
func (p *partition) onLeader(ctx context.Context, do func(leader int32) error) error {
	leader, err := p.leaderOf(ctx, p.topicID, p.index, p.isStale)
	if err == nil {
		err = do(leader)
	}
	if p.isStale = err != nil; p.isStale {
		return fmt.Errorf("partition %s-%d: %w", p.name, p.index, err)
	}
	return nil
}

// advance raises p.stored to the partition's end offset, after it has verified that the records up
// to there are restored ones. Other records may follow a complete partition.
func (p *partition) advance(ctx context.Context, leader int32, end int64) error {
	end = min(end, p.restored.end)
	if end <= p.stored {
		return nil
	}
	h, err := p.fetchHeader(ctx, leader, end-1)
	if err != nil {
		return err
	}
	isInPlace := h.BaseSequence == sequenceOf(int64(h.BaseOffset)) && int64(h.EndOffset()) == end
	if h.ProducerID != p.stamp.producerID(p.restored.start) || !isInPlace {
		return errOtherRecords
	}
	p.stored = end
	return nil
}

// store makes one attempt to have a batch at its offsets, unless another run has stored it.
func (p *partition) store(ctx context.Context, at offsetRange, data []byte) error {
	return p.onLeader(ctx, func(leader int32) error {
		end, err := p.listOffset(ctx, leader, latestTimestamp)
		if err == nil {
			err = p.advance(ctx, leader, end)
		}
		switch {
		case err != nil || p.stored >= at.end:
			return err
		case end != at.start:
			return fmt.Errorf("end offset: got %d, want %d; acknowledged records may have been lost", end, at.start)
		}
		if err := p.checkOwner(ctx, leader, p.owner); err != nil {
			return err
		}
		base, err := p.produce(ctx, leader, data)
		switch {
		case errors.Is(err, kerr.OutOfOrderSequenceNumber): // the retry finds what a concurrent run has stored
			return errors.New(err.Error())
		case err != nil:
			return err
		case base != at.start:
			return errOtherRecords
		}
		p.stored = at.end
		return nil
	})
}

func (p *partition) listOffset(ctx context.Context, leader int32, timestamp int64) (int64, error) {
	row := kmsg.NewListOffsetsRequestTopicPartition()
	row.Partition, row.Timestamp = p.index, timestamp
	request := kmsg.NewPtrListOffsetsRequest()
	request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: p.name, Partitions: []kmsg.ListOffsetsRequestTopicPartition{row}}}
	response, err := request.RequestWith(ctx, p.broker(leader))
	if err != nil {
		return 0, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return 0, errNoResponse
	}
	result := response.Topics[0].Partitions[0]
	return result.Offset, withMessage(kerr.ErrorForCode(result.ErrorCode), "")
}

// fetchHeader returns the header of the first batch at or after an offset.
func (p *partition) fetchHeader(ctx context.Context, leader int32, offset int64) (record.Header, error) {
	fetched, err := p.fetch(ctx, leader, offset, 1, false)
	if err != nil {
		return record.Header{}, err
	}
	return record.Check(fetched.Batches)
}

// fetch returns the batches from an offset on. The first one may exceed maxBytes.
func (p *partition) fetch(ctx context.Context, leader int32, offset int64, maxBytes int32, isCommitted bool) (f batches.Fetched, err error) {
	row := kmsg.NewFetchRequestTopicPartition()
	row.Partition, row.FetchOffset, row.PartitionMaxBytes = p.index, offset, maxBytes
	request := kmsg.NewPtrFetchRequest()
	request.MinBytes, request.MaxBytes, request.MaxWaitMillis, request.SessionEpoch = 1, maxBytes, fetchWaitMs, -1
	request.Topics = []kmsg.FetchRequestTopic{{Topic: p.name, TopicID: p.topicID, Partitions: []kmsg.FetchRequestTopicPartition{row}}}
	if isCommitted {
		request.IsolationLevel = 1
	}
	response, err := request.RequestWith(ctx, p.broker(leader))
	if err != nil {
		return f, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return f, errNoResponse
	}
	result := response.Topics[0].Partitions[0]
	if result.ErrorCode == kerr.OffsetOutOfRange.Code {
		return f, fmt.Errorf("offset %d is %w", offset, errOutOfRange)
	}
	f = batches.Fetched{Offset: offset, Batches: result.RecordBatches, Aborted: result.AbortedTransactions}
	return f, withMessage(kerr.ErrorForCode(result.ErrorCode), "")
}

// produce sends a batch with acks=all, and returns its base offset.
func (p *partition) produce(ctx context.Context, leader int32, data []byte) (int64, error) {
	request := kmsg.NewPtrProduceRequest()
	request.Acks, request.TimeoutMillis = -1, int32(client.RequestTimeout.Milliseconds())
	request.Topics = []kmsg.ProduceRequestTopic{{
		Topic: p.name, TopicID: p.topicID, Partitions: []kmsg.ProduceRequestTopicPartition{{Partition: p.index, Records: data}},
	}}
	response, err := request.RequestWith(ctx, p.broker(leader))
	if err != nil {
		return 0, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return 0, errNoResponse
	}
	result := response.Topics[0].Partitions[0]
	return result.BaseOffset, withMessage(kerr.ErrorForCode(result.ErrorCode), client.StringOrEmpty(result.ErrorMessage))
}
