package storage

import (
	"errors"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/sim/simdisk"
	"barnabas/sim/simworld"
)

// slowSync is the sync latency of newSlowSyncHarness's device, in virtual time.
const slowSync = 100 * time.Millisecond

// newSlowSyncHarness returns a harness with durability=replicated and a device on which only syncs
// are slow.
func newSlowSyncHarness() *harness {
	p := simdisk.Plain(simdisk.Ordered)
	p.Sync, p.Jitter, p.SlowOneIn = slowSync, 0, 1<<20
	r := newHarnessOn(simworld.New(env.NewRandom(1, 21)).Add(p), 1)
	r.options = newHarness(1, simdisk.Ordered).options
	r.options.Durability = Replicated
	return r
}

// longestWait appends batches sequentially and returns the longest acknowledgment latency, in units
// of slowSync.
func (r *harness) longestWait(t *testing.T, l *Log, batches, bytes int) (syncs int) {
	for range batches {
		begun := r.kernel.Now()
		for err := ErrBusy; err != nil; r.advance(time.Millisecond) {
			if r.step(func() { err = appendBytes(l, bytes) }); err != nil && !errors.Is(err, ErrBusy) {
				t.Fatal(err)
			}
		}
		for l.DurableEnd() < l.End() {
			r.advance(time.Millisecond)
		}
		syncs = max(syncs, int(r.kernel.Now().Sub(begun)/slowSync))
	}
	return syncs
}

// A new journal has no segments to recycle. Commits that wait for a new segment wait for a few
// syncs, not for one per MiB.
func TestANewSegmentOfTheJournalHoldsProducersForFewSyncs(t *testing.T) {
	r := newSlowSyncHarness()
	defer r.kernel.End()
	r.options.Journal = JournalOptions{
		SegmentBytes: 16 << 20, BytesMax: 1 << 30, CommitBytesMax: 1 << 20, ArenaBytesMax: 128 << 20, ChunkBytes: 8 << 20,
	}
	r.options.CheckpointBytes = 64 << 20
	d := r.mustOpen()
	var l *Log
	r.step(func() { l = d.Create(topic, 0, "orders-0") })
	if syncs := r.longestWait(t, l, 36, 1_000_000); syncs > 4 {
		t.Errorf("a producer waited for %d syncs", syncs)
	}
}

// Large appends continue while a full segment of their log is synced and indexed. They wait only
// for the next file's name to be synced.
func TestClosingASegmentHoldsNoProducer(t *testing.T) {
	r := newSlowSyncHarness()
	defer r.kernel.End()
	r.options.Journal.SegmentBytes, r.options.Journal.BytesMax = 1<<20, 64<<20
	r.options.CheckpointBytes = 16 << 20
	l := r.openPageCacheLog()
	c := l.config
	c.SegmentBytes = 2 << 20
	r.step(func() { l.Configure(c) })
	r.advance(10 * time.Second)
	r.longestWait(t, l, 1, 2000) // creates the partition directory
	if syncs := r.longestWait(t, l, 3000, 2000); syncs > 1 {
		t.Errorf("a producer waited for %d syncs", syncs)
	}
	if !l.segments[0].sealed {
		t.Error("no segment was closed meanwhile")
	}
}
