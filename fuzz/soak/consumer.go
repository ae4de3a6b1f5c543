package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

var (
	readCommitted   = kgo.ReadCommitted()
	readUncommitted = kgo.ReadUncommitted()
)

// consume reads every partition from offset 0 to its end record. Once finished is closed there are
// no more faults, and it fails if a partition delivers nothing for longer than stallLimit.
func consume(
	ctx context.Context, c *cluster, topic string, isolation kgo.IsolationLevel, finished <-chan struct{},
) (view, error) {
	var v view
	offsets := map[int32]kgo.Offset{}
	lastProgress := map[int32]time.Time{} // of the partitions that have not reached their end record
	for p := range int32(partitions) {
		offsets[p], lastProgress[p] = kgo.NewOffset().At(0), time.Now()
	}
	client, err := c.client(
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: offsets}),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.FetchIsolationLevel(isolation),
		kgo.FetchMaxPartitionBytes(4<<20),
		kgo.FetchMaxWait(500*time.Millisecond),
	)
	if err != nil {
		return v, err
	}
	defer client.Close()

	for len(lastProgress) > 0 {
		pollCtx, cancel := context.WithTimeout(ctx, time.Second)
		fetches := client.PollFetches(pollCtx)
		cancel()
		if err := context.Cause(ctx); err != nil {
			return v, err
		}
		for _, e := range fetches.Errors() {
			if !isTransient(e.Err) {
				return v, fmt.Errorf("fetching %s-%d: %w", topic, e.Partition, e.Err)
			}
		}
		now := time.Now()
		for r := range fetches.RecordsAll() {
			id, err := decodeValue(topic, r.Value)
			if err != nil {
				return v, fmt.Errorf("%s-%d, offset %d: %w", topic, r.Partition, r.Offset, err)
			}
			v[r.Partition] = append(v[r.Partition], observation{r.Offset, id})
			if id.producer == endProducer {
				delete(lastProgress, r.Partition)
			} else if _, reading := lastProgress[r.Partition]; reading {
				lastProgress[r.Partition] = now
			}
		}
		for p, last := range lastProgress {
			if !isClosed(finished) {
				lastProgress[p] = now
			} else if now.Sub(last) > stallLimit {
				return v, fmt.Errorf("stall: a consumer (read_committed=%t) got nothing from %s-%d for %v after %d records",
					isolation == readCommitted, topic, p, stallLimit, len(v[p]))
			}
		}
	}
	return v, nil
}

// isTransient reports whether a process fault explains a fetch error. Truncation, an offset out of
// range and a bad checksum are not transient.
func isTransient(err error) bool {
	if errors.Is(err, kerr.CorruptMessage) || errors.Is(err, kerr.KafkaStorageError) {
		return false
	}
	_, isNetwork := errors.AsType[net.Error](err) // includes the poll's own deadline
	return isNetwork || errors.Is(err, io.EOF) || kerr.IsRetriable(err) || kgo.IsRetryableBrokerErr(err)
}
