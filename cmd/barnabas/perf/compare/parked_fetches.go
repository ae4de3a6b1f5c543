//go:build linux

package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/fuzz/harness"
)

// The load of parkedFetches.
const (
	parkedConsumers = 10
	parkedProducers = 50
	produceInterval = 500 * time.Microsecond
)

// parkedFetches measures produce requests of one small record beside consumers with
// fetch.min.bytes=1000000, relative to no consumers.
func parkedFetches(ctx context.Context, t *trial) (values, error) {
	results := map[int]values{}
	for _, consumers := range orderOfRound([]int{0, parkedConsumers}, t.round) {
		err := t.onNewTopic(ctx, func(ctx context.Context, t *trial) (err error) {
			results[consumers], err = produceBeside(ctx, t, consumers)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	v, alone := results[parkedConsumers], results[0]
	v[p50Ratio], v[cpuRatio] = v[p50]/alone[p50], v[cpuPerRecord]/alone[cpuPerRecord]
	v[jitPercent] = max(v[jitPercent], alone[jitPercent])
	return v, nil
}

// produceBeside produces at a fixed rate, and waits until each consumer has read every record.
func produceBeside(ctx context.Context, t *trial, consumers int) (values, error) {
	millis := make([]float64, t.duration/produceInterval)
	consumed := make(chan error, 1)
	go func() {
		_, err := sumConcurrently(consumers, func(int) (int64, error) { return 0, readParked(ctx, t, len(millis)) })
		consumed <- err
	}()
	v, err := valuesOf(t.observe(ctx, smallRecordBytes, func() (int64, error) {
		if err := produceAtFixedRate(ctx, t, millis); err != nil {
			return 0, err
		}
		return int64(len(millis)), <-consumed
	}))
	slices.Sort(millis)
	v[p50], v[p99] = millis[len(millis)/2], millis[len(millis)*99/100]
	return v, err
}

func readParked(ctx context.Context, t *trial, records int) error {
	client, err := t.newClient(ctx, kgo.ConsumeTopics(t.topic), kgo.FetchMinBytes(1_000_000), kgo.FetchMaxWait(500*time.Millisecond))
	for read := 0; err == nil && read < records; {
		fetches := client.PollFetches(ctx)
		if read += fetches.NumRecords(); fetches.Err() != nil {
			err = fmt.Errorf("a consumer read %d of %d records: %w", read, records, fetches.Err())
		}
	}
	return err
}

// produceAtFixedRate fills millis with the round-trip time of each request. Its producers take turns
// and have one request in flight each, so that records are never batched. Times from the schedule
// would include the client's timer granularity, which exceeds an undisturbed round trip.
func produceAtFixedRate(ctx context.Context, t *trial, millis []float64) error {
	start := time.Now().Add(100 * time.Millisecond)
	_, err := sumConcurrently(parkedProducers, func(first int) (int64, error) {
		client, err := t.newClient(ctx, kgo.DisableIdempotentWrite())
		for i := first; err == nil && i < len(millis); i += parkedProducers {
			if err = harness.Sleep(ctx, time.Until(start.Add(time.Duration(i)*produceInterval))); err == nil {
				sent := time.Now()
				err = t.produceOne(ctx, client, first%t.partitions)
				millis[i] = time.Since(sent).Seconds() * 1e3
			}
		}
		return 0, err
	})
	return err
}
