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
	// setupTimeout bounds the start of a cluster, and the creation of a topic.
	setupTimeout = 2 * time.Minute
	// wideTopic serves all loads with more than 100 partitions. It only grows, because creating and
	// deleting that many partitions takes much longer than a load.
	wideTopic = "wide"
)

func (o *options) loadTimeout() time.Duration { return 20*time.Second + 10*o.duration }

// trial is one execution of a load on a topic.
type trial struct {
	*cluster
	load
	topic    string
	flush    bool          // Kafka syncs every append
	duration time.Duration // of the measurement window
}

func (c *cluster) newTrial(l load, flush bool) *trial {
	if l.partitions > 100 {
		return &trial{c, l, wideTopic, flush, c.duration}
	}
	c.topics++
	return &trial{c, l, fmt.Sprintf("load%03d", c.topics), flush, c.duration}
}

// measure runs a load. If the JIT compilers were busy during it, it counts as further warm-up and
// is repeated once.
func (c *cluster) measure(l load, flush bool) (row, error) {
	c.setCompilerNice(warmupNice)
	r, err := c.runTrial(c.newTrial(l, flush))
	if c.setCompilerNice(0); err == nil && r.Values[jitPercent] >= warmJITPercent {
		return c.runTrial(c.newTrial(l, flush))
	}
	return r, err
}

// runTrial runs a load on a topic that is ready, with no earlier writes pending.
func (c *cluster) runTrial(t *trial) (row, error) {
	defer t.deleteTopic()
	if _, err := c.bounded(setupTimeout, func(ctx context.Context) (values, error) { return nil, t.createTopic(ctx) }); err != nil {
		return row{}, fmt.Errorf("create topic: %w", err)
	}
	syncDisk(c.dir)
	v, err := c.bounded(c.loadTimeout(), func(ctx context.Context) (values, error) { return t.run(ctx, t) })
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
				return nil, fmt.Errorf("disk use of %.1f GB exceeds --max-disk", used)
			}
		}
	}
	return nil, context.Cause(ctx)
}

// createTopic creates or grows the topic, and waits until all replicas are in sync and hold a
// record, so that no load pays for creating files.
func (t *trial) createTopic(ctx context.Context) error {
	have := 0
	if t.topic == wideTopic {
		topics, err := t.admin.ListTopics(ctx)
		if err != nil {
			return err
		}
		have = len(topics[t.topic].Partitions)
	}
	existing := have
	for have < t.partitions {
		add := min(t.partitions-have, 9000) // Kafka's controller writes at most 10,000 records per request
		if have == 0 {
			if _, err := t.admin.CreateTopic(ctx, int32(add), int16(t.brokers), nil, t.topic); err != nil {
				return err
			}
		} else {
			responses, err := t.admin.CreatePartitions(ctx, add, t.topic)
			if err = errors.Join(err, responses.Error()); err != nil {
				return err
			}
		}
		have += add
	}
	if err := poll(ctx, 20*time.Millisecond+time.Duration(have)*50*time.Microsecond, func() bool { return t.isInSync(ctx) }); err != nil {
		return err
	}
	if err := t.setFlush(ctx, t.topic); err != nil {
		return err
	}
	client, err := t.newClient(ctx)
	if err != nil {
		return err
	}
	defer client.Close()
	return client.ProduceSync(ctx, t.recordPerPartition(existing)...).FirstErr()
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

// recordPerPartition returns a record of 100 bytes for each partition from first on.
func (t *trial) recordPerPartition(first int) []*kgo.Record {
	var records []*kgo.Record
	for p := first; p < t.partitions; p++ {
		records = append(records, &kgo.Record{Topic: t.topic, Partition: int32(p), Value: make([]byte, 100)})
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

// newClient returns a franz-go client that stops when ctx ends. By default it is idempotent and
// uses acks=all.
func (t *trial) newClient(ctx context.Context, more ...kgo.Opt) (*kgo.Client, error) {
	all := []kgo.Opt{
		kgo.WithContext(ctx), kgo.SeedBrokers(t.plainAddress), kgo.MetadataMinAge(100 * time.Millisecond),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.ProducerLinger(0),
		kgo.RetryBackoffFn(func(int) time.Duration { return 20 * time.Millisecond }),
	}
	if t.encrypted {
		all = append(all, kgo.SeedBrokers(t.tlsAddress), kgo.DialTLSConfig(t.tls))
	}
	return kgo.NewClient(append(all, more...)...)
}
