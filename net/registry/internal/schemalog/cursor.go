package schemalog

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const (
	fetchBytes = 4 << 20
	fetchWait  = 250 * time.Millisecond
	// requestTimeout bounds one request, so that an unresponsive broker does not use up an operation's
	// time.
	requestTimeout = 4 * time.Second
)

// lostError means that the topic no longer has records that it once had.
type lostError struct{ error }

func lostErrorf(format string, args ...any) error {
	const remedy = "; restore the topic and restart the registry, or see --export-to in barnabas help schema-registry"
	return SetupError{lostError{fmt.Errorf(format+remedy, args...)}}
}

// truncatedError is for a start offset other than 0, which compaction alone never causes.
func truncatedError(topic string, start int64) error {
	return lostErrorf("topic %s was truncated: it starts at offset %d", topic, start)
}

// cursor reads the committed records of a topic. It sends its own Fetch requests, because a consumer
// would hide that the topic was truncated or re-created. It is not safe for concurrent use.
type cursor struct {
	client        *kgo.Client
	topic         string
	skipsDeletion bool // continue at the start offset of a truncated or re-created topic

	position int64
	start    int64 // the log start offset of the last response
	topicID  [16]byte
	leader   *kgo.Broker // nil until it is looked up, and after an error
}

// toHighWatermark is the target of a read that ends at the high watermark of its first response.
const toHighWatermark = -1

// read visits the records and transaction markers until it has reached target, and continues to the
// end of a transaction. It gives up after OperationTimeout without progress.
func (c *cursor) read(ctx context.Context, target int64, visit func(*kgo.Record)) error {
	for progressed := time.Now(); ; {
		before := c.position
		p, err := c.fetch(ctx, target > c.position)
		if err == nil {
			for _, r := range p.Records {
				visit(r)
			}
			if target == toHighWatermark {
				target = p.HighWatermark
			}
			// With one transactional id, no transaction spans the last stable offset.
			if c.position >= max(target, p.LastStableOffset) {
				return nil
			}
			if c.position > before {
				progressed = time.Now()
				continue
			}
			err = fmt.Errorf("topic %s: offset %d is not committed yet", c.topic, c.position)
		}
		c.leader = nil // it may have been deposed
		if NeedsOperator(err) || time.Since(progressed) > OperationTimeout || !sleep(ctx, retryBackoff) {
			return err
		}
	}
}

// locate looks up the leader, and verifies that the topic is still the same.
func (c *cursor) locate(ctx context.Context) error {
	m, _, err := describeTopic(ctx, c.client, c.topic)
	if err != nil {
		return err
	}
	if c.topicID != m.id && c.topicID != [16]byte{} {
		if !c.skipsDeletion {
			return lostErrorf("topic %s was deleted and created again", c.topic)
		}
		c.position = 0
	}
	if c.topicID = m.id; m.leader < 0 {
		return fmt.Errorf("topic %s: %w", c.topic, kerr.LeaderNotAvailable)
	}
	c.leader = c.client.Broker(int(m.leader))
	return nil
}

// fetch sends one request and advances the position.
func (c *cursor) fetch(ctx context.Context, waits bool) (p kgo.FetchPartition, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if c.leader == nil {
		if err := c.locate(ctx); err != nil {
			return p, err
		}
	}
	row := kmsg.NewFetchRequestTopicPartition()
	row.FetchOffset, row.PartitionMaxBytes = c.position, fetchBytes
	request := kmsg.NewPtrFetchRequest()
	request.MinBytes, request.MaxBytes, request.SessionEpoch, request.IsolationLevel = 1, fetchBytes, -1, 1
	request.Topics = []kmsg.FetchRequestTopic{
		{Topic: c.topic, TopicID: c.topicID, Partitions: []kmsg.FetchRequestTopicPartition{row}},
	}
	if waits {
		request.MaxWaitMillis = int32(fetchWait.Milliseconds())
	}
	response, err := request.RequestWith(ctx, c.leader)
	if err != nil {
		return p, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return p, fmt.Errorf("topic %s: empty Fetch response with error code %d", c.topic, response.ErrorCode)
	}
	p, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{
		KeepControlRecords: true, Offset: c.position, IsolationLevel: kgo.ReadCommitted(), Topic: c.topic,
	}, &response.Topics[0].Partitions[0], kgo.DefaultDecompressor(), nil)
	switch {
	case errors.Is(p.Err, kerr.OffsetOutOfRange):
		return p, c.checkStart(ctx)
	case p.Err != nil:
		return p, fmt.Errorf("topic %s: %w", c.topic, p.Err)
	}
	c.position, c.start = next, p.LogStartOffset
	return p, nil
}

// checkStart explains why the position is out of range. It always returns an error.
func (c *cursor) checkStart(ctx context.Context) error {
	start, err := c.listOffset(ctx, earliestOffset)
	switch {
	case err != nil:
		return err
	case start > c.position && !c.skipsDeletion:
		return truncatedError(c.topic, start)
	case c.skipsDeletion:
		c.position = start
	}
	return fmt.Errorf("topic %s: %w", c.topic, kerr.OffsetOutOfRange)
}

// The timestamps by which ListOffsets asks for the ends of a log.
const (
	latestOffset   = -1
	earliestOffset = -2
)

func (c *cursor) listOffset(ctx context.Context, timestamp int64) (int64, error) {
	row := kmsg.NewListOffsetsRequestTopicPartition()
	row.Timestamp = timestamp
	request := kmsg.NewPtrListOffsetsRequest()
	request.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: c.topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{row}}}
	response, err := request.RequestWith(ctx, c.leader)
	if err != nil {
		return 0, err
	}
	if len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1 {
		return 0, fmt.Errorf("topic %s: empty ListOffsets response", c.topic)
	}
	p := response.Topics[0].Partitions[0]
	return p.Offset, kerr.ErrorForCode(p.ErrorCode)
}
