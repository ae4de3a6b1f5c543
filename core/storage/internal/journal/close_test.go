package journal

import (
	"testing"
	"time"

	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// The preparation of a segment may outlast Close, and then find the disk full.
func TestClosedJournalTakesNoSpare(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin, smallOptions)
	defer r.kernel.End()
	r.mustOpen()
	r.advance(time.Second)
	var err error
	r.runTask(func(t *task.Task) { err = r.journal.Close(t) })
	if err != nil {
		t.Fatal(err)
	}
	r.advance(time.Second) // only one segment is prepared at a time
	r.journal.WithholdSpace()
	r.step(func() { r.journal.prepareSegment(9) })
	r.advance(time.Second)
	if _, exists := r.machine.Bytes(segmentPath("data", 9)); exists || len(r.failures) > 0 {
		t.Errorf("the closed journal has created a segment or failed: %v", r.failures)
	}
}
