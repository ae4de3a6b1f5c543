package storage

import (
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/sim/simdisk"
)

// The pending appends fill several commits, of which only the last has the new log start offset.
func TestLogStartIsNotDurableBeforeItsEntry(t *testing.T) {
	r, batches := newHarness(1, simdisk.PosixMin), numberedBatches(10, 10000, 0)
	defer r.kernel.End()
	r.options.LargeAppendBytes, r.probe = 2000, largeAppendProbe{env.NoProbe{}}
	r.mustOpen()
	r.addReplica(0, defaultConfig(), batches[:2])
	l := r.replica(0)
	r.machine.Inject(simdisk.Rule{Files: "*.segment", First: 3, Effect: simdisk.FailBefore, Longer: time.Second})
	r.step(func() {
		for _, p := range batches[2:] {
			mustAppendAsFollower(l, p)
		}
		if len(l.large.pending) == 0 {
			t.Error("no append is pending")
		}
		l.AdvanceStart(1)
	})
	r.advance(100 * time.Millisecond)
	if end := l.DurableEnd(); end == 2 || end == l.End() {
		t.Fatalf("durable end: got %d, want a part of the pending appends", end)
	}
	r.machine.EndFaults()
	r.reopen()
	if got, want := r.replica(0).Start(), l.DurableStart(); got < want {
		t.Errorf("recovered log start offset: got %d, want the durable one, %d", got, want)
	}
}
