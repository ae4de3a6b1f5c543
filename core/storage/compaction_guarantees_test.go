package storage

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
	"barnabas/sim/simdisk"
)

// halfCompacted returns a log with closed segments, the first of which compaction has just
// replaced. The key "gone" has a tombstone, and one producer has been idle since its first batch.
func halfCompacted(t *testing.T, r *harness) *Log {
	t.Helper()
	enableFastCompaction(&r.options)
	d := r.mustOpen()
	r.step(func() {
		l := d.Create(topic, 0, "orders-0")
		c := compactedConfig()
		c.DeleteRetention = time.Hour
		l.Configure(c)
		b := record.NewBuilder(nil, 0, 0)
		b.SetProducer(9, 0, 0)
		b.Append(1, []byte("k0"), []byte("by a producer"))
		mustAppendAsLeader(l, b.Finish(0), 0)
		mustAppendAsLeader(l, keyedBatch(1, keyValue{"gone", "a value"}), 0)
		for i := range 90 {
			x := keyValue{fmt.Sprint("k", i%5), strings.Repeat("v", 100)}
			if i == 20 {
				x = keyValue{"gone", ""}
			}
			mustAppendAsLeader(l, keyedBatch(int64(i+2), x), 0)
		}
	})
	l := d.Find(topic, 0)
	for range 100 {
		r.step(func() {
			l.AdvanceHighWatermark(l.DurableEnd())
			d.checkpointer.forced = true
			d.checkpointer.wake.Raise()
		})
		for range 200 {
			if r.advance(10 * time.Microsecond); l.compaction.swaps > 0 {
				return l
			}
		}
	}
	t.Fatal("nothing was compacted")
	return nil
}

// compactionViolation compacts a log and returns the guarantee that was violated, if any.
func compactionViolation(t *testing.T) string {
	r := newHarness(5, simdisk.PosixMin)
	defer r.kernel.End()
	l := halfCompacted(t, r)
	if !l.segments[0].hasGenerationName {
		return "a segment is replaced before one that is older"
	}
	for checkpoint := l.directory.checkpointer.position; l.directory.checkpointer.position == checkpoint; r.advance(10 * time.Microsecond) {
		if _, there := r.readFile("orders-0/" + segment.FileName{Kind: segment.Log}.String()); !there {
			return "a file is gone that the last checkpoint names"
		}
	}
	r.advance(2 * time.Second)
	batches := headers(readLogBytes(r, l))
	if !slices.ContainsFunc(batches, func(h record.Header) bool { return h.ProducerID == 9 && h.LastOffset() == 0 }) {
		return "the last batch of a producer is gone"
	}
	if !slices.ContainsFunc(batches, func(h record.Header) bool { return h.BaseOffset == 22 && h.Count == 1 }) {
		return "nobody can learn any more that a key was deleted"
	}
	r.step(func() { l.Truncate(l.compaction.offsetMapEnd - 1) })
	if l.Start() != l.End() {
		return "a log was cut below what compaction went by, and goes on"
	}
	return ""
}

func headers(p []byte) (all []record.Header) {
	for len(p) > 0 {
		h := mustParseHeader(p)
		all = append(all, h)
		p = p[h.Length:]
	}
	return all
}

func TestCompactionKeepsItsPromises(t *testing.T) {
	if broken := compactionViolation(t); broken != "" {
		t.Error(broken)
	}
}

// PauseCompaction keeps a log unchanged while a reader replays it.
func TestCompactionIsHeld(t *testing.T) {
	r := newHarness(6, simdisk.PosixMin)
	defer r.kernel.End()
	l := halfCompacted(t, r)
	release := l.PauseCompaction()
	before, swaps := readLogBytes(r, l), l.compaction.swaps
	r.advance(time.Second)
	if l.compaction.swaps != swaps || len(readLogBytes(r, l)) != len(before) {
		t.Error("a paused log was compacted")
	}
	release()
	release()
	if r.advance(time.Second); l.compaction.swaps == swaps || l.compaction.pauses != 0 {
		t.Error("compaction did not resume after the pause")
	}
}
