package journal

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/sim/simdisk"
)

// crashWithUnusedSegment crashes a journal, and adds a segment after its last. That has no header,
// and the commits of segment 1, like a recycled one whose header was overwritten.
func crashWithUnusedSegment(t *testing.T) (r *harness, issued *history) {
	r, issued = newHarness(1, simdisk.PosixMin, smallOptions), new(history)
	r.mustOpen()
	r.step(func() { r.append(issued, 100) })
	r.advance(time.Second)
	unused := r.journal.files.segments[len(r.journal.files.segments)-1].number + 1
	r.crash(simdisk.PowerLoss)
	content, _ := r.machine.Bytes(segmentPath("data", 1))
	clear(content[:segmentHeaderBytes])
	if err := r.machine.Create(segmentPath("data", unused), content); err != nil {
		t.Fatal(err)
	}
	return r, issued
}

func TestStaleCommitsOfAnUnusedSegmentAreIgnored(t *testing.T) {
	r, issued := crashWithUnusedSegment(t)
	if err := r.open(); err != nil {
		t.Fatal(err)
	}
	if err := issued.compare(r.replayed, len(issued.items)); err != nil {
		t.Error(err)
	}
}

func TestUnusedSegmentsAreRemovedDurablyBeforeTheNextWrite(t *testing.T) {
	r, _ := crashWithUnusedSegment(t)
	r.injectFaults(func(operation, path string) error {
		for _, file := range r.machine.DurableFiles() {
			if strings.HasPrefix(operation, "write") && !slices.Contains(r.machine.Files(), file) {
				t.Errorf("%s is written while a power loss can restore %s", path, file)
			}
		}
		return nil
	})
	r.mustOpen()
}
