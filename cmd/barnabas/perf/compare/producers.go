//go:build linux

package main

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/barnabas/internal/bench"
	"barnabas/fuzz/harness"
)

// The sizes of values.
const (
	recordBytes      = 1024
	smallRecordBytes = 100
)

// largeBatches warms up for a whole window, so that the kernel is already writing back a broker's
// cached writes.
func largeBatches(ctx context.Context, t *trial) (values, error) {
	p := t.preparedPlan(ctx, 4, 5, 1_000_000)
	p.Warmup = t.duration
	s, err := t.runPlan(ctx, p)
	v := s.values()
	v[unwrittenPercent] = 100 * s.dirty / (s.bytes * float64(t.brokers))
	return v, err
}

// bursts sends large batches for 2 s at a time, to a broker that was idle and has nothing to write
// back.
func bursts(ctx context.Context, t *trial) (values, error) {
	return t.repeat(ctx, func(ctx context.Context, t *trial) (sample, error) {
		p := t.preparedPlan(ctx, 4, 5, 1_000_000)
		p.Warmup, p.Duration = 0, min(t.duration, 2*time.Second)
		if err := harness.Sleep(ctx, p.Duration/2); err != nil {
			return sample{}, err
		}
		return t.runPlan(ctx, p)
	})
}

// smallBatches uses many producers with one request in flight each, because Kafka handles one
// request per connection at a time.
func smallBatches(ctx context.Context, t *trial) (values, error) {
	return valuesOf(t.runPlan(ctx, t.preparedPlan(ctx, 128, 1, 16<<10)))
}

// idempotentProducers builds its batches, at the default size of Kafka's producer. Pre-built ones
// have no sequence numbers.
func idempotentProducers(ctx context.Context, t *trial) (values, error) {
	p := t.newPlan(ctx, kgo.ProducerLinger(5*time.Millisecond), kgo.ProducerBatchMaxBytes(16<<10))
	p.Producers, p.Outstanding = 16, 1000
	return valuesOf(t.runPlan(ctx, p))
}

func ordinaryProducer(ctx context.Context, t *trial) (values, error) {
	p := t.newPlan(ctx, kgo.ProducerLinger(5*time.Millisecond))
	p.Producers = 2
	return valuesOf(t.runPlan(ctx, p))
}

func fixedRate(ctx context.Context, t *trial) (values, error) {
	return valuesOf(t.runPlan(ctx, t.fixedRatePlan(ctx)))
}

// endToEnd measures the time from a record's scheduled send until a consumer has it.
func endToEnd(ctx context.Context, t *trial) (values, error) {
	p := t.fixedRatePlan(ctx)
	p.Mode, p.Consumers = bench.EndToEnd, 1
	v, err := valuesOf(t.runPlan(ctx, p))
	v[deliveryP50], v[deliveryP99] = v[p50], v[p99]
	delete(v, p99)
	return v, err
}

// newPlan returns the plan of one franz-go producer that sends to all partitions in turn.
func (t *trial) newPlan(ctx context.Context, options ...kgo.Opt) bench.Plan {
	newClient := func(more ...kgo.Opt) (*kgo.Client, error) { return t.newClient(ctx, append(more, options...)...) }
	return bench.Plan{
		Mode: bench.Produce, Topic: t.topic, Partitions: t.partitions, RecordBytes: recordBytes,
		Producers: 1, Consumers: 2, Outstanding: 10_000, Warmup: t.duration / 4, Duration: t.duration,
		NewProducer: newClient, NewConsumer: newClient,
		Progress: func(int64, string) {}, OnWindowStart: func() {}, OnWindowEnd: func() {},
	}
}

// preparedPlan sends one pre-built batch per request, with inFlight requests per producer.
func (t *trial) preparedPlan(ctx context.Context, producers, inFlight, batchBytes int) bench.Plan {
	p := t.newPlan(ctx)
	p.Producers, p.Outstanding = producers, inFlight*(batchBytes/recordBytes)
	p.Prepared = &bench.Prepared{BatchBytes: batchBytes, Codec: kgo.NoCompression(), Acks: -1}
	return p
}

// oneRecordPlan sends one small record per request, and one request at a time per producer.
func (t *trial) oneRecordPlan(ctx context.Context, producers int) bench.Plan {
	p := t.preparedPlan(ctx, producers, 1, recordBytes)
	p.RecordBytes = smallRecordBytes
	return p
}

func (t *trial) fixedRatePlan(ctx context.Context) bench.Plan {
	p := t.newPlan(ctx)
	p.Rate = 5000
	return p
}
