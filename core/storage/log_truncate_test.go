package storage

import (
	"testing"
	"time"

	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// Truncating to a log start offset inside a batch empties the log, wherever that batch is in its
// segment. The next append begins at the start offset, so keeping earlier batches would leave a
// gap.
func TestACutAtAStartInsideABatchEmptiesTheLog(t *testing.T) {
	r := newHarness(22, simdisk.PosixMin)
	d := r.mustOpen()
	r.step(func() {
		l := d.Create(topic, 0, "orders-0")
		for _, count := range []int{1, 2, 3, 2} {
			mustAppendAsLeader(l, newBatch(0, count, 0, "v"), 0)
		}
	})
	r.advance(time.Second)
	r.step(func() {
		l := d.Find(topic, 0)
		l.AdvanceStart(5)
		if end := l.Truncate(5); end != 5 || l.Start() != 5 || len(l.tail) != 0 {
			t.Fatalf("the log is [%d,%d) with %d tail batches", l.Start(), end, len(l.tail))
		}
		mustAppendAsLeader(l, newBatch(0, 2, 0, "next"), 0)
	})
	r.advance(time.Second)
	for range 2 { // the second recovery reads what the first wrote
		r.crash(simdisk.PowerLoss)
		d = r.mustOpen()
		if l := d.Find(topic, 0); l.Start() != 5 || l.End() != 7 {
			t.Fatalf("the log is [%d,%d), want [5,7)", l.Start(), l.End())
		}
	}
	r.runTask(func(s *task.Task) {
		if p := readAllBatches(s, d.Find(topic, 0)); mustParseHeader(p).BaseOffset != 5 {
			t.Errorf("base offset of the first batch: got %d, want 5", mustParseHeader(p).BaseOffset)
		}
	})
}

// A follower that stayed at its log start offset would never fetch the leader's records below it.
func TestTruncationBelowTheStartRestartsTheLog(t *testing.T) {
	r, l, _ := newQuarantineHarness(1, 40)
	r.step(func() { l.AdvanceStart(20) })
	if err := r.truncateGuarded(l, 10); err != nil {
		t.Fatal(err)
	}
	r.advance(time.Second)
	if l = r.reopenLog(); l.Start() != 10 || l.End() != 10 {
		t.Errorf("the log is [%d,%d), want [10,10)", l.Start(), l.End())
	}
}
