//go:build linux

package main

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/barnabas/internal/compare"
	"barnabas/fuzz/harness"
	"barnabas/sim"
)

// load runs the load of a plan with franz-go. Each batch is one record, whose value has its index.
type load struct {
	*cluster
	partitions int
	producers  []*kgo.Client
	zero       time.Time // the plan's time 0
	background sync.WaitGroup

	mu      sync.Mutex
	batches []sim.Batch
}

// runLoad returns a result with the fields that compare.Load.Summarize needs.
func runLoad(c *cluster, partitions int) (*sim.Result, error) {
	l, spec := &load{cluster: c, partitions: partitions}, c.plan.Load
	defer l.background.Wait()
	defer c.cancel(nil)
	random := rand.New(rand.NewPCG(c.plan.Seed, 0))
	for range spec.Batches {
		l.batches = append(l.batches, sim.Batch{
			Client: random.Uint64N(uint64(spec.Producers)), Partition: random.Int32N(int32(partitions)), Records: 1,
			Due: spec.From + time.Duration(random.Int64N(int64(c.plan.Virtual-spec.From))),
		})
	}
	slices.SortFunc(l.batches, func(a, b sim.Batch) int { return cmp.Compare(a.Due, b.Due) })
	if err := l.prepare(); err != nil {
		return nil, err
	}
	l.zero = c.startedAt.Add(max(0, time.Since(c.startedAt)-spec.From))
	l.background.Go(func() { c.injectFaults(l.zero) })
	l.background.Go(func() { l.consume(0, func(b *sim.Batch) { b.Consumed = time.Since(l.zero) }) })
	if spec.BacklogAt > 0 {
		l.background.Go(func() { l.consume(spec.BacklogAt, func(b *sim.Batch) { b.Replayed = time.Since(l.zero) }) })
	}
	l.produce()
	err := harness.Poll(c.ctx, 100*time.Millisecond, time.Minute, l.checkDrained)
	return &sim.Result{Batches: l.batches, Virtual: time.Since(l.zero)}, cmp.Or(context.Cause(c.ctx), err)
}

// newClient returns a client with the simulated clients' timeouts and backoff, which closes with the load.
func (l *load) newClient(options ...kgo.Opt) (*kgo.Client, error) {
	const backoff, overhead = 100 * time.Millisecond, time.Second
	client, err := kgo.NewClient(append(options,
		kgo.SeedBrokers(l.addresses...), kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(backoff), kgo.RetryBackoffFn(func(int) time.Duration { return backoff }),
		kgo.ProduceRequestTimeout(l.plan.Load.Timeout-overhead), kgo.RequestTimeoutOverhead(overhead),
	)...)
	if err == nil {
		l.background.Go(func() { <-l.ctx.Done(); client.Close() })
	}
	return client, err
}

// prepare creates the topic, and sends empty records so that the producers have IDs and connections.
func (l *load) prepare() error {
	ctx, cancel := context.WithTimeout(l.ctx, time.Minute)
	defer cancel()
	for range l.plan.Load.Producers {
		client, err := l.newClient(
			kgo.DefaultProduceTopic(compare.Topic), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0),
			kgo.ProducerBatchMaxBytes(int32(l.plan.Load.RecordBytes*3/2)), kgo.ProducerBatchCompression(kgo.NoCompression()),
			kgo.MaxBufferedRecords(len(l.batches)), kgo.UnknownTopicRetries(-1),
		)
		if err != nil {
			return err
		}
		l.producers = append(l.producers, client)
	}
	if err := l.createTopic(ctx); err != nil {
		return fmt.Errorf("create the topic: %w", err)
	}
	for _, client := range l.producers {
		for partition := range int32(l.partitions) {
			if err := client.ProduceSync(ctx, &kgo.Record{Partition: partition}).FirstErr(); err != nil {
				return fmt.Errorf("produce the first record: %w", err)
			}
		}
	}
	return nil
}

// createTopic puts a replica on every broker, and lets them lead in turn.
func (l *load) createTopic(ctx context.Context) error {
	topic := kmsg.CreateTopicsRequestTopic{Topic: compare.Topic, NumPartitions: -1, ReplicationFactor: -1}
	for i := range l.partitions {
		topic.ReplicaAssignment = append(topic.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{
			Partition: int32(i), Replicas: slices.Repeat(l.brokers, 2)[i%len(l.brokers):][:len(l.brokers)],
		})
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, topic)
	response, err := request.RequestWith(ctx, l.producers[0])
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Topics[0].ErrorCode)
}

func (l *load) produce() {
	for i := range l.batches {
		b, value := &l.batches[i], make([]byte, l.plan.Load.RecordBytes)
		binary.BigEndian.PutUint32(value, uint32(i))
		if harness.Sleep(l.ctx, time.Until(l.zero.Add(b.Due))) != nil {
			return
		}
		l.producers[b.Client].Produce(l.ctx, &kgo.Record{Partition: b.Partition, Value: value}, func(_ *kgo.Record, err error) {
			if err != nil {
				l.cancel(fmt.Errorf("produce: %w", err))
				return
			}
			l.mu.Lock()
			defer l.mu.Unlock()
			b.Acked = time.Since(l.zero)
			b.Wait = b.Acked - b.Due
		})
	}
}

func (l *load) consume(from time.Duration, onBatch func(*sim.Batch)) {
	_ = harness.Sleep(l.ctx, time.Until(l.zero.Add(from)))
	client, err := l.newClient(kgo.ConsumeTopics(compare.Topic), kgo.FetchMaxWait(500*time.Millisecond))
	if err != nil {
		l.cancel(err)
	}
	for l.ctx.Err() == nil {
		client.PollFetches(l.ctx).EachRecord(func(r *kgo.Record) {
			l.mu.Lock()
			defer l.mu.Unlock()
			if len(r.Value) > 0 {
				onBatch(&l.batches[binary.BigEndian.Uint32(r.Value)])
			}
		})
	}
}

func (l *load) checkDrained() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, b := range l.batches {
		if b.Acked == 0 || b.Consumed == 0 || b.Replayed == 0 && b.Acked < l.plan.Load.BacklogAt {
			return errors.New("a batch was not acknowledged or not consumed")
		}
	}
	return nil
}
