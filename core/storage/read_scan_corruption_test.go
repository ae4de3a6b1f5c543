package storage

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

func newReplicaWith(t *testing.T, batches [][]byte) *harness {
	r := newHarness(1, simdisk.Adversarial)
	t.Cleanup(r.kernel.End)
	r.mustOpen()
	r.addReplica(0, defaultConfig(), batches)
	return r
}

// A batch's checksum omits its base offset. A corrupt base offset next to other corruption must
// neither pass for another batch nor take an intact one offline.
func TestCorruptBaseOffsetNextToCorruptBatches(t *testing.T) {
	const baseOffset, payload = 7, 100 // positions in a batch; the flip adds 4 to an offset below 4
	for name, flips := range map[string]map[int]int{
		"equal to the end of its range": {0: baseOffset, 1: payload, 2: payload, 3: payload},
		"after an intact batch":         {0: payload, 2: baseOffset},
		"between corrupt batches":       {0: payload, 1: baseOffset, 2: payload},
	} {
		batches := numberedBatches(12, 1500, 0)
		r := newReplicaWith(t, batches)
		for i, at := range flips {
			r.machine.Flip(firstFile, int64(i*len(batches[0])+at))
		}
		r.reopen()
		_ = r.scrubAndRepair(0, nil) // there is no donor
		for i, want := range batches {
			if flips[i] > 0 {
				want = nil
			}
			if got := r.batchAt(r.replica(0), record.Offset(i)); !bytes.Equal(got, want) {
				t.Errorf("%s: offset %d: got other bytes (%d) than the %d wanted", name, i, len(got), len(want))
			}
		}
	}
}

// After a corrupt batch, the header of either neighbor decides whether a base offset is right.
func TestBaseOffsetBetweenCorruptHeaders(t *testing.T) {
	const baseOffset, length, magic, lastOffsetDelta, payload = 7, 11, 16, 26, 100 // positions in a batch
	for name, c := range map[string]struct {
		before, own, after []int // the flips in batches 7, 8 and 9
		isServed           bool
	}{
		"intact, confirmed by its predecessor":  {[]int{payload}, nil, []int{payload, baseOffset}, true},
		"intact, confirmed by its successor":    {[]int{lastOffsetDelta}, nil, []int{magic}, true},
		"corrupt, between destroyed headers":    {[]int{length}, []int{baseOffset}, []int{magic, 0}, false},
		"corrupt, before a destroyed header":    {[]int{payload}, []int{baseOffset}, []int{magic}, false},
		"corrupt, before a corrupt base offset": {[]int{payload}, []int{baseOffset}, []int{payload, 0}, false},
		"corrupt, after a destroyed header":     {[]int{length}, []int{baseOffset}, []int{payload, 0}, false},
	} {
		batches := numberedBatches(20, 1500, 0)
		r := newReplicaWith(t, batches)
		for i, flips := range [][]int{c.before, c.own, c.after} {
			for _, at := range flips {
				r.machine.Flip(firstFile, int64((7+i)*len(batches[0])+at))
			}
		}
		r.reopen()
		_ = r.scrubAndRepair(0, nil) // there is no donor
		for i, want := range batches {
			if i == 7 || i == 9 || i == 8 && !c.isServed {
				want = nil
			}
			if got := r.batchAt(r.replica(0), record.Offset(i)); !bytes.Equal(got, want) {
				t.Errorf("%s: offset %d: got other bytes (%d) than the %d wanted", name, i, len(got), len(want))
			}
		}
	}
}

// Writeback leaves zeros in place of the batches that were corrupt in the journal, and a repair may
// fill only a part of them.
func TestBatchBetweenZeroedBatchesIsServed(t *testing.T) {
	batches := numberedBatches(20, 1500, 0)
	r, size := newReplicaWith(t, batches), len(batches[0])
	r.machine.Rewrite(firstFile, func(p []byte) []byte {
		clear(p[7*size:][:size])
		clear(p[9*size:][:size])
		return p
	})
	r.reopen()
	_ = r.scrubAndRepair(0, nil) // there is no donor
	if got := r.batchAt(r.replica(0), 8); !bytes.Equal(got, batches[8]) {
		t.Errorf("offset 8: got %d bytes, and corrupt ranges %v", len(got), r.replica(0).CorruptRanges())
	}
}

func TestBatchInACorruptRecordIsNotServed(t *testing.T) {
	const length, payload = 8, 100 // positions in a batch
	for name, c := range map[string]struct{ outer, flip, inner int }{
		"one batch":                        {7, payload, 1},
		"one batch, with a corrupt header": {7, length, 1},
		"batches that confirm each other":  {7, payload, 2},
	} {
		batches := numberedBatches(20, 1500, 0)
		value := slices.Concat(numberedBatches(21, 10, 0)[c.outer+1:][:c.inner]...)
		batches[c.outer] = newBatch(record.Offset(c.outer), 1, 0, strings.Repeat("p", 200)+string(value)+strings.Repeat("q", 5000))
		r := newReplicaWith(t, batches)
		r.machine.Flip(firstFile, int64(c.outer*len(batches[0])+c.flip))
		r.reopen()
		_ = r.scrubAndRepair(0, nil) // there is no donor
		batches[c.outer] = nil
		for i, want := range batches {
			if got := r.batchAt(r.replica(0), record.Offset(i)); !bytes.Equal(got, want) {
				t.Errorf("%s: offset %d: got other bytes (%d) than the %d wanted", name, i, len(got), len(want))
			}
		}
	}
}

func TestRemovedSegmentWithinTheLastBlockIsRecreated(t *testing.T) {
	batches := numberedBatches(2, 100, 0)
	r := newReplicaWith(t, batches)
	r.crash(simdisk.PowerLoss)
	r.machine.Remove(firstFile)
	r.mustOpen()
	var err error
	r.runTask(func(t *task.Task) { err = r.directory.checkFileSizes(t) })
	r.advance(time.Second)
	if got, _ := r.machine.DurableBytes(firstFile); err != nil || !bytes.HasPrefix(got, slices.Concat(batches...)) {
		t.Errorf("got a file of %d bytes and error %v, want the batches", len(got), err)
	}
}

func TestSegmentThatLostOnlyZerosIsExtended(t *testing.T) {
	batches, config := numberedBatches(6, 3000, 0), defaultConfig()
	config.SegmentBytes = 7000
	r := newHarness(1, simdisk.Adversarial)
	defer r.kernel.End()
	r.mustOpen()
	r.addReplica(0, config, batches)
	r.crash(simdisk.PowerLoss)
	want := slices.Concat(batches[:2]...)
	r.machine.Rewrite(firstFile, func(p []byte) []byte { return p[:len(want)-1] }) // a record's header count
	r.mustOpen()
	var err error
	r.runTask(func(t *task.Task) { err = r.directory.checkFileSizes(t) })
	if got, _ := r.machine.DurableBytes(firstFile); err != nil || !bytes.Equal(got, want) {
		t.Errorf("got a file of %d bytes and error %v, want the %d bytes of its batches", len(got), err, len(want))
	}
	if got := r.replica(0).CorruptRanges(); len(got) > 0 {
		t.Errorf("corrupt ranges: got %v, want none", got)
	}
}

// A failing sync can drop pages before its error is reported.
func TestUnsyncedBatchThatItsFileLacksIsReadFromTheJournal(t *testing.T) {
	r, l := recoverThreeJournaledBatches()
	defer r.kernel.End()
	r.step(func() { mustAppendAsLeader(l, newBatch(3, 1, 0, strings.Repeat("v", 5000)), 0) }) // the last block stays in memory
	r.advance(50 * time.Millisecond)
	r.runTask(func(s *task.Task) {
		if err := l.writeback.writeAll(s, l.End); err != nil {
			t.Error(err)
		}
	})
	isZeroed := r.machine.Rewrite(firstFile, func(p []byte) []byte { return make([]byte, len(p)) })
	if !isZeroed || l.offsets.FileEnd() != 4 || l.offsets.SyncedEnd() != 0 {
		t.Fatalf("want four unsynced batches in a zeroed file, got %+v", l.offsets)
	}
	var err error
	r.runTask(func(s *task.Task) { _, err = l.Load(1).Wait(s) })
	if got := r.readableOffsets(l); err != nil || !strings.HasPrefix(got, "012") || l.IsCorrupt() {
		t.Errorf("got error %v, readable offsets %q and corrupt ranges %v", err, got, l.CorruptRanges())
	}
}
