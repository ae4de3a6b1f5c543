//go:build linux

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

// trial is one execution of a load on a topic of its own.
type trial struct {
	*cluster
	load
	topic       string
	duration    time.Duration // of the measurement window
	fail        context.CancelCauseFunc
	results     []result
	background  *trial           // competes with this trial for a volume, if set
	javaClients *harness.Process // nil unless the load has them

	bytes               *atomic.Int64 // acknowledged, or read by a pass
	completed, consumed atomic.Int64  // operations; batches or records that following consumers got
	ack, delivery       latencies
}

func (c *cluster) newTrial(l load, duration time.Duration) *trial {
	c.topics++
	return &trial{cluster: c, load: l, topic: fmt.Sprintf("load%03d", c.topics), duration: duration, bytes: new(atomic.Int64)}
}

// execute runs the load with no earlier writes pending. With an error, it returns the results so far.
func (t *trial) execute() ([]result, error) {
	defer t.deleteTopic()
	window := t.duration
	if t.onVolume {
		window = volumeWindow(t.duration)
	}
	if t.isEndurance {
		window = t.endurance + t.maxWarmup
	}
	ctx, cancel := context.WithTimeout(t.ctx, t.timeout+time.Duration(5*len(t.rows()))*window)
	defer cancel()
	ctx, t.fail = context.WithCancelCause(ctx)
	if need, free := reservedGB+float64(2*int64(t.brokers)*t.fixedBytes())/1e9, freeGB(t.dir); free < need && !t.onVolume {
		return nil, fmt.Errorf("free disk space: got %.1f GB, want %.1f", free, need)
	}
	if err := t.createTopic(ctx); err != nil {
		return nil, fmt.Errorf("create topic: %w", err)
	}
	t.syncDevices()
	if t.isPinned() {
		t.pin(t.cores[:1], t.cores[1:])
		defer t.pin(t.cores, t.cores)
	}
	if err := t.load.run(t, ctx); err != nil {
		return t.results, cmp.Or(context.Cause(ctx), err)
	}
	return t.results, nil
}

// fixedBytes returns the load's amount of data, scaled by the window.
func (t *trial) fixedBytes() int64 {
	if t.isEndurance { // retention keeps less than half of the heavy loads
		return int64(t.bytesPerSecond() * t.endurance.Seconds() / 4)
	}
	return int64(t.megabytes * 1e6 * t.duration.Seconds() / defaultWindow.Seconds())
}

// createTopic creates the topic, and waits until all replicas are in sync and hold a record.
func (t *trial) createTopic(ctx context.Context) error {
	replicas := t.brokers
	topic := kmsg.CreateTopicsRequestTopic{Topic: t.topic, NumPartitions: int32(t.partitions), ReplicationFactor: int16(replicas)}
	if t.onFirstBroker {
		replicas, topic.NumPartitions, topic.ReplicationFactor = 1, -1, -1
		topic.Configs = []kmsg.CreateTopicsRequestTopicConfig{{Name: "min.insync.replicas", Value: new("1")}}
		for _, p := range t.partitionIDs() {
			assigned := kmsg.CreateTopicsRequestTopicReplicaAssignment{Partition: p, Replicas: []int32{1}}
			topic.ReplicaAssignment = append(topic.ReplicaAssignment, assigned)
		}
	}
	request := kmsg.CreateTopicsRequest{Topics: []kmsg.CreateTopicsRequestTopic{topic}, TimeoutMillis: int32(setupTimeout.Milliseconds())}
	response, err := request.RequestWith(ctx, t.adminClient)
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(response.Topics[0].ErrorCode); err != nil {
		return err
	}
	if err := poll(ctx, 20*time.Millisecond, func() bool { return t.isInSync(ctx, replicas) }); err != nil {
		return err
	}
	client, err := t.newClient(ctx, kgo.UnknownTopicRetries(-1)) // a broker's metadata may be behind
	if err != nil {
		return err
	}
	var records []*kgo.Record
	for p := range int32(t.partitions) {
		records = append(records, &kgo.Record{Topic: t.topic, Partition: p, Value: make([]byte, 100)})
	}
	return client.ProduceSync(ctx, records...).FirstErr()
}

func (t *trial) partitionIDs() (ids []int32) {
	for p := range int32(t.partitions) {
		ids = append(ids, p)
	}
	return ids
}

func (t *trial) isInSync(ctx context.Context, replicas int) bool {
	topics, err := t.admin.ListTopics(ctx, t.topic)
	ready := 0
	for _, p := range topics[t.topic].Partitions {
		if p.Leader >= 0 && len(p.ISR) == replicas {
			ready++
		}
	}
	return err == nil && ready == t.partitions
}

// deleteTopic deletes the topic and waits until its files are gone.
func (t *trial) deleteTopic() {
	if t.ctx.Err() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(t.ctx, 10*time.Second)
	defer cancel()
	_, err := t.admin.DeleteTopic(ctx, t.topic)
	if err == nil {
		err = poll(ctx, 20*time.Millisecond, func() bool { return len(t.topicFiles(t.topic+"-*")) == 0 })
	}
	if err != nil && !errors.Is(err, kerr.UnknownTopicOrPartition) {
		log.Printf("delete topic %s: %v", t.topic, err)
	}
}

// newClient returns a franz-go client that is closed when ctx ends. By default it is idempotent and
// uses acks=all.
func (t *trial) newClient(ctx context.Context, more ...kgo.Opt) (*kgo.Client, error) {
	all := []kgo.Opt{
		kgo.DisableClientMetrics(), kgo.SeedBrokers(t.plainAddress), kgo.MetadataMinAge(100 * time.Millisecond),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerLinger(0),
		kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond }),
	}
	if t.encrypted {
		all = append(all, kgo.SeedBrokers(t.tlsAddress), kgo.DialTLSConfig(t.tls))
	}
	client, err := kgo.NewClient(append(all, more...)...)
	if err == nil {
		context.AfterFunc(ctx, client.Close) // only Close fails idempotent records that are in flight
	}
	return client, err
}

// concurrently calls f for 0 to n-1 at once. The first error ends the trial.
func (t *trial) concurrently(ctx context.Context, n int, f func(i int) error) error {
	var running sync.WaitGroup
	for i := range n {
		running.Go(func() {
			if err := f(i); err != nil {
				t.fail(err)
			}
		})
	}
	running.Wait()
	return context.Cause(ctx)
}
