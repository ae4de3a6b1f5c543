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

// A clean shutdown is killed after it has renamed a compacted segment, and before it syncs the
// directory. The next process adopts the new name, and then the machine loses power.
func TestRenameOfInterruptedShutdownSurvivesPowerLoss(t *testing.T) {
	const renamed = "data/orders-0/00000000000000000000.log"
	for seed := range uint64(8) { // a power loss may also keep the rename
		r := newHarness(seed, simdisk.PosixMin)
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
		if slices.Contains(r.machine.Files(), renamed) {
			t.Fatal("the first segment was not compacted")
		}

		r.step(func() { r.loop.Go("close", func(t *task.Task) { _ = r.directory.Close(t) }) })
		for !slices.Contains(r.machine.Files(), renamed) {
			if !r.kernel.Run(r.kernel.Now().Add(10 * time.Microsecond)) {
				t.Fatal("the shutdown did not rename the segment")
			}
		}
		r.crash(simdisk.ProcessDeath)
		r.options.Compaction.Enabled = false
		r.mustOpen()
		r.checkpoint()
		r.crash(simdisk.PowerLoss)
		l = r.mustOpen().Find(topic, 0)
		if corrupt := l.CorruptRanges(); len(corrupt) > 0 || !slices.Contains(r.machine.Files(), renamed) {
			t.Fatalf("seed %d: corrupt ranges %v, files %v", seed, corrupt, r.machine.Files())
		}
		r.runTask(func(s *task.Task) {
			if _, err := readKeyed(s, l); err != nil {
				t.Errorf("seed %d: %v", seed, err)
			}
		})
	}
}
