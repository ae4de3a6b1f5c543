package storage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

func TestReserveSize(t *testing.T) {
	for closed, want := range map[int64]int64{
		4*minReserveBytes - 1: 0, 7 * minReserveBytes: minReserveBytes, 100 * maxReserveBytes: maxReserveBytes,
	} {
		if got := reserveBytesFor(closed); got != want {
			t.Errorf("reserve for %d bytes: got %d, want %d", closed, got, want)
		}
	}
}

// More than the reserve remains of the first segment, so the later ones must free the space for it.
func TestCompactionFreesAFullDisk(t *testing.T) {
	t.Run("sealed segments", func(t *testing.T) { compactFullDisk(t, newHarness(1, simdisk.PosixMin), 0) })
	t.Run("the checkpoint must grow", func(t *testing.T) {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		r.options.Journal.SegmentBytes, r.options.Journal.BytesMax = 1<<20, 8<<20 // the batches fit into the spare
		compactFullDisk(t, r, 1500)
	})
	t.Run("before the first checkpoint", func(t *testing.T) {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		r.options.CheckpointBytes, r.options.Journal.BytesMax = 32<<20, 64<<20
		compactFullDisk(t, r, 0)
	})
}

// A full disk repeats no checkpoint with the same contents, unless it switches to a requested format.
func TestFormatsChangeOnAFullDisk(t *testing.T) {
	for name, enable := range map[string]func(*Directory, *task.Task) bool{
		"compaction":   (*Directory).enableCompactionFormat,
		"transactions": func(d *Directory, _ *task.Task) bool { return d.admitsTransactions(record.TransactionalBatch) },
	} {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		r.options.Compaction.Enabled = false
		d := r.mustOpen()
		d.large.formatRequested = true // the journal's format for large appends includes that for compaction
		r.addReplica(0, defaultConfig(), numberedBatches(1, 10, 0))
		r.checkpoint()
		r.machine.SetCapacity(r.machine.Used())
		for !d.IsFull() {
			r.step(func() { mustAppendAsLeader(r.replica(0), keyedBatch(1, keyValue{"k", strings.Repeat("v", 10000)}), 0) })
			r.advance(5 * time.Second)
		}
		r.advance(5 * time.Second)
		r.runTask(func(s *task.Task) {
			enable(d, s)
			s.Sleep(s.Loop().Now().Add(time.Second))
			if !enable(d, s) {
				t.Errorf("the format for %s is not enabled", name)
			}
		})
	}
}

// compactFullDisk leaves smallBatches in the journal, each of which takes space in a checkpoint.
func compactFullDisk(t *testing.T, r *harness, smallBatches int) {
	enableFastCompaction(&r.options)
	d, c := r.mustOpen(), compactedConfig()
	c.SegmentBytes, c.FileDeleteDelay = 6*minReserveBytes, time.Hour
	var l *Log
	var resume func()
	r.step(func() {
		l = d.Create(topic, 0, "orders-0")
		l.Configure(c)
		resume = l.PauseCompaction()
	})
	const uniqueKeys = 120
	for i := 0; !d.IsFull(); i++ {
		if i == 550 {
			r.machine.SetCapacity(r.machine.Used())
			r.step(func() {
				for range smallBatches {
					mustAppendAsLeader(l, keyedBatch(1, keyValue{"small", "v"}), 0)
				}
			})
		}
		r.step(func() {
			l.AdvanceHighWatermark(l.DurableEnd())
			mustAppendAsLeader(l, keyedBatch(1, keyValue{fmt.Sprint(min(i, uniqueKeys)), strings.Repeat("v", 10000)}), 0)
		})
		r.advance(20 * time.Millisecond)
	}
	r.step(resume)
	r.advance(5 * time.Second)
	if reserve, _ := r.machine.Bytes("data/" + reserveFile); d.IsFull() || len(reserve) != 4*minReserveBytes {
		t.Fatalf("got full %t and a reserve of %d bytes, want false and %d", d.IsFull(), len(reserve), 4*minReserveBytes)
	}
	r.reopen()
	r.runTask(func(s *task.Task) {
		all, err := readKeyed(s, r.replica(0))
		if err != nil || all[uniqueKeys-1].offset != uniqueKeys-1 || all[uniqueKeys].offset < 300 {
			t.Errorf("got %d records and %v, want the unique keys and no superseded record", len(all), err)
		}
	})
}
