package storage

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// Truncating to a log start offset inside a batch empties the log, wherever that batch is in its
// segment. The next append begins at the start offset, so keeping earlier batches would leave a
// gap.
func TestTruncationAtAStartInsideABatchEmptiesTheLog(t *testing.T) {
	r := newHarness(22, simdisk.PosixMin)
	defer r.kernel.End()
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
	defer r.kernel.End()
	r.step(func() { l.AdvanceStart(20) })
	if err := r.truncateGuarded(l, 10); err != nil {
		t.Fatal(err)
	}
	r.advance(time.Second)
	if l = r.reopenLog(); l.Start() != 10 || l.End() != 10 {
		t.Errorf("the log is [%d,%d), want [10,10)", l.Start(), l.End())
	}
}

// The truncation's entry has position 0, which replay must not apply to the previous segment.
func TestTruncationOfAPendingRollKeepsThePreviousSegment(t *testing.T) {
	r, batches := newHarness(1, simdisk.PosixMin), numberedBatches(3, 4000, 0)
	defer r.kernel.End()
	r.options.LargeAppendBytes, r.probe = 2000, largeAppendProbe{env.NoProbe{}}
	r.mustOpen()
	r.addReplica(0, smallSegments(), batches[:2])
	r.step(func() {
		l := r.replica(0)
		mustAppendAsFollower(l, batches[2])
		if len(l.large.pending) != 1 || l.Segments() != 2 {
			t.Errorf("got %d pending appends and %d segments, want 1 and 2", len(l.large.pending), l.Segments())
		}
		l.Truncate(2)
	})
	r.advance(10 * time.Millisecond)
	r.reopen()
	want := bytes.Join(batches[:2], nil)
	if l := r.replica(0); l.Bytes() != int64(len(want)) || !bytes.Equal(readLogBytes(r, l), want) {
		t.Errorf("recovered log: got %d bytes, want the first %d", l.Bytes(), len(want))
	}
}

func TestMaxTimestampIgnoresATruncatedBatchOfTheNextSegment(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.mustOpen()
	r.addReplica(0, smallSegments(), numberedBatches(4, 4000, 0)) // two per segment; timestamps are offsets
	if err := r.truncateGuarded(r.replica(0), 3); err != nil {
		t.Fatal(err)
	}
	r.runTask(func(s *task.Task) {
		for _, limit := range []record.Offset{1, 2, 3} {
			if got := mustWait(s, r.replica(0).FindMaxTimestamp(0, limit)); got.End != limit || got.MaxTimestamp != int64(limit-1) {
				t.Errorf("below offset %d: got %+v, want the last batch", limit, got)
			}
		}
	})
}

// No append follows the truncation, so no writeback reads the block in which the log now ends.
func TestALogThatEndsAtATruncationIsExported(t *testing.T) {
	r, batches := newHarness(1, simdisk.PosixMin), numberedBatches(3, 5000, 0)
	defer r.kernel.End()
	r.mustOpen()
	r.addReplica(0, defaultConfig(), batches)
	if err := errors.Join(r.truncateGuarded(r.replica(0), 1), r.stop()); err != nil {
		t.Fatal(err)
	}
	identity, _ := r.readFile("meta.properties")
	if got, _ := r.machine.Bytes(firstFile); !strings.HasPrefix(identity, "version=1\n") || !bytes.Equal(got, batches[0]) {
		t.Errorf("got %q and a segment of %d bytes, want version 1 and %d bytes", identity, len(got), len(batches[0]))
	}
}

// Kafka learns of an open transaction only from its producer's entry in the snapshot.
func TestTruncationKeepsTheProducerOfAnOpenTransaction(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.mustOpen()
	open := newTransactionalBatch(7, -1) // without a sequence, as a coordinator writes it
	record.Patch(open, 0, 0)
	r.addReplica(0, defaultConfig(), [][]byte{open, newBatch(1, 1, 0, "v")})
	if err := r.truncateGuarded(r.replica(0), 1); err != nil {
		t.Fatal(err)
	}
	if got := r.replica(0).producers.Snapshot(); len(got) != 1 || got[0].TxnFirstOffset != 0 {
		t.Errorf("producers: got %+v, want one with a transaction from offset 0", got)
	}
}

// After the checkpoint, the log no longer knows where the transaction began, so a truncation of its
// commit marker would leave its records visible.
func TestACheckpointDuringATruncationLeavesNoTransactionCommitted(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.mustOpen()
	r.addReplica(0, defaultConfig(), [][]byte{newTransactionalBatch(7, 0)})
	l := r.replica(0)
	r.step(func() { mustAppendAsLeader(l, newMarker(7, true), 0) })
	r.advance(10 * time.Millisecond)
	r.runTask(func(s *task.Task) {
		l.AdvanceHighWatermark(2)
		mustWait(s, l.SetAside(1))
	})
	r.checkpoint()
	if err := r.truncateGuarded(l, 1); err != nil || l.LastStableOffset(l.End()) != 0 {
		t.Errorf("got %v and last stable offset %d, want 0", err, l.LastStableOffset(l.End()))
	}
}

// A roll closes the truncated segment, so the next sync cuts its file to the new size. Until the
// truncation is durable, a recovery would take the shorter file for corrupt (rule J10).
func TestSealingWaitsForTheTruncationsEntry(t *testing.T) {
	r := newHarness(1, simdisk.Ordered)
	defer r.kernel.End()
	r.options.Durability = Replicated
	d := r.mustOpen()
	batchAt := func(offset record.Offset) []byte { return newBatch(offset, 1, 0, strings.Repeat("v", 5000)) }
	var l *Log
	r.step(func() {
		l = d.Create(topic, 0, "t-0")
		for offset := range record.Offset(3) {
			mustAppendAsFollower(l, batchAt(offset))
		}
	})
	r.checkpoint()
	isDurable := false
	r.runTask(func(t *task.Task) {
		l.Truncate(2)
		l.Configure(LogConfig{SegmentBytes: 1})
		mustAppendAsFollower(l, batchAt(2))
		_ = l.syncer.sync(t, nil)
		isDurable = d.journal.Marks().Durable >= l.writeback.barrier
	})
	if !l.segments[0].sealed || !isDurable {
		t.Errorf("sealed: %t, with a durable truncation: %t, want both", l.segments[0].sealed, isDurable)
	}
}
