//go:build linux

package main

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// transactions measures the sequential transactions of one producer.
func transactions(ctx context.Context, t *trial) (values, error) {
	client, err := t.newClient(ctx, kgo.TransactionalID(t.topic))
	if err != nil {
		return nil, err
	}
	if _, _, err := client.ProducerID(ctx); err != nil { // creates the coordinator's topic
		return nil, err
	}
	if err := t.setFlush(ctx, "__transaction_state"); err != nil {
		return nil, err
	}
	if _, err := t.commitFor(ctx, client, t.duration/4); err != nil {
		return nil, err
	}
	start := time.Now()
	millis, err := t.commitFor(ctx, client, t.duration)
	if err != nil {
		return nil, err
	}
	slices.Sort(millis)
	n := len(millis)
	elapsed := time.Since(start).Seconds()
	return values{window: elapsed, commits: float64(n) / elapsed, p50: millis[n/2], commitP99: millis[n*99/100]}, nil
}

// commitFor repeatedly writes to each partition, waits for the acknowledgements, and commits. It
// returns the commit latencies in milliseconds, at least one.
func (t *trial) commitFor(ctx context.Context, client *kgo.Client, d time.Duration) (millis []float64, err error) {
	for end := time.Now().Add(d); len(millis) == 0 || time.Now().Before(end); {
		if err := errors.Join(client.BeginTransaction(), client.ProduceSync(ctx, t.recordPerPartition(0, 100)...).FirstErr()); err != nil {
			return nil, err
		}
		start := time.Now()
		if err := client.EndTransaction(ctx, kgo.TryCommit); err != nil {
			return nil, err
		}
		millis = append(millis, time.Since(start).Seconds()*1e3)
	}
	return millis, nil
}
