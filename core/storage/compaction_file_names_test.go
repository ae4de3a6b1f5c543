package storage

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

const kafkaNamedSegment = "data/orders-0/00000000000000000000.log"

// beginShutdownOfCompactedLog compacts a log, and runs a clean shutdown until the first segment has
// Kafka's name.
func beginShutdownOfCompactedLog(t *testing.T, seed uint64, strictness simdisk.Strictness) *harness {
	r := newHarness(seed, strictness)
	enableFastCompaction(&r.options)
	var l *Log
	r.mustOpen()
	r.step(func() {
		l = r.directory.Create(topic, 0, "orders-0")
		l.Configure(compactedConfig())
		for i := range 40 {
			mustAppendAsLeader(l, keyedBatch(int64(i), keyValue{fmt.Sprint(i % 30), strings.Repeat("v", 100)}), 0)
		}
	})
	r.advance(time.Second)
	r.step(func() { l.AdvanceHighWatermark(l.End()) })
	r.advance(time.Second)
	r.checkpoint()
	if slices.Contains(r.machine.Files(), kafkaNamedSegment) {
		t.Fatal("the first segment was not compacted")
	}

	r.step(func() { r.loop.Go("close", func(t *task.Task) { _ = r.directory.Close(t) }) })
	for !slices.Contains(r.machine.Files(), kafkaNamedSegment) {
		if !r.kernel.Run(r.kernel.Now().Add(10 * time.Microsecond)) {
			t.Fatal("the shutdown did not rename the segment")
		}
	}
	r.options.Compaction.Enabled = false
	return r
}

// mustRecoverCompactedLog cuts the power, and reads the whole log after recovery.
func mustRecoverCompactedLog(t *testing.T, seed uint64, r *harness) {
	r.crash(simdisk.PowerLoss)
	l := r.mustOpen().Find(topic, 0)
	r.runTask(func(s *task.Task) {
		if _, err := readKeyed(s, l); err != nil || len(l.CorruptRanges()) > 0 {
			t.Errorf("seed %d: %v; corrupt ranges %v, files %v", seed, err, l.CorruptRanges(), r.machine.Files())
		}
	})
}

// A clean shutdown is killed after it has removed a compacted segment's old name, and before it
// syncs the directory. The next process adopts the new name, and then the machine loses power.
func TestRenameOfInterruptedShutdownSurvivesPowerLoss(t *testing.T) {
	isOldName := func(name string) bool { return strings.HasPrefix(name, kafkaNamedSegment+".") }
	for seed := range uint64(8) { // a power loss may also keep the rename
		r := beginShutdownOfCompactedLog(t, seed, simdisk.PosixMin)
		for slices.ContainsFunc(r.machine.Files(), isOldName) {
			if !r.kernel.Run(r.kernel.Now().Add(10 * time.Microsecond)) {
				t.Fatal("the shutdown did not remove the old name")
			}
		}
		r.crash(simdisk.ProcessDeath)
		r.mustOpen()
		r.checkpoint()
		mustRecoverCompactedLog(t, seed, r)
	}
}

// A power loss may keep the removal of a file's old name, and lose its new one.
func TestCompactedSegmentSurvivesHalfOfARename(t *testing.T) {
	for seed := range uint64(16) {
		mustRecoverCompactedLog(t, seed, beginShutdownOfCompactedLog(t, seed, simdisk.Adversarial))
	}
}
