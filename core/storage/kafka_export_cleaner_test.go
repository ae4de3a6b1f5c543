package storage

import (
	"testing"

	"barnabas/core/storage/internal/segment"
	"barnabas/sim/simdisk"
)

// An earlier export has listed a deleted topic, whose clean end must not apply to its successor.
func TestExportLeavesNoStaleCleanerOffset(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.mustOpen()
	stale := segment.EncodeOffsets([]segment.PartitionOffset{{Topic: "orders", Offset: 38}})
	if err := r.machine.Create("data/"+segment.CleanerFile, stale); err != nil {
		t.Fatal(err)
	}
	r.addReplica(0, compactedConfig(), numberedBatches(3, 100, 0))
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.crash(simdisk.PowerLoss)
	if got, exists := r.readFile(segment.CleanerFile); exists {
		t.Errorf("%s: got %q, want no file", segment.CleanerFile, got)
	}
}
