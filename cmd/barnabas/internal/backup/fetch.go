package backup

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"barnabas/cmd/barnabas/internal/backup/archive"
	"barnabas/cmd/barnabas/internal/client"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

const fetchWait = time.Second // for a broker to read its disk or its object store

var errOtherHistory = errors.New("its records differ from those of the last backup")

// fetched holds the batches that continue a partition's copy.
type fetched struct {
	parts [][]byte
	bytes int
	end   int64
	last  archive.Batch
}

func (f *fetched) batches() []byte {
	if len(f.parts) == 1 {
		return f.parts[0]
	}
	return slices.Concat(f.parts...)
}

// fetchChunk reads about one chunk, and stops at the end of the cut.
func (j *job) fetchChunk(ctx context.Context, b *broker, p *partition) (*fetched, error) {
	f := &fetched{end: p.log.End, last: p.log.Source.LastBatch}
	if p.needsComparison() {
		data, err := j.fetch(ctx, b, p, f.end-1, 1)
		if err != nil {
			return nil, err
		}
		if h, err := record.Check(data); err != nil || p.isOtherBatch(h) {
			return nil, partitionError{p, errOtherHistory}
		}
	}
	for f.end < p.atCut.HighWatermark && f.bytes < j.chunkBytes*3/4 {
		data, err := j.fetch(ctx, b, p, f.end, j.chunkBytes-f.bytes)
		if err != nil {
			return nil, err
		}
		if err := f.add(data, p.atCut.HighWatermark); err != nil {
			return nil, partitionError{p, err}
		}
	}
	return f, nil
}

// add verifies the batches of a response, and keeps those that begin below limit.
func (f *fetched) add(data []byte, limit int64) error {
	size := 0
	for size < len(data) && f.end < limit {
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

// fetch returns at least one batch, including those of open and aborted transactions.
func (j *job) fetch(ctx context.Context, b *broker, p *partition, offset int64, maxBytes int) ([]byte, error) {
	wanted := protocol.NewFetchPartition()
	wanted.Partition, wanted.CurrentLeaderEpoch = p.ID, p.LeaderEpoch
	wanted.FetchOffset, wanted.PartitionMaxBytes = offset, int32(maxBytes)
	request := protocol.NewFetchRequest()
	request.MaxWaitMs, request.MinBytes, request.MaxBytes = int32(fetchWait.Milliseconds()), 1, int32(maxBytes)
	request.Topics = []protocol.FetchTopic{{TopicId: p.TopicID, Partitions: []protocol.FetchPartition{wanted}}}
	for deadline := time.Now().Add(client.RetryTimeout); time.Now().Before(deadline); {
		m, err := b.Request(request)
		if err != nil {
			return nil, err
		}
		response := m.(*protocol.FetchResponse)
		code, data := response.ErrorCode, []byte(nil)
		if len(response.Responses) > 0 && len(response.Responses[0].Partitions) > 0 {
			row := &response.Responses[0].Partitions[0]
			code, data = row.ErrorCode, row.Records.Bytes
		}
		switch code {
		case protocol.ErrNone:
		case protocol.ErrTopicAuthorizationFailed:
			return nil, permanentError{fmt.Errorf("%s: a backup needs Read on all topics, including %s", code.Name(), p.Topic)}
		default:
			return nil, partitionError{p, code}
		}
		throttle := time.Duration(response.ThrottleTimeMs) * time.Millisecond
		if err := sleep(ctx, max(throttle, j.limiter.charge(len(data)))); err != nil || len(data) > 0 {
			return data, err
		}
		deadline = deadline.Add(throttle)
	}
	return nil, fmt.Errorf("broker %d sends no records for offset %d of %s-%d", p.Leader, offset, p.Topic, p.ID)
}
