package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/cmd/internal/backup/archive"
	"barnabas/cmd/internal/client"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

const fetchWait = time.Second // for a broker to read its disk or its object store

var errOtherHistory = errors.New("its records differ from those of the last backup")

// fetched holds the batches that continue a partition's copy.
type fetched struct {
	partition *partition
	parts     [][]byte
	bytes     int
	end       int64
	last      archive.Batch

	hasResponse bool // the leader has sent batches or an error
	err         error
}

func (f *fetched) batches() []byte {
	if len(f.parts) == 1 {
		return f.parts[0]
	}
	return slices.Concat(f.parts...)
}

// needsComparison reports whether the next response must begin with the copy's last batch.
func (f *fetched) needsComparison() bool { return !f.hasResponse && f.partition.needsComparison() }

func (f *fetched) isDone() bool {
	return f.err != nil || !f.needsComparison() && f.end >= f.partition.atCut.HighWatermark
}

// fetchChunks reads about one chunk's bytes from some of a leader's partitions, and stops at the end
// of the cut. It returns the partitions for which the leader has responded, and the instant until which
// the rate limit forbids the next fetch.
func (j *job) fetchChunks(ctx context.Context, b *broker, group []*partition) (_ []*fetched, next time.Time, _ error) {
	all := make([]*fetched, len(group))
	for i, p := range group {
		all[i] = &fetched{partition: p, end: p.log.End, last: p.log.Source.LastBatch}
	}
	unfinished, total := slices.Clone(all), 0
	for deadline := time.Now().Add(client.RetryTimeout); len(unfinished) > 0 && total < j.chunkBytes*3/4; {
		if time.Now().After(deadline) {
			f, p := unfinished[0], unfinished[0].partition
			return nil, next, fmt.Errorf("broker %d sends no records for offset %d of %s-%d", p.Leader, f.end, p.Topic, p.ID)
		}
		if err := sleep(ctx, time.Until(next)); err != nil {
			return nil, next, err
		}
		bytes, throttle, err := b.fetch(unfinished, j.chunkBytes-total)
		if err != nil {
			return nil, next, err
		}
		next = time.Now().Add(max(throttle, j.limiter.charge(bytes), 0))
		unfinished, total, deadline = slices.DeleteFunc(unfinished, (*fetched).isDone), total+bytes, deadline.Add(throttle)
		if bytes > 0 {
			deadline = next.Add(client.RetryTimeout)
		}
	}
	return slices.DeleteFunc(all, func(f *fetched) bool { return !f.hasResponse }), next, nil
}

// fetch sends one request, and adds the batches, including those of open and aborted transactions.
func (b *broker) fetch(wanted []*fetched, maxBytes int) (bytes int, throttle time.Duration, err error) {
	type key struct {
		topic     protocol.UUID
		partition int32
	}
	byKey := make(map[key]*fetched, len(wanted))
	request := protocol.NewFetchRequest()
	request.MaxWaitMs, request.MinBytes, request.MaxBytes = int32(fetchWait.Milliseconds()), 1, int32(maxBytes)
	for _, f := range wanted {
		p, row := f.partition, protocol.NewFetchPartition()
		row.Partition, row.CurrentLeaderEpoch, row.FetchOffset, row.PartitionMaxBytes = p.ID, p.LeaderEpoch, f.end, int32(maxBytes)
		if f.needsComparison() {
			row.FetchOffset--
		}
		if n := len(request.Topics); n == 0 || request.Topics[n-1].TopicId != p.TopicID {
			request.Topics = append(request.Topics, protocol.FetchTopic{TopicId: p.TopicID})
		}
		topic := &request.Topics[len(request.Topics)-1]
		topic.Partitions, byKey[key{p.TopicID, p.ID}] = append(topic.Partitions, row), f
	}
	m, err := b.Request(request)
	if err != nil {
		return 0, 0, err
	}
	response := m.(*protocol.FetchResponse)
	if response.ErrorCode != protocol.ErrNone {
		return 0, 0, fmt.Errorf("the broker at %s: %w", b.address, response.ErrorCode)
	}
	for _, topic := range response.Responses {
		for i := range topic.Partitions {
			row := &topic.Partitions[i]
			f := byKey[key{topic.TopicId, row.PartitionIndex}]
			switch {
			case f == nil:
			case row.ErrorCode == protocol.ErrTopicAuthorizationFailed:
				return 0, 0, permanentError{fmt.Errorf(
					"%s: a backup needs Read on all topics, including %s", row.ErrorCode.Name(), f.partition.Topic)}
			case row.ErrorCode != protocol.ErrNone:
				f.err, f.hasResponse = row.ErrorCode, true
			case len(row.Records.Bytes) > 0:
				f.err = f.add(row.Records.Bytes)
				f.hasResponse, bytes = true, bytes+len(row.Records.Bytes)
			}
		}
	}
	return bytes, time.Duration(response.ThrottleTimeMs) * time.Millisecond, nil
}

// add verifies the batches of a response, and keeps those that are new and begin within the cut.
func (f *fetched) add(data []byte) error {
	if f.needsComparison() {
		h, err := record.Check(data)
		if err != nil || f.partition.isOtherBatch(h) {
			return errOtherHistory
		}
		if int64(h.EndOffset()) <= f.end { // otherwise compaction has merged it with later batches
			data = data[h.Length:]
		}
	}
	size := 0
	for size < len(data) && f.end < f.partition.atCut.HighWatermark {
		h, err := record.Check(data[size:])
		if err == nil && int64(h.EndOffset()) <= f.end {
			err = errors.New("the broker sent an earlier batch")
		}
		if err != nil {
			return fmt.Errorf("offset %d: %w", f.end, err)
		}
		size, f.end, f.last = size+h.Length, int64(h.EndOffset()), archive.BatchOf(h)
	}
	f.parts, f.bytes = append(f.parts, data[:size]), f.bytes+size
	return nil
}
