package storage

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/internal/ioclass"
	"barnabas/core/task"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

var cloudVolume = simdisk.Limits{BytesPerSecond: 125 << 20, IOPS: 3000, Latency: 800 * time.Microsecond}

func newVolumeHarness(durability Durability, limits simdisk.Limits) *harness {
	r := newHarness(1, simdisk.Ordered)
	r.useDefaultSizes()
	r.options.Durability, r.options.LargeAppendBytes, r.options.CheckpointBytes = durability, 64<<10, 32<<20
	r.machine.SetLimits(limits)
	return r
}

func TestSmallBatchesOfASteadyLogAreWrittenOnce(t *testing.T) {
	for _, c := range sample.Every(t, 3, []struct {
		name       string
		durability Durability
		limits     simdisk.Limits
		batches    int // in 100 ms
		bytes      int
		bypasses   bool
	}{
		{"steady", Replicated, cloudVolume, 2, 16 << 10, true},
		{"fast device", Replicated, simdisk.Limits{}, 2, 16 << 10, false},
		{"fsync", Fsync, cloudVolume, 2, 16 << 10, false},
		{"quiet log", Replicated, cloudVolume, 1, 10 << 10, false},
		{"tiny batches", Replicated, cloudVolume, 20, 2 << 10, false},
	}) {
		t.Run(c.name, func(t *testing.T) {
			r := newVolumeHarness(c.durability, c.limits)
			defer r.kernel.End()
			d := r.mustOpen()
			var l *Log
			r.step(func() { l = d.Create(topic, 0, "orders-0") })
			var before int64
			for i := range 40 {
				if i == 20 {
					before = d.JournalCounts().Bytes
				}
				r.commitBatches(l, c.batches, c.bytes)
			}
			journaled, appended := d.JournalCounts().Bytes-before, int64(20*c.batches*c.bytes)
			if (2*journaled < appended) != c.bypasses || l.DurableEnd() != l.End() {
				t.Errorf("journaled %d of %d bytes; durable end %d of %d", journaled, appended, l.DurableEnd(), l.End())
			}
			want := readLogBytes(r, l)
			r.advance(3 * largeAppendSyncInterval)
			r.crash(simdisk.PowerLoss)
			if got := readLogBytes(r, r.mustOpen().Find(topic, 0)); !slices.Equal(got, want) {
				t.Errorf("recovered bytes: got %d, want %d equal ones", len(got), len(want))
			}
		})
	}
}

func TestCommitsDoNotWaitBehindCompaction(t *testing.T) {
	const batches, batchBytes = 100, 256 << 10
	r := newVolumeHarness(Fsync, cloudVolume)
	defer r.kernel.End()
	enableFastCompaction(&r.options)
	d := r.mustOpen()
	var compacted, live *Log
	var resume func()
	r.step(func() {
		compacted, live = d.Create(topic, 0, "orders-0"), d.Create(topic, 1, "orders-1")
		config := compactedConfig()
		config.SegmentBytes = batches * batchBytes
		compacted.Configure(config)
		resume = compacted.PauseCompaction()
	})
	for i := range batches {
		r.step(func() {
			mustAppendAsLeader(compacted, keyedBatch(1, keyValue{fmt.Sprint(max(i, 1)), strings.Repeat("v", batchBytes)}), 0)
		})
		r.advance(10 * time.Millisecond)
	}
	r.advance(time.Second)
	r.step(func() {
		compacted.AdvanceHighWatermark(compacted.DurableEnd())
		resume()
	})
	for range 500 {
		r.step(func() { mustAppendAsLeader(live, newBatch(0, 1, 0, "v"), 0) })
		r.advance(10 * time.Millisecond)
		if live.DurableEnd() != live.End() {
			t.Fatalf("the commit of offset %d takes over 10 ms", live.DurableEnd())
		}
	}
	if got := d.IOCounts().ByClass[ioclass.Compaction].Bytes; got < 2*batches*batchBytes || compacted.segments[0].generation == 0 {
		t.Errorf("the segment was not compacted: %d bytes were read and written", got)
	}
}

func TestARepairOutwaitsASlowCheckpoint(t *testing.T) {
	r := newHarness(1, simdisk.Ordered)
	defer r.kernel.End()
	r.mustOpen()
	r.addReplica(0, defaultConfig(), numberedBatches(3, 100, 0))
	r.machine.SetLimits(simdisk.Limits{Latency: repairWaitMax})
	var errs []error
	r.loop.Go("repair", func(tk *task.Task) {
		for range 5 {
			errs = append(errs, (&repair{guard: r.replica(0).guard()}).checkpoint(tk))
		}
	})
	r.node.Poke()
	r.advance(5 * time.Minute)
	if errs[0] == nil || errs[4] != nil {
		t.Errorf("attempts: got %v, want a timeout at first, and then success", errs)
	}
}
