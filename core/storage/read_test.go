package storage

import (
	"fmt"
	"testing"

	"barnabas/core/record"
	"barnabas/sim/simdisk"
)

// Compaction leaves an empty batch per producer. Consumers get consecutive empty batches merged
// into one that covers the same offsets.
func TestConsumersGetNoTwoEmptyBatchesInARow(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	r.step(func() {
		l := d.Create(topic, 0, "orders-0")
		batches := newBatch(0, 2, 3, "a")
		for producer := range int64(3) {
			h := record.Header{BaseOffset: record.Offset(2 + 2*producer), LeaderEpoch: 3, LastOffsetDelta: 1, ProducerID: producer, BaseTimestamp: -1, MaxTimestamp: -1}
			batches = h.Append(batches, nil)
		}
		batches = append(batches, newBatch(8, 1, 3, "b")...)
		batches = append(batches, record.Empty(9, 10, 3)...)
		if _, err := l.AppendAsFollower(batches); err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct {
			from   record.Offset
			merges bool
			want   string
		}{
			{0, false, "[0,2)×2 [2,4)×0 [4,6)×0 [6,8)×0 [8,9)×1 [9,10)×0 "}, {0, true, "[0,2)×2 [2,8)×0 [8,9)×1 [9,10)×0 "}, {5, true, "[4,8)×0 [8,9)×1 [9,10)×0 "},
		} {
			s, got := &Slice{MergesEmpty: c.merges}, ""
			if err := l.Read(s, c.from, l.End(), 1<<20, true); err != nil || s.End != l.End() {
				t.Fatal(s.End, err)
			}
			for batch := range s.Batches {
				h, err := record.Check(batch)
				if err != nil {
					t.Fatal(err)
				}
				got += fmt.Sprintf("[%d,%d)×%d ", h.BaseOffset, h.EndOffset(), h.Count)
			}
			if s.Release(); got != c.want {
				t.Errorf("from %d: %s, want %s", c.from, got, c.want)
			}
		}
	})
}
