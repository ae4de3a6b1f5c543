package storage

import (
	"slices"
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// BenchmarkScan reports what a scan of consecutive small batches costs, as a multiple of checking
// their CRCs. Both are the fastest of all iterations.
func BenchmarkScan(b *testing.B) {
	r, batches := newHarness(1, simdisk.PosixMin), numberedBatches(2000, 40, 0)
	defer r.kernel.End()
	r.mustOpen()
	r.addReplica(0, defaultConfig(), batches)
	l, content := r.replica(0), slices.Concat(batches...)
	l.tail = nil // as for all but the newest batches
	scan, crcs := time.Hour, time.Hour
	b.ReportAllocs()
	for b.Loop() {
		r.runTask(func(t *task.Task) {
			sc := &scanner{guard: l.guard(), segment: l.segments[0], readSize: len(content)}
			_ = sc.refill(t, len(content)) // a failure would leave the scan short
			began := time.Now()
			if err := sc.scan(t, func(*record.Header, []byte) bool { return true }, nil); err != nil || sc.nextOffset != l.End() {
				b.Errorf("the scan ended at offset %d: %v", sc.nextOffset, err)
			}
			scan = min(scan, time.Since(began))
		})
		began := time.Now()
		for p := content; len(p) > 0; {
			h, _ := record.Check(p)
			p = p[h.Length:]
		}
		crcs = min(crcs, time.Since(began))
	}
	b.ReportMetric(float64(scan)/float64(crcs), "x-CRCs")
}
