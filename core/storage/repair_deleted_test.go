package storage

import (
	"bytes"
	"slices"
	"testing"

	"barnabas/sim/simdisk"
)

// Nothing is lost, so the repair needs neither a donor nor an operator's consent.
func TestOnlyReplicaRepairsCorruptionBelowItsLogStart(t *testing.T) {
	r, batches := newHarness(1, simdisk.PosixMin), numberedBatches(12, 1500, 0)
	defer r.kernel.End()
	r.mustOpen()
	r.addReplica(0, defaultConfig(), batches)
	r.step(func() { r.replica(0).AdvanceStart(5) })
	r.checkpoint()
	r.damageOffset(r.replica(0), 3)
	r.reopenWith(defaultConfig())
	if err := r.scrubAndRepair(0, nil); err != nil {
		t.Fatal(err)
	}
	if got, want := readLogBytes(r, r.replica(0)), slices.Concat(batches[5:]...); !bytes.Equal(got, want) {
		t.Errorf("log: got %d bytes, want %d", len(got), len(want))
	}
}
