package storage

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// A sequential reader gets large ranges, and no byte is read twice. The number of reads is about
// the file size divided by the range size, whatever the batch size.
func TestALogIsReadInLongRuns(t *testing.T) {
	for _, bytes := range []int{300, 9000, 30_000} {
		r := newHarness(41, simdisk.PosixMin)
		defer r.kernel.End()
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
	defer r.kernel.End()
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

// countingWorkers counts the jobs that run off the event loop.
type countingWorkers struct {
	env.Workers
	jobs int
}

func (w *countingWorkers) Do(f func(place int)) *task.Pending[task.Done] {
	w.jobs++
	return w.Workers.Do(f)
}

// The active segment is verified off the event loop. Only its corrupt batch is withheld, although
// it is in the middle of a read.
func TestTheActiveSegmentIsVerifiedBeforeItIsSent(t *testing.T) {
	r, _, _ := crashedWithLargeSegment(t)
	checkActiveSegmentIsVerified(t, r)
}

// checkActiveSegmentIsVerified corrupts a batch of crashedWithLargeSegment, and fetches the log.
func checkActiveSegmentIsVerified(t testing.TB, r *harness) {
	r.crash(simdisk.ProcessDeath)
	p, _ := r.machine.Bytes(firstSegment)
	p = slices.Clone(p)
	p[2_050_000] ^= 1
	r.replaceFile(firstSegment, p)
	l := r.mustOpen().Find(topic, 0)
	workers := &countingWorkers{Workers: r.directory.env.Work}
	r.directory.env.Work = workers
	all, _, refused := r.fetchAll(l, 0)
	if !slices.Equal(refused, []record.Offset{21}) || (l.Bytes()-int64(len(all)))/1000 != 100 {
		t.Errorf("failed offsets: got %v, want [21]; %d of %d bytes were sent", refused, len(all), l.Bytes())
	}
	if workers.jobs < 8 {
		t.Errorf("reads verified off the loop: got %d, want at least 8", workers.jobs)
	}
}

// Small partitions take little room in the cache, but each load holds a file open.
func TestSmallLoadsAreLimitedInNumber(t *testing.T) {
	r := newHarness(1, simdisk.Ordered)
	defer r.kernel.End()
	r.useDefaultSizes()
	d := r.mustOpen()
	r.step(func() {
		for i := range int32(d.readCache.slots) {
			mustAppendAsLeader(d.Create(topic, i, fmt.Sprint("orders-", i)), newBatch(0, 1, 0, "v"), 0)
		}
	})
	r.checkpoint()
	r.step(func() {
		started := 0
		for _, l := range d.logs.All {
			if l.LoadToSend(0, 1<<20, LoadAwaited) != nil {
				started++
			}
		}
		if want := d.readCache.slots * int(LoadAwaited) / int(LoadRequired); started != want {
			t.Errorf("loads started: got %d, want %d", started, want)
		}
	})
}
