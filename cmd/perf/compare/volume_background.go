//go:build linux

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"barnabas/fuzz/harness"
)

// In these loads, the trial's topic is a cold backlog. Background work on it competes for the volume
// with the producers of foregroundLoad, and counts its progress in the trial's bytes.

// withForeground creates a trial of foregroundLoad for measure, and takes over its results.
func (t *trial) withForeground(ctx context.Context, measure func(foreground *trial) error) error {
	foreground := t.newTrial(foregroundLoad, t.duration)
	foreground.fail, foreground.background = t.fail, t
	defer foreground.deleteTopic()
	if err := foreground.createTopic(ctx); err != nil {
		return err
	}
	err := measure(foreground)
	t.results = append(t.results, foreground.results...)
	return err
}

// backlogReaders measures the foreground beside the readers of each pass.
func (t *trial) backlogReaders(ctx context.Context) error {
	return t.withForeground(ctx, func(foreground *trial) error {
		for _, p := range t.passes {
			// Eviction syncs the volume, so it precedes the filling of the dirty pages.
			if err := t.evict(t.topic); err != nil {
				return err
			}
			if err := foreground.whileProducing(ctx, func() error { return t.readBacklog(ctx, p, foreground) }); err != nil {
				return err
			}
		}
		return nil
	})
}

// readBacklog divides the partitions among the readers, so that none fills the cache for another.
// The window ends early if they finish the backlog.
func (t *trial) readBacklog(ctx context.Context, p pass, foreground *trial) error {
	// The foreground's burst is written back first, or its writes would count against the readers.
	if err := harness.Sleep(ctx, volumeSettleTime(t.duration)/2); err != nil {
		return err
	}
	reading, stop := context.WithCancel(ctx)
	defer stop()
	var readers errgroup.Group
	for own := range slices.Chunk(t.partitionIDs(), t.partitions/p.groups) {
		readers.Go(func() error {
			if err := t.consume(reading, assignment{t.plainAddress, own}, false); reading.Err() == nil {
				return err
			}
			return nil
		})
	}
	if err := harness.Sleep(ctx, volumeSettleTime(t.duration)/2); err != nil {
		return err
	}
	return foreground.window(ctx, p.row, func() error {
		defer time.AfterFunc(volumeWindow(t.duration), stop).Stop()
		return cmp.Or(readers.Wait(), context.Cause(ctx))
	})
}

// compaction measures the foreground while the cleaner removes every other record of the backlog.
func (t *trial) compaction(ctx context.Context) error {
	// The active segment is not compacted, so up to 17/32 of the bytes remain.
	const segments, remainingPercent, minBytes = 16, 55, 32 << 20
	size := max(t.fixedBytes(), minBytes)
	if err := t.setConfig(ctx, "segment.bytes", fmt.Sprint(size/segments)); err != nil {
		return err
	}
	return t.besideTask(ctx, size, func(stored int64) error {
		if err := t.setConfig(ctx, "cleanup.policy", "compact"); err != nil {
			return err
		}
		return poll(ctx, 100*time.Millisecond, func() bool {
			left, err := t.storedBytes(ctx)
			return err == nil && left <= stored*remainingPercent/100
		})
	})
}

// catchUp measures the foreground until new replicas of the backlog are in sync. A reassignment
// creates them, because a restarted Kafka broker would not be warm.
func (t *trial) catchUp(ctx context.Context) error {
	return t.besideTask(ctx, t.fixedBytes(), func(int64) error {
		var request kadm.AlterPartitionAssignmentsReq
		for _, p := range t.partitionIDs() {
			request.Assign(t.topic, p, []int32{1, 2})
		}
		responses, err := t.admin.AlterPartitionAssignments(ctx, request)
		if err := cmp.Or(err, responses.Error()); err != nil {
			return fmt.Errorf("reassign: %w", err)
		}
		return poll(ctx, 100*time.Millisecond, func() bool { return t.isInSync(ctx, 2) })
	})
}

// besideTask writes a backlog, and measures the foreground during a task that processes all of it.
func (t *trial) besideTask(ctx context.Context, size int64, task func(stored int64) error) error {
	return t.withForeground(ctx, func(foreground *trial) error {
		if err := t.writeBacklog(ctx, size); err != nil {
			return err
		}
		stored, err := t.storedBytes(ctx)
		if err := cmp.Or(err, t.evict(t.topic)); err != nil {
			return err
		}
		return foreground.whileProducing(ctx, func() error {
			if err := harness.Sleep(ctx, volumeSettleTime(t.duration)); err != nil {
				return err
			}
			return foreground.window(ctx, t.row, func() error {
				defer t.bytes.Add(stored)
				return task(stored)
			})
		})
	})
}

// writeBacklog produces each key twice.
func (t *trial) writeBacklog(ctx context.Context, size int64) error {
	client, err := t.newClient(ctx, kgo.ProducerLinger(50*time.Millisecond))
	if err != nil {
		return err
	}
	value := eventText(recordBytes)
	onAcknowledged := func(_ *kgo.Record, err error) {
		if err != nil {
			t.fail(err)
		}
	}
	for i := int64(0); i < size/recordBytes && ctx.Err() == nil; i++ {
		key := uint64(i / 2)
		r := &kgo.Record{Topic: t.topic, Partition: int32(key % uint64(t.partitions)), Key: be.AppendUint64(nil, key), Value: value}
		client.Produce(ctx, r, onAcknowledged)
	}
	return client.Flush(ctx)
}

func (t *trial) setConfig(ctx context.Context, name, value string) error {
	responses, err := t.admin.AlterTopicConfigs(ctx, []kadm.AlterConfig{{Name: name, Value: &value}}, t.topic)
	for _, r := range responses {
		err = errors.Join(err, r.Err)
	}
	return err
}

// storedBytes returns the size of the topic on the first broker.
func (t *trial) storedBytes(ctx context.Context) (int64, error) {
	var partitions kadm.TopicsSet
	partitions.Add(t.topic, t.partitionIDs()...)
	dirs, err := t.admin.DescribeBrokerLogDirs(ctx, 1, partitions)
	return dirs.Size(), cmp.Or(err, dirs.Error())
}
