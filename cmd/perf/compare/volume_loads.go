//go:build linux

package main

import (
	"cmp"
	"context"
	"math"
	"time"

	"barnabas/cmd/perf/internal/volume"
	"barnabas/fuzz/harness"
)

var (
	// fullRequests have several batches, as the requests of a producer with a backlog do.
	fullRequests = requestShape{batches: 5, records: 15, valueBytes: recordBytes}

	// foregroundLoad is the producers whose latency is measured beside background work.
	foregroundLoad = load{onVolume: true, partitions: 100, clients: 8, rate: 10, shape: smallBatches}
)

// volumeLoads run on emulated cloud volumes, in this order.
var volumeLoads = []load{
	{
		row: row{"volume-16k", "16 KiB batches", megabytes}, run: (*trial).sustained, onVolume: true,
		partitions: 100, clients: 16, shape: fullRequests,
	},
	{
		row: row{"volume-40", "40 MB/s", ackP99}, run: (*trial).sustained, onVolume: true,
		partitions: 100, clients: 16, rate: 40, shape: smallBatches,
	},
	{
		row: row{"volume-1m", "1 MB batches", megabytes}, run: (*trial).sustained, onVolume: true,
		partitions: 8, clients: 4, shape: largeBatches,
		passes: []pass{
			{row: row{"volume-reader", "10 MB/s beside one backlog reader", ackP99}, groups: 1},
			{row: row{"volume-readers", "10 MB/s beside eight backlog readers", ackP99}, groups: 8},
		},
	},
	{
		row: row{"volume-compaction", "10 MB/s beside compaction", ackP99}, run: (*trial).compaction, onVolume: true,
		partitions: 1, megabytes: 400,
	},
	{
		row: row{"volume-cluster-16k", "three brokers: 16 KiB batches", megabytes}, run: (*trial).sustained, onVolume: true,
		isCluster: true, partitions: 100, clients: 32, shape: fullRequests,
	},
	{
		row: row{"volume-cluster-10", "three brokers: 10 MB/s", ackP99}, run: (*trial).sustained, onVolume: true,
		isCluster: true, partitions: 100, clients: 8, rate: 10, shape: smallBatches,
	},
	{
		row: row{"volume-catch-up", "three brokers: 10 MB/s beside a replica that catches up", ackP99},
		run: (*trial).catchUp, onVolume: true, isCluster: true, partitions: 8, megabytes: 600, onFirstBroker: true,
	},
}

// volumeWindow is the measurement window on a volume, which spans many rounds of writeback.
func volumeWindow(duration time.Duration) time.Duration { return duration * 5 / 2 }

// volumeSettleTime is how long clients run before that window.
func volumeSettleTime(duration time.Duration) time.Duration { return duration / 2 }

// sustained measures producers alone. Their records are then the backlog of the load's passes.
func (t *trial) sustained(ctx context.Context) error {
	err := t.whileProducing(ctx, func() error {
		if err := harness.Sleep(ctx, volumeSettleTime(t.duration)); err != nil {
			return err
		}
		return t.window(ctx, t.row, func() error { return harness.Sleep(ctx, volumeWindow(t.duration)) })
	})
	if err != nil || len(t.passes) == 0 {
		return err
	}
	return t.backlogReaders(ctx)
}

// whileProducing fills the volumes' dirty pages, and then runs the producers during measure.
func (t *trial) whileProducing(ctx context.Context, measure func() error) error {
	if err := t.fillDirtyPages(ctx); err != nil {
		return err
	}
	r, err := t.startRaw(ctx)
	if err != nil {
		return err
	}
	stopped := make(chan error)
	r.unsent.Store(math.MaxInt64)
	go func() { stopped <- r.produceUnsent(ctx) }()
	err = measure()
	r.unsent.Store(0)
	return cmp.Or(err, <-stopped)
}

// fillDirtyPages produces at full speed as much as may be dirty, so that the kernel writes back
// during the window even at a low rate. The short runs of a warm-up produce less.
func (t *trial) fillDirtyPages(ctx context.Context) error {
	for _, v := range t.volumes {
		if err := v.LimitDirtyPages(); err != nil {
			return err
		}
	}
	filler := t.newTrial(t.load, t.duration)
	filler.topic, filler.fail, filler.rate = t.topic, t.fail, 0
	if filler.shape == smallBatches {
		filler.shape = fullRequests
	}
	r, err := filler.startRaw(ctx)
	if err != nil {
		return err
	}
	return r.produceAll(ctx, int64(volume.DirtyBytes*min(1, 2*t.duration.Seconds()/defaultWindow.Seconds())))
}
