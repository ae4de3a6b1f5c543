package storage

import (
	"bytes"
	"testing"

	"barnabas/core/env"
	"barnabas/sim/simdisk"
)

// A lookup peeks at the next index entry's header to skip a large batch. A wrong result of that read
// must not hide the batch before it.
func TestMisdirectedPeekHidesNoBatch(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.useDefaultSizes()
	r.mustOpen()
	c, batches := defaultConfig(), numberedBatches(5, 32*env.BlockBytes, 0)
	c.SegmentBytes = 4 * len(batches[0])
	r.addReplica(0, c, batches)
	r.reopen()
	if err := r.machine.Create("zeros", append(make([]byte, env.BlockBytes-1), 1)); err != nil {
		t.Fatal(err)
	}
	misdirected := r.machine.Inject(simdisk.Rule{
		Kinds: simdisk.Of(simdisk.OpReadAt), Files: firstFile, Onto: "zeros", Effect: simdisk.Misdirect, Times: 1,
	})
	if got := r.batchAt(r.replica(0), 2); misdirected.Fired == 0 || !bytes.Equal(got, batches[2]) {
		t.Errorf("after %d misdirected reads: got %d bytes, want %d", misdirected.Fired, len(got), len(batches[2]))
	}
}
