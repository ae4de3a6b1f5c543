package journal

import (
	"testing"
	"time"

	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// A spare admits data again. If the next segment waited for its retry, the last commit that fits would
// have no witness until then (rule J4).
func TestANewSpareEndsTheWaitForTheNextSegment(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin, smallOptions)
	r.mustOpen()
	r.advance(time.Second)
	j, spare := r.journal, &segment{number: 1000, bytes: uint32(smallOptions.SegmentBytes)}
	r.runTask(func(task *task.Task) {
		if err := j.createSegment(task, spare); err != nil {
			t.Error(err)
		}
	})
	r.machine.SetCapacity(r.machine.Used())
	next := j.files.first + uint32(len(j.files.segments))
	r.step(func() {
		j.files.spares = nil
		j.prepareSegment(next)
	})
	r.advance(witnessDelay)
	if !j.Starved() {
		t.Fatal("the full disk has not starved the journal")
	}
	r.step(func() { j.addSpare(spare) })
	r.advance(witnessDelay)
	if j.files.segment(next) == nil {
		t.Errorf("segment %d is missing %v after a spare was added", next, witnessDelay)
	}
}
