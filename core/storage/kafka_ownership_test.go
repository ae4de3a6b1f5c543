package storage

import (
	"testing"

	"barnabas/core/storage/internal/segment"
	"barnabas/sim/simdisk"
)

// A start that is interrupted after it has taken the directory leaves the file. The advice for a lost
// meta.properties would then name the wrong version.
func TestALeftoverCleanShutdownFileIsRemoved(t *testing.T) {
	const path = "data/" + segment.CleanShutdownFile
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.mustOpen()
	r.crash(simdisk.PowerLoss)
	if err := r.machine.Create(path, segment.EncodeSignedShutdown(1, "earlier")); err != nil {
		t.Fatal(err)
	}
	r.mustOpen()
	if content, _ := r.machine.Bytes(path); len(content) > 0 {
		t.Errorf("%s exists while the broker runs", path)
	}
}
