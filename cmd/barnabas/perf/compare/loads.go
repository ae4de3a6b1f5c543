//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/barnabas/internal/bench"
)

const recordBytes = 1024

// load is a row of the tables.
type load struct {
	nodes      int
	name       string
	suites     []string
	partitions int
	encrypted  bool
	run        func(context.Context, *trial) (values, error)
	shown      []metric // the raw rows have more
}

func (l load) title() string { return countBrokers(l.nodes) + ", " + l.name }

func countBrokers(n int) string {
	if n == 1 {
		return "1 broker"
	}
	return fmt.Sprintf("%d brokers", n)
}

var (
	rateAndCPU = []metric{megabytes, cpuPerGB}
	withMemory = []metric{megabytes, cpuPerGB, peakMemory}
)

// loads run in this order, so those that leave many partitions behind are last.
var loads = []load{
	{1, "1 MB batches", []string{"single", "tls"}, 6, false, largeBatches, withMemory},
	{1, "16 KiB batches", []string{"single"}, 6, false, smallBatches, rateAndCPU},
	{1, "franz-go producer", []string{"single"}, 6, false, ordinaryProducer, []metric{megabytes}},
	{1, "consume", []string{"single", "tls"}, 6, false, consume, rateAndCPU},
	{1, "5,000 records/s", []string{"single"}, 6, false, fixedRate, []metric{p99}},
	{1, "catch-up consumer", []string{"catch-up"}, 6, false, catchUp, []metric{megabytes, p99}},
	{1, "TLS, 1 MB batches", []string{"tls"}, 6, true, largeBatches, rateAndCPU},
	{1, "TLS, consume", []string{"tls"}, 6, true, consume, rateAndCPU},
	{1, "Kafka's producer tool", []string{"tools"}, 6, false, producerTool(256<<10, 150e6), []metric{megabytes}},
	{1, "Kafka's consumer tool", []string{"tools"}, 6, false, consumerTool, []metric{megabytes}},
	{1, "1 partition", []string{"transactions"}, 1, false, transactions, []metric{commits}},
	{1, "10 partitions", []string{"transactions"}, 10, false, transactions, []metric{commits, commitP99}},
	{3, "1 MB batches", []string{"cluster"}, 6, false, largeBatches, withMemory},
	{3, "TLS, 1 MB batches", []string{"cluster"}, 6, true, largeBatches, rateAndCPU},
	{3, "5,000 records/s", []string{"cluster"}, 6, false, fixedRate, []metric{p99}},
	{3, "16 KiB batches", []string{"cluster", "1000", "10000"}, 6, false, smallBatches, rateAndCPU},
	{3, "16 KiB, 1,000 partitions", []string{"1000"}, 1000, false, smallBatches, rateAndCPU},
	{3, "Kafka's producer tool, 1,000 partitions", []string{"1000"}, 1000, false, producerTool(16<<10, 25e6), []metric{megabytes}},
	{3, "16 KiB, 10,000 partitions", []string{"10000"}, 10_000, false, smallBatches, withMemory},
}

func largeBatches(ctx context.Context, t *trial) (values, error) {
	return t.runPlan(ctx, t.preparedPlan(ctx, 4, 5, 1_000_000))
}

// smallBatches uses many producers with one request in flight each, because Kafka handles one
// request per connection at a time.
func smallBatches(ctx context.Context, t *trial) (values, error) {
	return t.runPlan(ctx, t.preparedPlan(ctx, 128, 1, 16<<10))
}

func ordinaryProducer(ctx context.Context, t *trial) (values, error) {
	p := t.newPlan(ctx, kgo.ProducerLinger(5*time.Millisecond))
	p.Producers = 2
	return t.runPlan(ctx, p)
}

func fixedRate(ctx context.Context, t *trial) (values, error) {
	return t.runPlan(ctx, t.fixedRatePlan(ctx))
}

func consume(ctx context.Context, t *trial) (values, error) {
	return t.runPlan(ctx, t.consumePlan(ctx))
}

// catchUp reads a backlog from the device while a producer appends to the same partitions at the
// fixed rate. It returns the consumer's rate, and the producer's latency during that time.
func catchUp(ctx context.Context, t *trial) (values, error) {
	producer, consumer := t.fixedRatePlan(ctx), t.consumePlan(ctx)
	started, stop, ended := make(chan struct{}), make(chan struct{}), make(chan struct{})
	producer.Duration, producer.Stop = t.loadTimeout(), stop
	producer.OnWindowStart = func() { close(started) }
	var produced values
	var errEvict, errProduce error
	consumer.OnWindowStart = func() {
		errEvict = t.evict(t.topic)
		go func() {
			defer close(ended)
			produced, errProduce = t.runPlan(ctx, producer)
		}()
		select {
		case <-started:
		case <-ended:
		}
	}
	consumed, err := t.runPlan(ctx, consumer)
	close(stop)
	if err != nil {
		return nil, err
	}
	<-ended
	return values{megabytes: consumed[megabytes], p50: produced[p50], p99: produced[p99]}, errors.Join(errEvict, errProduce)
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

func (t *trial) fixedRatePlan(ctx context.Context) bench.Plan {
	p := t.newPlan(ctx)
	p.Rate = 5000
	return p
}

// consumePlan writes 400 MB per second of --duration, and then fetches all of it.
func (t *trial) consumePlan(ctx context.Context) bench.Plan {
	p := t.preparedPlan(ctx, 1, 1, 1_000_000)
	p.Mode, p.PrefillBytes, p.Duration = bench.Consume, int64(400e6*t.duration.Seconds()), t.loadTimeout()
	return p
}

// runPlan runs a plan, and adds the brokers' resource usage during its measurement window. CPU per
// GB excludes JIT compilation, which a long-running broker has behind it.
func (t *trial) runPlan(ctx context.Context, p bench.Plan) (values, error) {
	var before, after bench.ProcessUsage
	var jit float64
	onStart := p.OnWindowStart
	p.OnWindowStart = func() { onStart(); before, jit = t.usage(), t.compilerSeconds() }
	p.OnWindowEnd = func() { after, jit = t.usage(), t.compilerSeconds()-jit }
	result, err := bench.Run(ctx, p)
	switch err = errors.Join(err, result.FirstError); {
	case err != nil:
		return nil, err
	case result.Errors > 0:
		return nil, fmt.Errorf("%d records were not delivered", result.Errors)
	case result.Bytes == 0:
		return nil, fmt.Errorf("no records in the measurement window: %w", context.DeadlineExceeded)
	}
	cpu := (after.CPU - before.CPU).Seconds()
	v := values{
		jitPercent: 100 * jit / max(cpu, 0.01),
		megabytes:  float64(result.Bytes) / 1e6 / result.Window.Seconds(),
		cpuPerGB:   (cpu - jit) / (float64(result.Bytes) / 1e9),
		cores:      cpu / result.Window.Seconds(),
		peakMemory: float64(after.MaxRSS) / 1e6,
	}
	if h := result.Latency; h != nil {
		v[p50], v[p99], v[longest] = float64(h.ValueAtQuantile(50))/1e3, float64(h.ValueAtQuantile(99))/1e3, float64(h.Max())/1e3
	}
	return v, nil
}

// usage sums the resource usage of the brokers.
func (c *cluster) usage() (sum bench.ProcessUsage) {
	for _, p := range c.processes {
		sum.CPU, sum.MaxRSS = sum.CPU+p.Usage().CPU, sum.MaxRSS+p.Memory("VmHWM")
	}
	return sum
}
