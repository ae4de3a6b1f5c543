package storage

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"testing"

	"barnabas/core/record"
	"barnabas/core/storage/internal/corrupt"
	"barnabas/sim/simdisk"
)

// A delete horizon or recompression can give a batch the size that it had with more records. Here the
// replicas have equal batches, and only their progress says whether they may differ.
func TestEqualSizeIsNoProofAfterDifferentCompactions(t *testing.T) {
	whole, compacted := newBatch(0, 2, 0, "value"), compactedToOneOfTwo("value")
	large := newBatch(2, 1, 0, strings.Repeat("v", 9000)) // checkpoints have a copy of the last block
	for _, c := range []struct {
		name                    string
		batch                   []byte
		cleanEnd, copiedEnd     record.Offset
		donorClean, donorPurged record.Offset
		keepsChecksum, isStale  bool
		wantRewrites            int
	}{
		{name: "equal progress", batch: compacted, cleanEnd: 2, donorClean: 2, donorPurged: 2},
		{name: "the donor is ahead", batch: compacted, donorClean: 2},
		{name: "the donor has purged other batches", batch: whole, donorClean: 2, donorPurged: 2},
		{name: "the donor may lack a tombstone", batch: compacted, donorClean: 2, donorPurged: 2, wantRewrites: 1},
		{name: "the donor is behind", batch: whole, cleanEnd: 2, wantRewrites: 1},
		{name: "the donor is behind the copied log", batch: whole, copiedEnd: 2, wantRewrites: 1},
		{name: "the checksum confirms the batch", batch: whole, cleanEnd: 2, keepsChecksum: true},
		{name: "the donor lacks purged offsets, so no merge is possible", batch: whole, cleanEnd: 4, isStale: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newHarness(1, simdisk.PosixMin)
			defer r.kernel.End()
			r.mustOpen()
			batches := [][]byte{c.batch, large, record.Empty(3, 4, 0)}
			r.addReplica(0, defaultConfig(), batches)
			if c.isStale {
				batches = batches[:2]
			}
			r.addReplica(1, defaultConfig(), batches)
			if !c.keepsChecksum {
				r.machine.Flip(firstFile, 17)
			}
			r.machine.Flip(firstFile, int64(len(c.batch)-1))
			r.reopen()
			l, donor := r.replica(0), r.replica(1)
			r.step(func() {
				l.compaction.cleanEnd, l.compaction.offsetMapEnd = c.cleanEnd, c.cleanEnd
				l.progress.copiedCleanEnd.Offset = c.copiedEnd
				donor.compaction.cleanEnd, donor.progress.purgedEnd = c.donorClean, c.donorPurged
			})
			if err := r.scrubAndRepair(0, r.donors(new(int), 1)); err != nil || l.Rewrites() != c.wantRewrites {
				t.Fatalf("got %v after %d rewrites, want %d", err, l.Rewrites(), c.wantRewrites)
			}
			if got := (logMatcher{l}).CleanEnd().Offset; c.wantRewrites > 0 && got > c.donorClean {
				t.Errorf("clean end: got %d, want at most the donor's %d", got, c.donorClean)
			}
			if !bytes.Equal(r.batchAt(l, 0), c.batch) {
				t.Error("the batch is not repaired")
			}
		})
	}
}

// The donor lacks a purged tombstone, and its batch of the same size has the deleted record.
func TestRemainingHeaderRefutesAPatch(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.mustOpen()
	whole, large := newBatch(0, 2, 0, "value"), newBatch(2, 1, 0, strings.Repeat("v", 9000))
	growth := len(whole) - len(newBatch(0, 1, 0, ""))
	r.addReplica(0, defaultConfig(), [][]byte{compactedToOneOfTwo(strings.Repeat("v", growth)), large, record.Empty(3, 6, 0)})
	r.addReplica(1, defaultConfig(), [][]byte{whole, large})
	r.machine.Flip(firstFile, int64(len(whole)-1))
	r.reopen()
	l := r.replica(0)
	r.step(func() { l.compaction.cleanEnd, l.compaction.offsetMapEnd, l.progress.purgedEnd = 6, 6, 4 })
	if err := r.scrubAndRepair(0, r.donors(new(int), 1)); !errors.Is(err, errNoSource) {
		t.Errorf("got %v, want %v", err, errNoSource)
	}
	if got := r.directory.PendingLosses(l); len(got) != 1 || got[0].Base != 3 || got[0].End != 4 {
		t.Errorf("losses: got %+v, want only the part of the gap below the purged end", got)
	}
}

// compactedToOneOfTwo returns a batch for the offsets 0 and 1 that has only the first record.
func compactedToOneOfTwo(value string) []byte {
	p := newBatch(0, 1, 0, value)
	binary.BigEndian.PutUint32(p[23:], 1) // the last offset delta
	binary.BigEndian.PutUint32(p[17:], record.Checksum(p[21:]))
	return p
}

// A source lacks the offsets 10 to 19, where the other has a gap.
func TestTombstonesAreUncertainOnlyBetweenTheCleanEndAndThePurgedEnd(t *testing.T) {
	for cleanEnd, want := range map[record.Offset]corrupt.Ranges{5: {{Base: 10, End: 15}}, 12: {{Base: 12, End: 15}}, 15: nil} {
		own, other := &mergeSource{state: donorState{cleanEnd: cleanEnd}}, &mergeSource{state: donorState{purgedEnd: 15}}
		gap := extent{kind: extentGap, base: 10, end: 20, source: other}
		m := &merge{isCompacted: true, sources: []*mergeSource{own, other}}
		m.noteRemoval(&choice{gap, []extent{{kind: extentMissing, base: 10, end: 20, source: own}, gap}}, false)
		if !slices.Equal(own.unproven, want) {
			t.Errorf("clean end %d: got %v, want %v", cleanEnd, own.unproven, want)
		}
	}
}
