//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	// setupTimeout bounds the start of a cluster, and the creation of its first topics or the wide one.
	setupTimeout = 3 * time.Minute
	// wideTopic serves all loads with more than 100 partitions. It only grows, because creating and
	// deleting that many partitions takes much longer than a load.
	wideTopic = "wide"
)

func (o *options) loadTimeout() time.Duration { return time.Minute + 10*o.duration + o.maxWarmup/4 }

// trial is one execution of a load on a topic.
type trial struct {
	*cluster
	load
	topic    string
	flush    bool          // Kafka syncs every append
	duration time.Duration // of the measurement window
	retained float64       // bytes in all replicas at which retention starts, or 0 for the default configs
}

func (c *cluster) newTrial(l load, flush bool) *trial {
	t := &trial{cluster: c, load: l, topic: wideTopic, flush: flush, duration: c.duration}
	if !l.isWide() {
		t.topic = fmt.Sprintf("load%03d", c.topics.Add(1))
	}
	if l.isTrimmed {
		t.retained = c.retainedBytes()
	}
	return t
}

// onNewTopic calls f with a copy of the trial that has a topic and clients of its own.
func (t *trial) onNewTopic(ctx context.Context, f func(context.Context, *trial) error) error {
	own := t.newTrial(t.load, t.flush)
	own.duration = t.duration
	defer own.deleteTopic()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := own.createTopic(ctx); err != nil {
		return fmt.Errorf("create topic: %w", err)
	}
	syncDisk(t.dir)
	return f(ctx, own)
}

// measure runs a load. If the JIT compilers were busy during it, it counts as further warm-up and
// is repeated once.
func (c *cluster) measure(l load, flush bool) (row, error) {
	c.processes.setCompilerNice(warmupNice)
	r, err := c.runTrial(c.newTrial(l, flush))
	if c.processes.setCompilerNice(0); err == nil && r.Values[jitPercent] >= warmJITPercent {
		return c.runTrial(c.newTrial(l, flush))
	}
	return r, err
}

// runTrial runs a load on a topic that is ready, with no earlier writes pending.
func (c *cluster) runTrial(t *trial) (row, error) {
	defer t.deleteTopic()
	timeout := c.loadTimeout()
	if t.topic == wideTopic {
		timeout = setupTimeout
	}
	if _, err := c.bounded(timeout, func(ctx context.Context) (values, error) { return nil, t.createTopic(ctx) }); err != nil {
		return row{}, fmt.Errorf("create topic: %w", err)
	}
	syncDisk(c.dir)
	cpu, jit := c.processes.cpuSeconds(), c.processes.compilerSeconds()
	v, err := c.bounded(c.loadTimeout(), func(ctx context.Context) (values, error) { return t.run(ctx, t) })
	if _, ok := v[jitPercent]; err == nil && !ok { // the load has no measurement window of its own
		v[jitPercent] = 100 * (c.processes.compilerSeconds() - jit) / max(c.processes.cpuSeconds()-cpu, 0.01)
	}
	return row{Values: v}, err
}

// bounded calls f, and aborts it when time or disk space runs out or a broker exits. It returns
// then even if f does not.
func (c *cluster) bounded(timeout time.Duration, f func(context.Context) (values, error)) (values, error) {
	ctx, cancel := context.WithTimeout(c.ctx, timeout)
	defer cancel()
	var v values
	done := make(chan error, 1)
	go func() {
		var err error
		v, err = f(ctx)
		done <- err
	}()
	for tick := time.Tick(100 * time.Millisecond); ctx.Err() == nil; {
		select {
		case err := <-done:
			if ctx.Err() == nil {
				return v, err
			}
		case <-tick:
			if used := c.freeAtStart - freeGB(c.dir); used > c.maxDiskGB {
				return nil, fmt.Errorf("disk use of %.1f GB exceeds --max-disk or the free space", used)
			}
		}
	}
	return nil, context.Cause(ctx)
}

// createTopic creates or grows the topic, and waits until all replicas are in sync and hold a
// record. The records of the wide topic are large enough that Barnabas writes them back from its
// journal, so that the load does not pay for creating thousands of files.
func (t *trial) createTopic(ctx context.Context) error {
	// Kafka's controller writes at most 10,000 records per request, so that many partitions take two.
	const most = 9000
	_, err := t.admin.CreateTopic(ctx, int32(min(t.partitions, most)), int16(t.brokers), t.retentionConfigs(), t.topic)
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
		return err
	}
	first, size := 0, 100
	if t.topic == wideTopic {
		first, size = int(t.widePartitions.Load()), 160e6/t.partitions
		responses, err := t.admin.UpdatePartitions(ctx, t.partitions, t.topic)
		// INVALID_PARTITIONS means that the topic already has them.
		if err = errors.Join(err, responses.Error()); err != nil && !errors.Is(err, kerr.InvalidPartitions) {
			return err
		}
	}
	interval := 20*time.Millisecond + time.Duration(t.partitions)*50*time.Microsecond
	if err := poll(ctx, interval, func() bool { return t.isInSync(ctx) }); err != nil {
		return err
	}
	// Both steps can fail on a broker whose metadata is still behind.
	errTimeout := poll(ctx, interval, func() bool {
		var client *kgo.Client
		if client, err = t.newClient(ctx); err == nil {
			err = errors.Join(t.setFlush(ctx, t.topic), client.ProduceSync(ctx, t.recordPerPartition(first, size)...).FirstErr())
		}
		if err != nil && ctx.Err() == nil {
			log.Printf("topic %s is not ready: %v", t.topic, err)
		}
		return err == nil
	})
	if errTimeout == nil && t.topic == wideTopic {
		t.widePartitions.Store(int64(t.partitions))
	}
	return errTimeout
}

// retentionConfigs makes a topic delete its oldest segments, so that a window of any length fits on
// the disk.
func (t *trial) retentionConfigs() map[string]*string {
	if t.retained == 0 {
		return nil
	}
	each := int(t.retained) / (t.partitions * t.brokers)
	return map[string]*string{"retention.bytes": new(strconv.Itoa(each)), "segment.bytes": new(strconv.Itoa(max(each/4, 2<<20)))}
}

func (t *trial) isInSync(ctx context.Context) bool {
	topics, err := t.admin.ListTopics(ctx, t.topic)
	ready := 0
	for _, p := range topics[t.topic].Partitions {
		if p.Leader >= 0 && len(p.ISR) == t.brokers {
			ready++
		}
	}
	return err == nil && ready == t.partitions
}

// recordPerPartition returns a record of the given size for each partition from first on.
func (t *trial) recordPerPartition(first, size int) []*kgo.Record {
	value := make([]byte, size)
	var records []*kgo.Record
	for p := first; p < t.partitions; p++ {
		records = append(records, &kgo.Record{Topic: t.topic, Partition: int32(p), Value: value})
	}
	return records
}

// setFlush sets flush.messages on a topic of Kafka: to 1, or to its default.
func (t *trial) setFlush(ctx context.Context, topic string) error {
	if t.system != kafka {
		return nil
	}
	value := strconv.FormatInt(math.MaxInt64, 10)
	if t.flush {
		value = "1"
	}
	responses, err := t.admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: "flush.messages", Value: &value}}, topic)
	for _, response := range responses {
		err = errors.Join(err, response.Err)
	}
	return err
}

// deleteTopic deletes the topic and waits until its files are gone. If that fails, later loads
// have less of --max-disk left.
func (t *trial) deleteTopic() {
	if t.topic == wideTopic || t.ctx.Err() != nil {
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
