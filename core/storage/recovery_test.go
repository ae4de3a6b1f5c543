package storage

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

const firstSegment = "data/orders-0/00000000000000000000.log"

// appendUnsynced appends batches with values of these sizes under durability=replicated, and
// returns all batches of the log. All are acknowledged, and the segment file was never synced.
// Batches below 1000 bytes go to the journal, the others only to the file.
func (r *harness) appendUnsynced(t *testing.T, sizes ...int) (batches [][]byte) {
	t.Helper()
	r.options.CheckpointBytes = 64 << 20
	l := r.openPageCacheLog()
	batches = append(batches, newBatch(0, 1, 0, strings.Repeat("v", 2000)))
	for i, size := range sizes {
		p := newBatch(l.End(), 1, 0, strings.Repeat(string(rune('a'+i)), size))
		r.step(func() { mustAppendAsLeader(l, slices.Clone(p), 0) })
		r.advance(20 * time.Millisecond)
		batches = append(batches, p)
	}
	if l.DurableEnd() != l.End() || l.offsets.SyncedEnd() != 0 || l.large.lastUnsynced() == nil {
		t.Fatalf("durable end offset %d, synced up to %d, end %d", l.DurableEnd(), l.offsets.SyncedEnd(), l.End())
	}
	return batches
}

// crashDuringOpen starts recovery and crashes after the delay. It reports whether recovery had
// finished.
func (r *harness) crashDuringOpen(delay time.Duration, kind simdisk.Crash) (finished bool) {
	e := r.startProcess()
	r.loop.Go("open", func(t *task.Task) {
		_, _ = Open(t, e, r.options)
		finished = true
	})
	r.node.Poke()
	r.advance(delay)
	r.crash(kind)
	return finished
}

// checkLog fails unless the open log holds exactly these batches.
func (r *harness) checkLog(t *testing.T, batches [][]byte) {
	t.Helper()
	l := r.directory.Find(topic, 0)
	if len(l.CorruptRanges()) > 0 {
		t.Fatalf("corrupt ranges: %v", l.CorruptRanges())
	}
	if got, want := readLogBytes(r, l), slices.Concat(batches...); !bytes.Equal(got, want) {
		t.Fatalf("log contents differ: got %d bytes, want %d", len(got), len(want))
	}
}

func TestRecoveryKeepsLargeUnsyncedBatches(t *testing.T) {
	for name, sizes := range sample.EveryKey(t, 3, map[string][]int{
		"900 KB each":                   {900_000, 900_000, 900_000, 900_000, 400_000},
		"journaled batches in between":  {900_000, 10, 900_000, 10, 10, 900_000, 10},
		"several batches in last block": {1<<20 - 3500, 1000, 10, 1000, 1000, 900_000},
	}) {
		t.Run(name, func(t *testing.T) {
			r := newHarness(1, simdisk.Adversarial)
			defer r.kernel.End()
			r.useDefaultSizes()
			batches := r.appendUnsynced(t, sizes...)
			r.crash(simdisk.ProcessDeath)
			r.mustOpen()
			r.checkLog(t, batches)
			r.advance(3 * time.Second) // the file is synced
			r.crash(simdisk.PowerLoss)
			r.mustOpen()
			r.checkLog(t, batches)
		})
	}
}

// Recovery is killed later and later until it completes. No kill may change an acknowledged byte.
func TestKillsDuringRecoveryLoseNothing(t *testing.T) {
	for seed := range uint64(6) {
		r := newHarness(seed, simdisk.Strictness(seed%3))
		defer r.kernel.End()
		r.limits = make(simhook.Knobs, simhook.KnobWritebackBytes+1)
		r.limits[simhook.KnobWritebackBytes] = 1 << (9 + seed)
		batches := r.appendUnsynced(t, 5000, 10, 1200, 1200, 9000, 300, 300, 4096, 7000, 1500)
		want := slices.Concat(batches...)
		r.crash(simdisk.ProcessDeath)
		for delay, finished := time.Duration(0), false; !finished; delay += 20 * time.Microsecond {
			finished = r.crashDuringOpen(delay, simdisk.ProcessDeath)
			file, _ := r.machine.Bytes(firstSegment)
			at := 0
			for i, p := range batches {
				if len(p) >= 1000 && i > 0 && !bytes.HasPrefix(file[at:], want[at:at+len(p)]) {
					t.Fatalf("seed %d, killed after %v: batch %d was overwritten", seed, delay, i)
				}
				at += len(p)
			}
		}
		r.mustOpen()
		r.checkLog(t, batches)
	}
}

// Without a reboot, a flipped bit is corruption of one batch, and missing bytes are a lost page
// cache.
func TestRecoveryTellsCorruptionFromALostPageCache(t *testing.T) {
	for name, c := range map[string]struct {
		harm         func(batch []byte)
		end, corrupt int
	}{
		"flipped bit":     {func(batch []byte) { batch[6000] ^= 1 }, 4, 1},
		"unwritten block": {func(batch []byte) { clear(batch[2000:][:env.BlockBytes]) }, 2, 0},
	} {
		r := newHarness(1, simdisk.Adversarial)
		defer r.kernel.End()
		batches := r.appendUnsynced(t, 5000, 9000, 5000)
		r.crash(simdisk.ProcessDeath)
		file, _ := r.machine.Bytes(firstSegment)
		c.harm(file[len(batches[0])+len(batches[1]):])
		r.replaceFile(firstSegment, file)
		d := r.mustOpen()
		if l := d.Find(topic, 0); int(l.End()) != c.end || len(l.CorruptRanges()) != c.corrupt || d.NoLossDetected() != l.IsCorrupt() {
			t.Errorf("%s: got log end %d and corrupt ranges %v, want %d and %d; the loss is reported: %t",
				name, l.End(), l.CorruptRanges(), c.end, c.corrupt, !d.NoLossDetected())
		}
	}
}

// Without a reboot, an unreadable block is corruption, so its offsets are not reused.
func TestRecoveryKeepsTheOffsetsOfAnUnreadableBatch(t *testing.T) {
	r := newHarness(1, simdisk.Adversarial)
	defer r.kernel.End()
	r.appendUnsynced(t, 5000, 9000, 5000)
	r.crash(simdisk.ProcessDeath)
	file, _ := r.machine.Bytes(firstSegment)
	r.replaceFile(firstSegment, file) // only synced blocks can become unreadable
	if !r.machine.Unreadable(simdisk.Target{Path: firstSegment, Block: 2}) {
		t.Fatal("the block does not exist")
	}
	l := r.mustOpen().Find(topic, 0)
	if got := fmt.Sprint(l.CorruptRanges()); got != "[[2 3]]" || l.End() != 4 {
		t.Errorf("corrupt ranges %s, end %d; want [[2 3]], 4", got, l.End())
	}
}

// The journal's copy of a batch is corrupt, so the batch is marked lost. The copy in the segment
// file must not be destroyed, even if recovery is killed.
func TestRecoveryQuarantinesACorruptBatch(t *testing.T) {
	r := newHarness(1, simdisk.Adversarial)
	defer r.kernel.End()
	batches := r.appendUnsynced(t, 5000, 800, 5000)
	r.runTask(func(t *task.Task) { mustWait(t, r.directory.journal.AwaitDurable(r.directory.journal.LastSequence())) })
	r.advance(50 * time.Millisecond) // a later commit declares the batch durable
	r.crash(simdisk.ProcessDeath)
	path := "data/" + journal.SegmentName(1)
	file, _ := r.machine.Bytes(path)
	file[bytes.Index(file, bytes.Repeat([]byte("b"), 800))] ^= 1
	r.replaceFile(path, file)
	for delay := time.Duration(0); !r.crashDuringOpen(delay, simdisk.ProcessDeath); {
		delay += 20 * time.Microsecond
	}
	l := r.mustOpen().Find(topic, 0)
	if got := fmt.Sprint(l.CorruptRanges()); got != "[[2 3]]" || l.End() != 4 {
		t.Errorf("corrupt ranges %s, end %d; want [[2 3]], 4", got, l.End())
	}
	r.crash(simdisk.PowerLoss)
	isCopy := func(name string) bool {
		p, _ := r.machine.Bytes(name)
		return strings.HasPrefix(name, "data/"+QuarantinedBatchPrefix) && bytes.Equal(p, batches[2])
	}
	if !slices.ContainsFunc(r.machine.Files(), isCopy) {
		t.Errorf("no copy of the corrupt batch in %v", r.machine.Files())
	}
	if items := r.mustOpen().Quarantined(); len(items) == 0 || items[0].Kind != QuarantineBatch || items[0].Base != 2 {
		t.Errorf("set aside: got %+v, want the batch at offset 2", items)
	}
	r.step(func() { r.directory.DiscardQuarantined(topic) })
	if r.advance(time.Second); slices.ContainsFunc(r.machine.Files(), isCopy) {
		t.Error("the copy outlives its topic")
	}
}

// There is no disk space for the journaled batches at the end of the log. That must neither fail
// recovery (rule J15) nor truncate the intact batch before them.
func TestRecoveryOnAFullDiskKeepsIntactBatches(t *testing.T) {
	for _, kind := range []simdisk.Crash{simdisk.ProcessDeath, simdisk.PowerLoss} {
		r := newHarness(1, simdisk.Adversarial)
		defer r.kernel.End()
		batches := r.appendUnsynced(t, 5000, 800, 800, 800, 800, 800, 800)
		d := r.directory
		r.runTask(func(t *task.Task) {
			mustWait(t, d.journal.AwaitDurable(d.journal.LastSequence()))
			mustWait(t, mustWait(t, d.env.Disk.Open(firstSegment, env.OpenExisting)).Sync()) // as the kernel may
		})
		r.crash(kind)
		r.machine.Fill(r.kernel.Now().Add(time.Hour), 0)
		if err := r.open(); err != nil {
			t.Fatalf("%v: %v", kind, err)
		}
		r.checkLog(t, batches)
	}
}

// A power loss while the import truncates a crashed Kafka's log must not leave a hole in the log.
func TestPowerLossDuringImportLeavesNoHole(t *testing.T) {
	step := time.Duration(samplingInterval(3)) * 50 * time.Microsecond
	for delay, finished := time.Duration(0), false; !finished; delay += step {
		r := newHarness(uint64(delay), simdisk.Adversarial)
		defer r.kernel.End()
		populateKafkaDirectory(r, false)
		l := r.directory.Find(topic, 0)
		first := l.segments[0]
		r.replaceFile("data/"+segment.RecoveryPointFile, nil)
		r.replaceFile("data/"+segment.LogStartFile, nil)
		if len(l.segments) < 2 || !r.machine.Flip(l.dir.segmentPath(first), int64(first.size)-1) {
			t.Fatalf("the log has %d segments, or its first one is not synced", len(l.segments))
		}
		finished = r.crashDuringOpen(delay, simdisk.PowerLoss)
		if end := r.mustOpen().Find(topic, 0).End(); end >= first.end {
			t.Fatalf("power loss after %v: end %d, want below %d", delay, end, first.end)
		}
	}
}
