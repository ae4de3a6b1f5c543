package storage

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// Open files accept writes even after their directory is deleted. A broker that kept running would
// acknowledge records that can never be read again.
func TestADirectoryThatWasRemovedGoesOffline(t *testing.T) {
	r := newHarness(51, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	move := func(from, to string) {
		r.runTask(func(t *task.Task) { mustWait(t, d.env.Disk.Rename(from, to)) })
	}
	r.advance(time.Minute) // the journal has created its spare segment
	move("data", "away")
	r.advance(dirCheckInterval)
	move("away", "data")
	if r.advance(time.Minute); d.Failure() != nil {
		t.Fatalf("after a brief move: %v", d.Failure())
	}
	move("data", "away")
	if r.advance(2 * dirCheckInterval); d.Failure() == nil || !strings.Contains(d.Failure().Error(), "was removed") {
		t.Errorf("the directory still accepts records: %v", d.Failure())
	}
}
