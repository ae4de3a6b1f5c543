package storage

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"barnabas/core/record"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// acceptLosses accepts all pending losses of replica 0, until it is whole.
func (r *harness) acceptLosses(donors []Donor) (lost corrupt.Ranges, err error) {
	for range 3 {
		if err = r.scrubAndRepair(0, donors); err == nil {
			break
		}
		for _, loss := range r.directory.PendingLosses(r.replica(0)) {
			r.directory.AcceptLoss(r.replica(0), loss)
			lost = append(lost, corrupt.Range{Base: loss.Base, End: loss.End})
		}
	}
	return lost, err
}

// drawTransactions returns interleaved transactions with one offset per batch, and a large last batch.
func drawTransactions(t *rapid.T) (batches [][]byte) {
	var sequences [3]int32
	for i := range record.Offset(rapid.IntRange(1, 25).Draw(t, "batches")) {
		producer := rapid.Int64Range(0, 2).Draw(t, "producer")
		p := newMarker(producer, rapid.Bool().Draw(t, "commits"))
		if rapid.IntRange(0, 4).Draw(t, "kind") < 3 {
			b := record.NewBuilder(nil, record.TransactionalBatch, 0)
			b.SetProducer(producer, 0, sequences[producer])
			b.Append(1, []byte("k"), []byte("v"))
			p = b.Finish(0)
			sequences[producer]++
		}
		h := mustParseHeader(p)
		h.BaseOffset, h.LeaderEpoch = i, 0
		batches = append(batches, h.Append(nil, p[record.HeaderBytes:]))
	}
	return append(batches, newBatch(record.Offset(len(batches)), 1, 0, string(make([]byte, 5000))))
}

// Consumers rely on the list of aborted transactions, and new replicas on the markers alone.
func TestAcceptedLossKeepsTheOutcomesOfTransactions(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := newHarness(rapid.Uint64().Draw(t, "seed"), simdisk.Adversarial)
		defer r.kernel.End()
		r.mustOpen()
		c := defaultConfig()
		c.SegmentBytes = rapid.SampledFrom([]int{500, 50000}).Draw(t, "segment bytes")
		r.addReplica(0, c, drawTransactions(t))
		read := func() (visible []record.Offset, outcomes map[record.Offset]txnOutcome) {
			var err error
			r.runTask(func(s *task.Task) {
				r.replica(0).AdvanceHighWatermark(r.replica(0).End())
				visible, err = readCommitted(s, r.replica(0))
				outcomes = readOutcomes(s, r.replica(0))
			})
			if err != nil {
				t.Fatal(err)
			}
			return visible, outcomes
		}
		wantVisible, wantOutcomes := read()
		r.crash(simdisk.PowerLoss)
		for range rapid.IntRange(1, 4).Draw(t, "faults") {
			r.damage(t, r.replica(0))
		}
		r.mustOpen()
		lost, err := r.acceptLosses(nil)
		if err != nil {
			t.Fatalf("repair after the loss was accepted: %v", err)
		}
		r.checkpoint()
		r.reopen()
		visible, outcomes := read()
		isLost := func(at record.Offset) bool { return lost.At(at) != nil }
		if want := slices.DeleteFunc(wantVisible, isLost); !slices.Equal(visible, want) {
			t.Fatalf("committed offsets: got %d, want %d", visible, want)
		}
		for at, want := range wantOutcomes {
			if got, ok := outcomes[at]; !isLost(at) && (!ok || got != want) {
				t.Fatalf("outcome of offset %d after losing %v: got %v, want %v", at, lost, got, want)
			}
		}
	})
}

func TestLossIsOfferedOnlyAfterAllDonorsRespond(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	r.mustOpen()
	r.addReplica(0, defaultConfig(), numberedBatches(3, 5000, 0))
	r.crash(simdisk.PowerLoss)
	r.machine.Flip(firstFile, 100)
	r.mustOpen()
	down := []Donor{func(*task.Task, []byte) ([]byte, error) { return nil, errors.New("down") }}
	if lost, _ := r.acceptLosses(down); len(lost) > 0 {
		t.Fatalf("pending losses while a donor is down: got %v, want none", lost)
	}
	_ = r.scrubAndRepair(0, nil)
	if got := fmt.Sprint(r.replica(0).CorruptRanges()); got != "[[0 1]]" {
		t.Fatalf("offline ranges without consent: got %s, want [[0 1]]", got)
	}
	if lost, err := r.acceptLosses(nil); len(lost) != 1 || err != nil {
		t.Errorf("got the losses %v and %v, want one and no error", lost, err)
	}
}
