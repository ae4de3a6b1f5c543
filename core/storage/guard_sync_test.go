package storage

import (
	"errors"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/sim/simdisk"
)

// The sync of the data directory also covers the names of other logs and of the journal (rule S15).
func TestTruncationHidesNoFailedSyncOfWriteback(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	r.step(func() { mustAppendAsFollower(d.Create(topic, 0, "orders-0"), newBatch(0, 1, 0, "value")) })
	r.advance(time.Second)
	r.machine.Inject(simdisk.Rule{Kinds: simdisk.Syncs, Files: "data", Times: 1, Longer: time.Second})
	r.step(func() {
		d.checkpointer.forced = true
		d.checkpointer.wake.Raise()
	})
	r.advance(100 * time.Millisecond)
	r.step(func() { r.replica(0).Truncate(0) })
	r.advance(2 * time.Second)
	if err := d.Failure(); !errors.Is(err, env.ErrIO) {
		t.Errorf("failure of the directory: got %v, want the sync's error", err)
	}
}
