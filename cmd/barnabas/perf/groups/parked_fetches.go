package main

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// The load of measureParkedFetches.
const (
	parkedConsumers  = 10
	parkedPartitions = 6
	produceInterval  = 500 * time.Microsecond
	producesPerRun   = 5000
)

// measureParkedFetches measures produce requests of one 100-byte record beside consumers with
// fetch.min.bytes=1000000, relative to no consumers. Three rounds alternate the order.
func measureParkedFetches(b *broker) error {
	var latencyRatios, cpuRatios []float64
	for round := range 3 {
		var results [2]produceCost
		for i := range 2 {
			side := (round + i) % 2
			cost, err := produceBeside(b, fmt.Sprintf("topic-%d-%d", round, side), side*parkedConsumers)
			if err != nil {
				return err
			}
			results[side] = cost
			fmt.Printf("parked: %2d consumers: produce p50 %v, p99 %v, broker CPU %v per produce\n",
				side*parkedConsumers, cost.median.Round(time.Microsecond), cost.p99.Round(time.Microsecond), cost.cpu.Round(time.Microsecond))
		}
		latencyRatios = append(latencyRatios, float64(results[1].median)/float64(results[0].median))
		cpuRatios = append(cpuRatios, float64(results[1].cpu)/float64(results[0].cpu))
	}
	fmt.Printf("parked: beside %d consumers with fetch.min.bytes=1000000, relative to none: produce p50 %.2f to %.2f, broker CPU %.2f to %.2f\n",
		parkedConsumers, slices.Min(latencyRatios), slices.Max(latencyRatios), slices.Min(cpuRatios), slices.Max(cpuRatios))
	return nil
}

type produceCost struct{ median, p99, cpu time.Duration }

// produceBeside produces to a new topic at a fixed rate, and waits until each consumer has read
// every record.
func produceBeside(b *broker, topic string, consumers int) (produceCost, error) {
	if err := b.createTopic(topic, parkedPartitions, nil); err != nil {
		return produceCost{}, err
	}
	ctx, cancel := context.WithTimeout(b.ctx, timeout)
	defer cancel()
	var reading sync.WaitGroup
	for range consumers {
		c := b.client(kgo.ConsumeTopics(topic), kgo.FetchMinBytes(1_000_000), kgo.FetchMaxWait(500*time.Millisecond))
		defer c.Close()
		reading.Go(func() {
			for n := 0; n < producesPerRun && ctx.Err() == nil; {
				n += c.PollFetches(ctx).NumRecords()
			}
		})
	}
	before := b.Usage().CPU
	latencies, err := produceAtFixedRate(ctx, b, topic)
	if err != nil {
		return produceCost{}, err
	}
	if reading.Wait(); ctx.Err() != nil {
		return produceCost{}, fmt.Errorf("the consumers did not read all records: %w", ctx.Err())
	}
	slices.Sort(latencies)
	return produceCost{latencies[producesPerRun/2], latencies[producesPerRun*99/100], (b.Usage().CPU - before) / producesPerRun}, nil
}

// produceAtFixedRate returns the latency of each request. Its producers take turns and have one
// request in flight each, so that records are never batched.
func produceAtFixedRate(ctx context.Context, b *broker, topic string) ([]time.Duration, error) {
	const producers = 50
	latencies, start := make([]time.Duration, producesPerRun), time.Now().Add(100*time.Millisecond)
	var producing sync.WaitGroup
	var failure atomic.Pointer[error]
	for first := range producers {
		c := b.client(kgo.ProducerLinger(0), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.DisableIdempotentWrite(),
			kgo.ProducerBatchCompression(kgo.NoCompression()))
		defer c.Close()
		producing.Go(func() {
			for i := first; i < producesPerRun; i += producers {
				time.Sleep(time.Until(start.Add(time.Duration(i) * produceInterval)))
				sent, r := time.Now(), &kgo.Record{Topic: topic, Partition: int32(first % parkedPartitions), Value: make([]byte, 100)}
				if err := c.ProduceSync(ctx, r).FirstErr(); err != nil {
					failure.Store(&err)
					return
				}
				latencies[i] = time.Since(sent)
			}
		})
	}
	if producing.Wait(); failure.Load() != nil {
		return nil, *failure.Load()
	}
	return latencies, nil
}
