package storage

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/simhook"
	"barnabas/sim/simdisk"
)

func TestOnlyAQueueOfSmallBatchesBypassesTheJournal(t *testing.T) {
	r := newHarness(1, simdisk.Ordered)
	defer r.kernel.End()
	r.useDefaultSizes()
	r.options.Durability, r.options.LargeAppendBytes = Replicated, 64<<10
	d := r.mustOpen()
	var l *Log
	r.step(func() { l = d.Create(topic, 0, "orders-0") })
	for _, phase := range []struct {
		rounds, batches, bytes int
		bypasses               bool
	}{{3, simhook.KnobHotBatches.Default(), 60 << 10, false}, {20, 20, 16 << 10, true}, {60, 1, 1 << 10, false}} {
		for range phase.rounds {
			r.commitBatches(l, phase.batches, phase.bytes)
		}
		if got := l.tail[len(l.tail)-1].bypassesJournal(); got != phase.bypasses || l.DurableEnd() != l.End() {
			t.Errorf("%+v: got bypass %v, and durable end %d of %d", phase, got, l.DurableEnd(), l.End())
		}
	}
	want := readLogBytes(r, l)
	r.crash(simdisk.ProcessDeath)
	if got := readLogBytes(r, r.mustOpen().Find(topic, 0)); !slices.Equal(got, want) {
		t.Errorf("recovered bytes: got %d, want %d equal ones", len(got), len(want))
	}
}

// commitBatches appends batches in one step, and waits for them.
func (r *harness) commitBatches(l *Log, count, bytes int) {
	r.step(func() {
		for range count {
			mustAppendAsLeader(l, newBatch(0, 1, 0, strings.Repeat("v", bytes)), 0)
		}
	})
	r.advance(100 * time.Millisecond)
	r.step(func() { l.AdvanceHighWatermark(l.DurableEnd()) })
}
