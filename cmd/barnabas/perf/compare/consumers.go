//go:build linux

package main

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/cmd/barnabas/internal/bench"
)

const (
	freshBytes   = 800e6 // fits into the default tail cache
	backlogBytes = 6e9   // almost three times that cache
)

// consume returns a load that reads bytes which were just written.
func consume(bytes float64) func(context.Context, *trial) (values, error) {
	return func(ctx context.Context, t *trial) (values, error) {
		return t.repeat(ctx, func(ctx context.Context, t *trial) (sample, error) {
			return t.runPlan(ctx, t.consumePlan(ctx, bytes))
		})
	}
}

// catchUp reads a backlog from the device while a producer appends to the same partitions at the
// fixed rate. It returns the consumer's rate, and the producer's latency during that time.
func catchUp(ctx context.Context, t *trial) (values, error) { return t.repeat(ctx, catchUpOnce) }

func catchUpOnce(ctx context.Context, t *trial) (sample, error) {
	producer, consumer := t.fixedRatePlan(ctx), t.consumePlan(ctx, 4e9)
	started, stop, ended := make(chan struct{}), make(chan struct{}), make(chan struct{})
	producer.Warmup, producer.Duration, producer.Stop = min(producer.Warmup, time.Second/2), t.loadTimeout(), stop
	producer.OnWindowStart = func() { close(started) }
	var produced sample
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
		return sample{}, err
	}
	<-ended
	consumed.latency = produced.latency
	return consumed, errors.Join(errEvict, errProduce)
}

// staggeredGroups has four consumers read the same 700 MB one after the other, as lagging groups
// do, and measures the last two. A broker may use the first two to notice the demand and to cache.
func staggeredGroups(ctx context.Context, t *trial) (values, error) {
	p := t.consumePlan(ctx, 0)
	p.PrefillBytes = 700e6 // with any window: a smaller backlog would mostly stay in the broker's memory
	records, err := p.Prefill(ctx)
	readTwice := func() (int64, error) {
		for range 2 {
			client, err := t.newClient(ctx)
			if err == nil {
				err = p.ReadPrefilled(ctx, client, records)
			}
			if err != nil {
				return 0, err
			}
		}
		return 2 * records, nil
	}
	if err == nil {
		_, err = readTwice()
	}
	if err != nil {
		return nil, err
	}
	return valuesOf(t.observe(ctx, recordBytes, readTwice))
}

// oneRecordBatches has 20 consumers repeatedly read batches that hold one small record each.
func oneRecordBatches(ctx context.Context, t *trial) (values, error) {
	const producers, consumers = 50, 20
	p := t.oneRecordPlan(ctx, 1)
	p.PrefillBytes = int64(min(5000*t.duration.Seconds(), 50_000)) / producers * smallRecordBytes
	records, err := sumConcurrently(producers, func(int) (int64, error) { return p.Prefill(ctx) })
	if err != nil {
		return nil, err
	}
	var clients [consumers]*kgo.Client
	for i := range clients {
		if clients[i], err = t.newClient(ctx); err != nil {
			return nil, err
		}
	}
	readFor := func(d time.Duration) (int64, error) {
		end := time.Now().Add(d)
		return sumConcurrently(consumers, func(i int) (read int64, err error) {
			for ; err == nil && (read == 0 || time.Now().Before(end)); read += records {
				err = p.ReadPrefilled(ctx, clients[i], records)
			}
			return read, err
		})
	}
	if _, err := readFor(t.duration / 10); err != nil {
		return nil, err
	}
	return valuesOf(t.observe(ctx, smallRecordBytes, func() (int64, error) { return readFor(t.duration) }))
}

// consumePlan writes a backlog and then fetches all of it. A short window or a small disk reduces
// the backlog.
func (t *trial) consumePlan(ctx context.Context, bytes float64) bench.Plan {
	p := t.preparedPlan(ctx, 1, 1, 1_000_000)
	p.Mode, p.Duration = bench.Consume, t.loadTimeout()
	p.PrefillBytes = int64(min(bytes, max(400e6, bytes/minWindow.Seconds())*t.duration.Seconds(), t.retainedBytes()))
	return p
}

// sumConcurrently calls f for 0 to n-1 at once, and returns the sum and one of the errors.
func sumConcurrently(n int, f func(i int) (int64, error)) (int64, error) {
	var running sync.WaitGroup
	var sum atomic.Int64
	var first sync.Once
	var failure error
	for i := range n {
		running.Go(func() {
			count, err := f(i)
			if sum.Add(count); err != nil {
				first.Do(func() { failure = err })
			}
		})
	}
	running.Wait()
	return sum.Load(), failure
}
