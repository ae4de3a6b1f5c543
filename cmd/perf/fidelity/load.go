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

	"barnabas/cmd/internal/compare"
	"barnabas/fuzz/harness"
	"barnabas/sim"
)

// warmUpIndex is the index of the sends that precede the load.
const warmUpIndex = -1

// load runs the load of a plan with real clients. Each value has the index of its send.
type load struct {
	*cluster
	arm        *compare.Arm
	isStock    bool // the producers and members are arm.Client with its defaults
	partitions int
	senders    []sender // by producer
	processes  int
	zero       time.Time // the plan's time 0
	background sync.WaitGroup

	mu          sync.Mutex
	batches     []sim.Batch
	unfinished  int // sends, including those of the warm-up
	result      sim.LoadResult
	owners      []int           // by partition: how many members own it
	pausedSince []time.Duration // by partition
}

// sender hands the records of one send to a producer. Partition -1 leaves the choice to the producer.
type sender func(index int, partition int32)

// runLoad returns a result with the fields that compare.Load.Summarize needs.
func runLoad(c *cluster, arm *compare.Arm, isStock bool) (*sim.Result, error) {
	l, spec := &load{cluster: c, arm: arm, isStock: isStock, partitions: arm.Load.Partitions}, c.plan.Load
	defer l.background.Wait()
	defer c.cancel(nil)
	l.planBatches()
	if err := l.prepare(); err != nil {
		return nil, cmp.Or(context.Cause(c.ctx), err)
	}
	if spec.Members == nil {
		l.zero = c.startedAt.Add(max(0, time.Since(c.startedAt)-spec.From))
		l.background.Go(func() { l.consume(0, func(b *sim.Batch) { b.Consumed = l.now() }) })
	} else {
		members, err := l.startMembers()
		if err != nil {
			return nil, cmp.Or(context.Cause(c.ctx), err)
		}
		l.zero = time.Now().Add(-spec.Members.JoinAt)
		for i, m := range members {
			l.background.Go(func() { l.runMember(m, i) })
		}
	}
	l.background.Go(func() { c.injectFaults(l.zero) })
	if spec.BacklogAt > 0 {
		l.background.Go(func() { l.consume(spec.BacklogAt, func(b *sim.Batch) { b.Replayed = l.now() }) })
	}
	for i := range l.batches {
		if b := &l.batches[i]; l.sleepUntil(b.Due) == nil {
			l.send(int(b.Client), i, b.Partition)
		}
	}
	if err := harness.Poll(c.ctx, 100*time.Millisecond, time.Minute, l.checkDrained); err != nil {
		return nil, cmp.Or(context.Cause(c.ctx), err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	r := &sim.Result{Batches: slices.Clone(l.batches), Virtual: l.now(), Load: new(l.result)}
	for i, b := range r.Batches {
		r.Batches[i].Wait = cmp.Or(b.Acked, r.Virtual) - b.Due
	}
	return r, context.Cause(c.ctx)
}

func (l *load) now() time.Duration { return time.Since(l.zero) }

func (l *load) sleepUntil(at time.Duration) error { return harness.Sleep(l.ctx, at-l.now()) }

func (l *load) planBatches() {
	spec, random := l.plan.Load, rand.New(rand.NewPCG(l.plan.Seed, 0))
	for range spec.Batches {
		b := sim.Batch{
			Client: random.Uint64N(uint64(spec.Producers)), Partition: random.Int32N(int32(l.partitions)), Records: spec.Records,
			Due: spec.From + time.Duration(random.Int64N(int64(l.plan.Virtual-spec.From))),
		}
		if spec.HasNoKeys {
			b.Partition = -1
		} else if spec.HotKeyPercent > 0 && random.IntN(100) < spec.HotKeyPercent {
			b.Partition = 0
		}
		l.batches = append(l.batches, b)
	}
	slices.SortFunc(l.batches, func(a, b sim.Batch) int { return cmp.Compare(a.Due, b.Due) })
}

// newClient returns a client that closes with the load.
func (l *load) newClient(options ...kgo.Opt) (*kgo.Client, error) {
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(l.addresses...), kgo.DisableClientMetrics())...)
	if err == nil {
		l.background.Go(func() { <-l.ctx.Done(); client.Close() })
	}
	return client, err
}

// tuning returns the timeouts and the backoff of tunedFlags.
func (l *load) tuning() []kgo.Opt {
	const backoff, overhead = 100 * time.Millisecond, time.Second
	return []kgo.Opt{
		kgo.MetadataMinAge(backoff), kgo.RetryBackoffFn(func(int) time.Duration { return backoff }),
		kgo.ProduceRequestTimeout(l.plan.Load.Timeout - overhead), kgo.RequestTimeoutOverhead(overhead),
	}
}

// prepare creates the topic, and sends records so that the producers have IDs, connections and compiled code.
func (l *load) prepare() error {
	ctx, cancel := context.WithTimeout(l.ctx, time.Minute)
	defer cancel()
	if err := l.createTopic(ctx); err != nil {
		return fmt.Errorf("create the topic: %w", err)
	}
	start, rounds := l.startFranzProducer, 1
	if l.isStock && l.arm.Client != "franz-go" {
		start, rounds = l.startProducerProcess, 30
	}
	for producer := range l.plan.Load.Producers {
		send, err := start(producer)
		if err != nil {
			return err
		}
		l.senders = append(l.senders, send)
		for i := range rounds * l.partitions {
			l.send(producer, warmUpIndex, int32(i%l.partitions))
		}
	}
	return harness.Poll(l.ctx, 100*time.Millisecond, time.Minute, l.checkFinished)
}

func (l *load) startFranzProducer(int) (sender, error) {
	spec := l.plan.Load
	options := []kgo.Opt{
		kgo.DefaultProduceTopic(compare.Topic), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()),
	}
	if !l.isStock {
		options = append(append(options, l.tuning()...), kgo.ProducerLinger(0), kgo.ProducerBatchMaxBytes(int32(spec.RecordBytes*3/2)),
			kgo.MaxBufferedRecords(len(l.batches)), kgo.UnknownTopicRetries(-1))
	}
	client, err := l.newClient(options...)
	return func(index int, partition int32) {
		for left := spec.Records - 1; left >= 0; left-- {
			value := make([]byte, spec.RecordBytes)
			binary.BigEndian.PutUint32(value, uint32(index))
			client.Produce(l.ctx, &kgo.Record{Partition: partition, Value: value}, func(_ *kgo.Record, err error) {
				l.mu.Lock()
				defer l.mu.Unlock()
				if err != nil {
					l.cancel(fmt.Errorf("produce: %w", err))
				} else if left == 0 {
					l.onFinished(index, true)
				}
			})
		}
	}, err
}

func (l *load) send(producer, index int, partition int32) {
	l.mu.Lock()
	l.unfinished++
	l.mu.Unlock()
	l.senders[producer](index, partition)
}

// onFinished requires l.mu.
func (l *load) onFinished(index int, isAcked bool) {
	l.unfinished--
	if isAcked && index != warmUpIndex {
		l.batches[index].Acked = l.now()
	}
}

// createTopic puts a replica on every broker, and lets them lead in turn.
func (l *load) createTopic(ctx context.Context) error {
	client, err := l.newClient()
	if err != nil {
		return err
	}
	topic := kmsg.CreateTopicsRequestTopic{Topic: compare.Topic, NumPartitions: -1, ReplicationFactor: -1}
	for i := range l.partitions {
		topic.ReplicaAssignment = append(topic.ReplicaAssignment, kmsg.CreateTopicsRequestTopicReplicaAssignment{
			Partition: int32(i), Replicas: slices.Repeat(l.brokers, 2)[i%len(l.brokers):][:len(l.brokers)],
		})
	}
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = append(request.Topics, topic)
	response, err := request.RequestWith(ctx, client)
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(response.Topics[0].ErrorCode)
}

// consume reads all partitions without a group.
func (l *load) consume(from time.Duration, onBatch func(*sim.Batch)) {
	_ = l.sleepUntil(from)
	client, err := l.newClient(append(l.tuning(), kgo.ConsumeTopics(compare.Topic), kgo.FetchMaxWait(500*time.Millisecond))...)
	if err != nil {
		l.cancel(err)
	}
	for l.ctx.Err() == nil {
		client.PollFetches(l.ctx).EachRecord(func(r *kgo.Record) {
			l.mu.Lock()
			defer l.mu.Unlock()
			if index := int32(binary.BigEndian.Uint32(r.Value)); index != warmUpIndex {
				onBatch(&l.batches[index])
			}
		})
	}
}

func (l *load) checkFinished() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.unfinished > 0 {
		return fmt.Errorf("%d sends were neither acknowledged nor given up", l.unfinished)
	}
	return nil
}

func (l *load) checkDrained() error {
	if err := l.checkFinished(); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, b := range l.batches {
		if b.Acked > 0 && (b.Consumed == 0 || b.Replayed == 0 && b.Acked < l.plan.Load.BacklogAt) {
			return errors.New("an acknowledged send was not consumed")
		}
	}
	return nil
}
