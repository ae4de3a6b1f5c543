//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math"
	"strings"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"barnabas/fuzz/harness"
)

// The endurance loads run at a fixed rate for minutes, so that they include checkpoints, new segments and
// retention. They record the latency of each second.

// enduranceSet selects the endurance loads, and starts the IDs of their rows.
const enduranceSet = "endurance"

const (
	defaultEndurance = 5 * time.Minute
	// enduranceSettleTime is how long the clients run before the window, and between two checks of a JVM.
	enduranceSettleTime = 10 * time.Second
	stallMillis         = 100
)

var heavyBatches = requestShape{batches: 1, records: 60, valueBytes: recordBytes}

var enduranceLoads = []load{
	{
		row: row{"endurance-light", "5 MB/s of keyed records, Java clients, TLS", deliveryP99}, run: (*trial).endureJava,
		isEndurance: true, encrypted: true, partitions: 100, rate: 5000,
	},
	{
		row: row{"endurance-heavy", "64 MB/s with retention", deliveryP99}, run: (*trial).endureRetention,
		isEndurance: true, partitions: 6, clients: 4, groups: 1, rate: 64, shape: heavyBatches,
	},
	{
		row: row{"endurance-cluster-light", "three brokers: 5 MB/s of keyed records", deliveryP99}, run: (*trial).endureKeyed,
		isEndurance: true, isCluster: true, partitions: 100, clients: 4, groups: 1, rate: 5000, linger: 5 * time.Millisecond,
	},
	{
		row: row{"endurance-cluster-heavy", "three brokers: 24 MB/s with retention", deliveryP99}, run: (*trial).endureRetention,
		isEndurance: true, isCluster: true, partitions: 6, clients: 2, groups: 1, rate: 24, shape: heavyBatches,
	},
}

// percentiles are the points of a latency distribution that a series keeps.
var percentiles = []float64{50, 75, 90, 95, 99, 99.5, 99.9, 99.95, 99.99}

// series is what an endurance row records besides its values. Latencies are in milliseconds.
type series struct {
	Highest  []float64 `json:"highest"`  // the latency of each second
	Memory   []float64 `json:"memory"`   // MB, each second
	Delivery []float64 `json:"delivery"` // at the percentiles
	Device   []float64 `json:"device"`   // synced writes to the idle device, at the percentiles
}

func (r result) isEndurance() bool { return strings.HasPrefix(r.Row, enduranceSet) }

// stalls returns the number of seconds in which a record took longer than stallMillis.
func (s *series) stalls() int {
	return len(filter(s.Highest, func(millis float64) bool { return millis > stallMillis }))
}

func millisAtPercentiles(micros *hdrhistogram.Histogram) (millis []float64) {
	for _, p := range percentiles {
		millis = append(millis, float64(micros.ValueAtQuantile(p))/1e3)
	}
	return millis
}

func (t *trial) endureKeyed(ctx context.Context) error {
	return t.endure(ctx, func() error { return t.startKeyed(ctx) })
}

// endureRetention sizes the segments so that the first ones are deleted after about 40% of the window.
func (t *trial) endureRetention(ctx context.Context) error {
	segmentBytes := int64(t.rate * 1e6 * t.endurance.Seconds() / 3 / float64(t.partitions))
	segmentBytes = min(max(segmentBytes, 1<<20), 1<<30)
	err := errors.Join(
		t.setConfig(ctx, "segment.bytes", fmt.Sprint(segmentBytes)),
		t.setConfig(ctx, "retention.bytes", fmt.Sprint(segmentBytes/4)))
	if err != nil {
		return err
	}
	var startBefore int64
	err = t.endure(ctx, func() error {
		r, err := t.startRaw(ctx)
		if err == nil {
			go func() { t.fail(r.produceAll(ctx, math.MaxInt64)) }()
		}
		return err
	}, func() (err error) {
		startBefore, err = t.logStart(ctx)
		return err
	})
	if err != nil {
		return err
	}
	start, err := t.logStart(ctx)
	if err == nil && start == startBefore {
		t.results = nil
		return errors.New("retention deleted nothing in the measurement window")
	}
	return err
}

// logStart returns the log start offset of the first partition.
func (t *trial) logStart(ctx context.Context) (int64, error) {
	offsets, err := t.admin.ListStartOffsets(ctx, t.topic)
	return offsets[t.topic][0].Offset, errors.Join(err, offsets.Error())
}

// endure measures the device, starts the clients, and measures them once every JVM is warm. It calls
// the hooks just before the window.
func (t *trial) endure(ctx context.Context, startClients func() error, hooks ...func() error) error {
	s := new(series)
	device, err := measureSyncs(ctx, t.dir, min(enduranceSettleTime, t.endurance))
	if err != nil {
		return fmt.Errorf("measure the device: %w", err)
	}
	s.Device = millisAtPercentiles(device)
	if err := startClients(); err != nil {
		return err
	}
	if err := t.awaitWarmJVMs(ctx); err != nil {
		return err
	}
	for _, hook := range hooks {
		if err := hook(); err != nil {
			return err
		}
	}
	if err := t.window(ctx, t.row, func() error { return t.recordSeries(ctx, s) }); err != nil {
		return err
	}
	t.results[len(t.results)-1].Series = s
	return nil
}

// awaitWarmJVMs lets the load run until the compilers of the brokers and the clients are nearly idle, or
// for --max-warmup.
func (t *trial) awaitWarmJVMs(ctx context.Context) error {
	all := append(processes{}, t.processes...)
	if t.javaClients != nil {
		all = append(all, t.javaClients)
	}
	all.setCompilerNice(warmupNice)
	defer all.setCompilerNice(0)
	step := min(enduranceSettleTime, t.endurance)
	for deadline := time.Now().Add(t.maxWarmup); ; {
		before := all.compilerSeconds()
		if err := harness.Sleep(ctx, step); err != nil {
			return err
		}
		percent := 100 * (all.compilerSeconds() - before) / step.Seconds()
		if percent < warmJITPercent/2 || time.Now().After(deadline) {
			return nil
		}
		log.Printf("warm-up: %s: the compilers use %.0f%% of a core", t.id, percent)
	}
}

// recordSeries samples the latency and the memory once a second, for the whole window.
func (t *trial) recordSeries(ctx context.Context, s *series) error {
	consumed := t.consumed.Load()
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for range t.endurance / time.Second {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		s.Highest = append(s.Highest, math.Round(t.delivery.takeHighest().Seconds()*1e4)/10)
		s.Memory = append(s.Memory, math.Round(t.residentBytes()/1e6))
	}
	if t.consumed.Load() == consumed {
		return errors.New("the consumers got no record in the measurement window")
	}
	t.delivery.mutex.Lock()
	defer t.delivery.mutex.Unlock()
	s.Delivery = millisAtPercentiles(t.delivery.micros)
	return nil
}
