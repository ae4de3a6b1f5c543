package storage

import (
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/sim/simdisk"
)

// openWithSegments opens a directory with one log of several checkpointed segments.
func openWithSegments(r *harness) (l *Log) {
	d := r.mustOpen()
	r.step(func() {
		l = d.Create(topic, 0, "t-0")
		l.config.SegmentBytes, l.config.FileDeleteDelay = 14_000, time.Second
		for range 3 {
			mustAppendAsLeader(l, newBatch(0, 1, 0, strings.Repeat("v", 13_000)), 0)
		}
	})
	r.advance(time.Second)
	r.checkpoint()
	return l
}

func trashFiles(r *harness) []string {
	return slices.DeleteFunc(r.machine.Files(), func(name string) bool { return !strings.Contains(name, "delete") })
}

// The checkpoint after a deletion no longer lists the item, so a power loss must not restore it.
func TestDeletedFilesStayDeletedAfterPowerLoss(t *testing.T) {
	for _, dropsLog := range []bool{false, true} {
		for seed := range uint64(8) {
			r := newHarness(seed, simdisk.PosixMin)
			l := openWithSegments(r)
			r.step(func() {
				if dropsLog {
					r.directory.Drop(l)
				} else {
					l.AdvanceStart(2)
				}
			})
			r.advance(500 * time.Millisecond)
			if len(trashFiles(r)) == 0 {
				t.Fatalf("no file awaits deletion: %q", r.machine.Files())
			}
			r.advance(time.Second)
			r.checkpoint()
			r.crash(simdisk.PowerLoss)
			r.mustOpen()
			r.advance(2 * time.Minute)
			if left := trashFiles(r); len(left) > 0 {
				t.Errorf("log dropped %t, seed %d: deleted files remain: %q", dropsLog, seed, left)
			}
		}
	}
}

// Close interrupts the stepwise truncation of a large file, and must then finish the deletion.
func TestCloseFinishesInterruptedDeletion(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	r.limits = make(env.Limits, env.LimitRemoveStep+1)
	r.limits[env.LimitRemoveStep] = env.BlockBytes
	l := openWithSegments(r)
	r.step(func() { r.directory.Drop(l) })
	isTruncated := func(name string) bool {
		content, _ := r.machine.Bytes(name)
		return strings.HasSuffix(name, ".log") && len(content) < 13_000
	}
	for deadline := r.kernel.Now().Add(time.Minute); !slices.ContainsFunc(trashFiles(r), isTruncated); r.advance(removePause / 2) {
		if r.kernel.Now() > deadline {
			t.Fatal("the deletion did not begin")
		}
	}
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	if left := trashFiles(r); len(left) > 0 {
		t.Errorf("deleted files remain: %q", left)
	}
}
