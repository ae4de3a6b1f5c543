package storage

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/core/storage/segment"
	"barnabas/sim/simdisk"
)

// halfCompacted returns a log with closed segments, of which a pass has just replaced the first. The key "gone" is deleted, and a producer
// is silent since its first batch.
func halfCompacted(t *testing.T, r *rig) *Log {
	t.Helper()
	compactsOften(&r.options)
	d := r.mustOpen()
	r.step(func() {
		l := d.Create(topic, 0, "orders-0")
		c := compactedConfig()
		c.DeleteRetention = time.Hour
		l.Configure(c)
		b := record.NewBuilder(nil, 0, 0)
		b.SetProducer(9, 0, 0)
		b.Append(1, []byte("k0"), []byte("by a producer"))
		lead(l, b.Finish(0), 0)
		lead(l, keyedBatch(1, keyed{"gone", "a value"}), 0)
		for i := range 90 {
			x := keyed{fmt.Sprint("k", i%5), strings.Repeat("v", 100)}
			if i == 20 {
				x = keyed{"gone", ""}
			}
			lead(l, keyedBatch(int64(i+2), x), 0)
		}
	})
	l := d.Find(topic, 0)
	for range 100 {
		r.step(func() {
			l.Settle(l.StableEnd())
			d.forced = true
			d.work.Raise()
		})
		for range 200 {
			if r.pass(10 * time.Microsecond); l.swaps > 0 {
				return l
			}
		}
	}
	t.Fatal("nothing is compacted")
	return nil
}

// whatCompactionBreaks compacts a log and says which promise was broken, or nothing.
func whatCompactionBreaks(t *testing.T) string {
	r := newRig(5, simdisk.PosixMin)
	defer r.kernel.End()
	l := halfCompacted(t, r)
	if !l.segments[0].own {
		return "a segment is replaced before one that is older"
	}
	for checkpoint := l.directory.checked; l.directory.checked == checkpoint; r.pass(10 * time.Microsecond) {
		if _, there := r.file("orders-0/" + segment.FileName{Kind: segment.Log}.String()); !there {
			return "a file is gone that the last checkpoint names"
		}
	}
	r.pass(2 * time.Second)
	batches := headers(read(r, l))
	if !slices.ContainsFunc(batches, func(h record.Header) bool { return h.ProducerID == 9 && h.LastOffset() == 0 }) {
		return "the last batch of a producer is gone"
	}
	if !slices.ContainsFunc(batches, func(h record.Header) bool { return h.BaseOffset == 22 && h.Count == 1 }) {
		return "nobody can learn any more that a key was deleted"
	}
	r.step(func() { l.Truncate(l.basis - 1) })
	if l.Start() != l.End() {
		return "a log was cut below what compaction went by, and goes on"
	}
	return ""
}

func headers(p []byte) (all []record.Header) {
	for len(p) > 0 {
		h := head(p)
		all = append(all, h)
		p = p[h.Length:]
	}
	return all
}

func TestCompactionKeepsItsPromises(t *testing.T) {
	if broken := whatCompactionBreaks(t); broken != "" {
		t.Error(broken)
	}
}

// Who replays a log finds everything in its place until the end.
func TestCompactionIsHeld(t *testing.T) {
	r := newRig(6, simdisk.PosixMin)
	defer r.kernel.End()
	l := halfCompacted(t, r)
	release := l.HoldCompaction()
	before, swaps := read(r, l), l.swaps
	r.pass(time.Second)
	if l.swaps != swaps || len(read(r, l)) != len(before) {
		t.Error("a log that is held was compacted")
	}
	release()
	release()
	if r.pass(time.Second); l.swaps == swaps || l.holds != 0 {
		t.Error("a log is not compacted any more after it was held")
	}
}
