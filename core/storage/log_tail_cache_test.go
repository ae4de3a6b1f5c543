package storage

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/sim/simdisk"
)

// openWithTailCache opens a directory whose arena holds 1 MiB, and creates a log.
func openWithTailCache() (r *harness, l *Log) {
	r = newHarness(1, simdisk.Ordered)
	r.useDefaultSizes()
	r.options.Journal.SegmentBytes, r.options.Journal.CommitBytesMax = 1<<20, 128<<10
	r.options.Journal.ArenaBytesMax, r.options.Journal.ChunkBytes = 1<<20, 256<<10
	r.options.CheckpointBytes, r.options.TailCacheBytes = 1<<20, 64<<20
	d := r.mustOpen()
	r.step(func() { l = d.Create(topic, 0, "orders-0") })
	return r, l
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

// consumeFromMemory returns how far a consumer gets without a load.
func (r *harness) consumeFromMemory(l *Log, from record.Offset) record.Offset {
	s := Slice{ToSend: true, MergesEmpty: true}
	r.step(func() {
		_ = l.Read(&s, from, l.End(), 1<<30, true)
		s.Release()
	})
	return s.End
}

func TestTailCacheServesABacklogAndThenReturnsItsMemory(t *testing.T) {
	for _, keepsUp := range []bool{false, true} {
		r, l := openWithTailCache()
		var at record.Offset
		for range 80 {
			r.commitBatches(l, 5, 16<<10)
			if keepsUp {
				at = r.consumeFromMemory(l, at)
			}
		}
		cache := r.directory.tailCache
		if r.directory.journal.FirstSegment() < 3 || (cache.Bytes() == 0) != keepsUp {
			t.Fatalf("keeps up %v: got %d cached bytes, and journal segment %d first", keepsUp, cache.Bytes(), r.directory.journal.FirstSegment())
		}
		if got := r.consumeFromMemory(l, at); got != l.End() {
			t.Errorf("keeps up %v: read from memory up to offset %d, want %d", keepsUp, got, l.End())
		}
		r.advance(2 * time.Minute)
		if cache.Bytes() != 0 || len(l.tail) > 200 {
			t.Errorf("an idle directory keeps %d cached bytes and %d tail batches", cache.Bytes(), len(l.tail))
		}
	}
}

func TestCachedBatchesOfALogAreLimited(t *testing.T) {
	r, l := openWithTailCache()
	for range maxCachedBatches/1024 + 8 {
		r.commitBatches(l, 1024, 150)
	}
	r.checkpoint()
	if len(l.tail) != maxCachedBatches {
		t.Errorf("tail batches: got %d, want %d", len(l.tail), maxCachedBatches)
	}
}
