package storage

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// A sequential reader gets large ranges, and no byte is read twice. The number of reads is about
// the file size divided by the range size, whatever the batch size.
func TestALogIsReadInLongRuns(t *testing.T) {
	for _, bytes := range []int{300, 9000, 30_000} {
		r := newHarness(41, simdisk.PosixMin)
		r.options.Journal.SegmentBytes, r.options.Journal.BytesMax, r.options.CheckpointBytes = 256<<10, 8<<20, 512<<10
		r.options.Journal.ArenaBytesMax = 4 << 20
		d := r.mustOpen()
		var l *Log
		r.step(func() { l = d.Create(topic, 0, "orders-0") })
		const total = 3 << 20
		for n := 0; n < total; n += bytes {
			r.step(func() { mustAppendAsLeader(l, newBatch(l.End(), 1, 1, strings.Repeat("x", bytes)), 1) })
			if n%(128<<10) < bytes {
				r.advance(100 * time.Millisecond)
			}
		}
		if err := r.stop(); err != nil {
			t.Fatal(err)
		}
		r.crash(simdisk.ProcessDeath)
		l = r.mustOpen().Find(topic, 0)
		reads := r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpReadAt), Files: "*.log", First: 1 << 60})
		var size int64
		r.runTask(func(tk *task.Task) { size = int64(len(readAllBatches(tk, l))) })
		// Ranges are 256 KiB, 512 KiB and then 1 MiB. A few are shorter, because of unwritten data
		// or a batch that does not fit.
		if limit := uint64(size>>20) + 8; reads.Met > limit || size != l.Bytes() {
			t.Errorf("batches of %d bytes: %d reads for %d bytes of %d, want at most %d", bytes, reads.Met, size, l.Bytes(), limit)
		}
	}
}

// A commit's checksum reuses the CRC of a large batch. The commit must still verify at recovery.
func TestALargeBatchIsRecovered(t *testing.T) {
	r := newHarness(45, simdisk.PosixMin)
	r.options.Journal.SegmentBytes, r.options.Journal.BytesMax, r.options.Journal.ArenaBytesMax = 256<<10, 8<<20, 4<<20
	r.options.CheckpointBytes = 2 << 20 // no checkpoint, so that replay must read the commits
	d := r.mustOpen()
	var l *Log
	r.step(func() { l = d.Create(topic, 0, "orders-0") })
	r.step(func() {
		for _, bytes := range []int{100, 50_000, 300, 20_000} {
			mustAppendAsLeader(l, newBatch(l.End(), 1, 1, strings.Repeat("y", bytes)), 1)
		}
	})
	r.advance(time.Second)
	r.crash(simdisk.PowerLoss)
	d = r.mustOpen()
	if l = d.Find(topic, 0); l.End() != 4 || len(d.Recovered.Damaged) > 0 || len(l.CorruptRanges()) > 0 {
		t.Errorf("the log ends at %d, want 4; damaged %v", l.End(), d.Recovered.Damaged)
	}
}
