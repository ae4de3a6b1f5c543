package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/batches"
)

const (
	scanFetchBytes = 1 << 20
	scanBackoff    = 100 * time.Millisecond
)

// ErrOffsetOutOfRange means that records of a range were deleted before a scan reached them. The scan
// does not skip them, because its caller would take them for records that never existed.
var ErrOffsetOutOfRange = errors.New("OFFSET_OUT_OF_RANGE: records were deleted while they were being read")

// ScanCommitted calls visit for each committed record of a partition in a range that ends at or
// below the last stable offset. It joins no group, and its memory does not depend on the records.
func (s *Session) ScanCommitted(topic string, partition int32, in OffsetRange, visit func(*batches.Record)) error {
	err := (&partitionScanner{session: s, topic: topic, partition: partition, readCommitted: true}).scan(in, visit)
	if errors.Is(err, ErrCannotCount) {
		return BrokerError(kerr.TopicAuthorizationFailed, "")
	}
	return err
}

// CommittedFetcher returns a function that fetches a partition's batches at an offset below its last
// stable offset, with read_committed isolation. The function is not safe for concurrent use.
func (s *Session) CommittedFetcher(topic string, partition int32) func(offset int64) (batches.Fetched, error) {
	return (&partitionScanner{session: s, topic: topic, partition: partition, readCommitted: true}).fetchWithRetries
}

// partitionScanner reads the records of one partition.
type partitionScanner struct {
	session       *Session
	topic         string
	partition     int32
	readCommitted bool
	ahead         *readAhead // optional

	hasLookedUp bool
	metadata    kadm.TopicDetail
	leader      *kgo.Broker // nil until it is looked up, and after an error
}

// list returns the offsets of the records in a window, in increasing order.
func (s *partitionScanner) list(window OffsetRange) (offsets []int64, err error) {
	err = s.scan(window, func(r *batches.Record) { offsets = append(offsets, r.Offset) })
	return offsets, err
}

func (s *partitionScanner) scan(window OffsetRange, visit func(*batches.Record)) error {
	for offset := window.Start; offset < window.End; {
		f, err := s.fetchWithRetries(offset)
		if err != nil {
			return err
		}
		offset, err = f.Scan(time.Now().Add(RetryTimeout), func(r *batches.Record) bool {
			if r.Offset < window.End {
				visit(r)
			}
			return r.Offset < window.End
		})
		if err != nil {
			return err
		}
		if offset == f.Offset {
			return fmt.Errorf("the leader returned no complete batch at offset %d", offset)
		}
	}
	return nil
}

// fetchWithRetries fetches until it gets batches, through leader changes and throttling.
func (s *partitionScanner) fetchWithRetries(offset int64) (batches.Fetched, error) {
	ctx, cancel := context.WithTimeout(s.session.Ctx, RetryTimeout)
	defer cancel()
	for {
		f, err := s.fetch(ctx, offset)
		var code *kerr.Error
		switch {
		case err == nil && len(f.Batches) > 0:
			return f, nil
		case err == nil:
			err = fmt.Errorf("the leader returned nothing at offset %d", offset)
		case errors.Is(err, kerr.TopicAuthorizationFailed):
			return f, ErrCannotCount
		case errors.Is(err, kerr.OffsetOutOfRange):
			return f, ErrOffsetOutOfRange
		case errors.As(err, &code) && !code.Retriable:
			return f, BrokerError(err, "")
		}
		s.leader = nil
		select {
		case <-ctx.Done():
			return f, err
		case <-time.After(scanBackoff):
		}
	}
}

// findLeader first uses the metadata that the session's scanners share, because describing a topic for
// each of its partitions would take quadratic time. It refreshes that metadata after a failure.
func (s *partitionScanner) findLeader(ctx context.Context) error {
	shared, isKnown := s.session.scanned.Load(s.topic)
	if !isKnown || s.hasLookedUp {
		details, err := s.session.Admin.ListTopics(ctx, s.topic)
		if err != nil {
			return err
		}
		shared = details[s.topic]
		s.session.scanned.Store(s.topic, shared)
	}
	s.hasLookedUp = true
	s.metadata = shared.(kadm.TopicDetail)
	partition, found := s.metadata.Partitions[s.partition]
	if !found || partition.Leader < 0 {
		return kerr.LeaderNotAvailable
	}
	s.leader = s.session.Broker(int(partition.Leader))
	return nil
}

func (s *partitionScanner) fetch(ctx context.Context, offset int64) (f batches.Fetched, err error) {
	own := fetchStart{s.partition, offset}
	if f, isFetched := s.ahead.take(own); isFetched {
		return f, nil
	}
	if s.leader == nil {
		if err := s.findLeader(ctx); err != nil {
			return f, err
		}
	}
	// The scanner's own partition comes first, because only the first one gets a batch of any size.
	topic := kmsg.FetchRequestTopic{Topic: s.topic, TopicID: s.metadata.ID}
	offsets := make(map[int32]int64)
	for _, start := range append([]fetchStart{own}, s.ahead.after(own, s.metadata)...) {
		row := kmsg.NewFetchRequestTopicPartition()
		row.Partition, row.FetchOffset, row.PartitionMaxBytes = start.partition, start.offset, scanFetchBytes
		topic.Partitions, offsets[start.partition] = append(topic.Partitions, row), start.offset
	}
	request := kmsg.NewPtrFetchRequest()
	request.MinBytes, request.MaxBytes, request.MaxWaitMillis, request.SessionEpoch = 1, scanFetchBytes, 500, -1
	request.Topics = []kmsg.FetchRequestTopic{topic}
	if s.readCommitted {
		request.IsolationLevel = 1
	}
	response, err := request.RequestWith(ctx, s.leader)
	if err != nil {
		return f, err
	}
	err = kerr.ErrorForCode(response.ErrorCode)
	if len(response.Topics) != 1 {
		return f, err
	}
	for _, raw := range response.Topics[0].Partitions {
		fetched := batches.Fetched{Offset: offsets[raw.Partition], Batches: raw.RecordBatches, Aborted: raw.AbortedTransactions}
		if raw.Partition == s.partition {
			f, err = fetched, kerr.ErrorForCode(raw.ErrorCode)
		} else if raw.ErrorCode == 0 {
			s.ahead.keep(raw.Partition, fetched)
		}
	}
	return f, err
}
