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

// compactedConfig has small segments and compacts as eagerly as possible.
func compactedConfig() LogConfig {
	c := defaultConfig()
	c.SegmentBytes, c.IndexIntervalBytes, c.FileDeleteDelay, c.Compact = 2000, 500, time.Millisecond, true
	return c
}

// enableFastCompaction makes the cleaner check for work every few milliseconds.
func enableFastCompaction(o *Options) {
	o.Compaction = CompactionOptions{Enabled: true, Backoff: 5 * time.Millisecond, KeyBytes: 1 << 20}
}

// keyValue is one record of a batch. An empty value is a tombstone.
type keyValue struct{ key, value string }

func keyedBatch(time int64, records ...keyValue) []byte {
	b := record.NewBuilder(nil, 0, 0)
	for _, r := range records {
		value := []byte(r.value)
		if r.value == "" {
			value = nil
		}
		b.Append(time, []byte(r.key), value)
	}
	return b.Finish(0)
}

// keyedRecord is a record as it was read.
type keyedRecord struct {
	keyValue
	offset record.Offset
	time   int64
}

// readKeyed reads a log batch by batch and checks that the offsets are contiguous.
func readKeyed(t *task.Task, l *Log) (all []keyedRecord, err error) {
	next := l.LocalStart()
	for p := readAllBatches(t, l); len(p) > 0; {
		h, err := record.Check(p)
		if err != nil {
			return all, err
		}
		if h.BaseOffset > next || h.EndOffset() <= next {
			return all, fmt.Errorf("batch [%d, %d), want base offset %d", h.BaseOffset, h.EndOffset(), next)
		}
		next = h.EndOffset()
		if err := record.Walk(p[record.HeaderBytes:h.Length], h.Count, func(r *record.Record) error {
			all = append(all, keyedRecord{keyValue{string(r.Key), string(r.Value)}, h.BaseOffset + record.Offset(r.OffsetDelta), h.BaseTimestamp + r.TimestampDelta})
			return nil
		}); err != nil {
			return all, err
		}
		p = p[h.Length:]
	}
	if next != l.End() {
		return all, fmt.Errorf("batches end at %d, and the log at %d", next, l.End())
	}
	return all, nil
}

// Compaction of many records with few keys leaves little more than each key's latest record, at its
// offset, before and after a crash and a clean shutdown.
func TestALogIsCompacted(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	enableFastCompaction(&r.options)
	d := r.mustOpen()
	want := map[string]keyedRecord{}
	r.step(func() { d.Create(topic, 0, "orders-0").Configure(compactedConfig()) })
	for i := range 100 {
		r.step(func() {
			l := r.directory.Find(topic, 0)
			x := keyValue{fmt.Sprint("k", i%7), fmt.Sprint(i, strings.Repeat("v", 100))}
			at := mustAppendAsLeader(l, keyedBatch(int64(i), x), 0)
			want[x.key] = keyedRecord{x, at, int64(i)}
			l.AdvanceHighWatermark(l.DurableEnd())
		})
		r.advance(time.Millisecond)
	}
	check := func(when string) {
		t.Helper()
		l := r.directory.Find(topic, 0)
		r.runTask(func(s *task.Task) {
			all, err := readKeyed(s, l)
			if err != nil || l.End() != 100 {
				t.Fatalf("%s: %v, the end is %d", when, err, l.End())
			}
			last := map[string]keyedRecord{}
			for _, x := range all {
				last[x.key] = x
			}
			for key, x := range want {
				if last[key] != x {
					t.Errorf("%s: %s is %+v, want %+v", when, key, last[key], x)
				}
			}
			if len(all) > 40 {
				t.Errorf("%s: %d records are left", when, len(all))
			}
		})
		if len(l.CorruptRanges()) > 0 {
			t.Errorf("%s: corrupt ranges %v", when, l.CorruptRanges())
		}
	}
	r.step(func() { r.directory.checkpointer.forced = true; r.directory.checkpointer.wake.Raise() })
	r.advance(100 * time.Millisecond)
	check("at first")
	r.crash(simdisk.PowerLoss)
	r.mustOpen()
	check("after a power loss")
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.crash(simdisk.PowerLoss)
	r.mustOpen()
	check("after a stop")
	if r.directory.Find(topic, 0).segments[0].hasGenerationName {
		t.Error("a clean shutdown left a file name that Kafka does not recognize")
	}
}

// A crash can undo the sealing of a segment, whose data is all synced. No append follows.
func TestAnUnsealedSegmentOfAnIdleLogIsCompacted(t *testing.T) {
	r := newHarness(2, simdisk.PosixMin)
	defer r.kernel.End()
	enableFastCompaction(&r.options)
	d := r.mustOpen()
	var l *Log
	r.step(func() {
		l = d.Create(topic, 0, "orders-0")
		l.Configure(compactedConfig())
		for i := range 30 {
			mustAppendAsLeader(l, keyedBatch(int64(i), keyValue{"k", strings.Repeat("v", 100)}), 0)
		}
	})
	r.advance(time.Second)
	r.step(func() { d.checkpointer.forced = true; d.checkpointer.wake.Raise() })
	r.advance(time.Second)
	r.step(func() {
		l.segments[0].sealed, l.segments[0].indexSums = false, indexSums{}
		l.AdvanceHighWatermark(l.End())
	})
	r.advance(time.Second)
	if l.CleanEnd() != l.ClosedEnd() {
		t.Errorf("compacted up to offset %d, want %d", l.CleanEnd(), l.ClosedEnd())
	}
	before := d.checkpointer.begun
	r.advance(time.Second)
	if d.checkpointer.begun != before {
		t.Errorf("checkpoints of the idle directory: got %d, want 0", d.checkpointer.begun-before)
	}
}

// An idle log is compacted too, although the journal would not need a checkpoint for a long time.
func TestAQuietLogIsCompacted(t *testing.T) {
	r := newHarness(2, simdisk.PosixMin)
	defer r.kernel.End()
	enableFastCompaction(&r.options)
	r.options.CheckpointBytes = 1 << 30
	d := r.mustOpen()
	r.step(func() {
		l := d.Create(topic, 0, "orders-0")
		l.Configure(compactedConfig())
		for i := range 100 {
			mustAppendAsLeader(l, keyedBatch(int64(i), keyValue{"k", fmt.Sprint(i, strings.Repeat("v", 100))}), 0)
		}
	})
	r.advance(time.Second)
	r.step(func() { d.Find(topic, 0).AdvanceHighWatermark(100) })
	r.advance(2 * time.Second)
	r.runTask(func(story *task.Task) {
		left, err := readKeyed(story, d.Find(topic, 0))
		if err != nil || len(left) > 20 {
			t.Errorf("%d of 100 records of one key are left: %v", len(left), err)
		}
	})
}

// The checkpoints that a first pass needs do not cause further backoffs.
func TestCompactionStartsWithinOneBackoff(t *testing.T) {
	r := newHarness(2, simdisk.PosixMin)
	defer r.kernel.End()
	enableFastCompaction(&r.options)
	r.options.Compaction.Backoff, r.options.CheckpointBytes = 15*time.Second, 1<<30
	d := r.mustOpen()
	r.step(func() {
		l := d.Create(topic, 0, "orders-0")
		l.Configure(compactedConfig())
		for i := range 100 {
			mustAppendAsLeader(l, keyedBatch(int64(i), keyValue{"k", fmt.Sprint(i, strings.Repeat("v", 100))}), 0)
		}
	})
	r.advance(time.Second)
	r.step(func() { d.Find(topic, 0).AdvanceHighWatermark(100) })
	r.advance(15 * time.Second)
	r.runTask(func(story *task.Task) {
		if left, err := readKeyed(story, d.Find(topic, 0)); err != nil || len(left) > 20 {
			t.Errorf("records of one key: got %d of 100, want at most 20: %v", len(left), err)
		}
	})
}

// A change of the cleaner's configs takes effect during its backoff, however long that is.
func TestCompactionIsConfiguredWhileItWaits(t *testing.T) {
	r := newHarness(2, simdisk.PosixMin)
	defer r.kernel.End()
	enableFastCompaction(&r.options)
	often := r.options.Compaction
	r.options.Compaction.Backoff = time.Hour
	d := r.mustOpen()
	r.step(func() {
		l := d.Create(topic, 0, "orders-0")
		l.Configure(compactedConfig())
		for i := range 100 {
			mustAppendAsLeader(l, keyedBatch(int64(i), keyValue{"k", fmt.Sprint(i, strings.Repeat("v", 100))}), 0)
		}
	})
	r.advance(time.Second)
	left := func() (count int) {
		r.runTask(func(story *task.Task) {
			all, err := readKeyed(story, d.Find(topic, 0))
			if count = len(all); err != nil {
				t.Error(err)
			}
		})
		return count
	}
	r.step(func() {
		d.Find(topic, 0).AdvanceHighWatermark(100)
		d.checkpointer.forced = true
		d.checkpointer.wake.Raise()
	})
	r.advance(10 * time.Second)
	if n := left(); n != 100 {
		t.Fatalf("%d records are left before the first cleaner run", n)
	}
	r.step(func() { d.ConfigureCompaction(often) })
	r.advance(2 * time.Second)
	if n := left(); n > 20 {
		t.Errorf("%d of 100 records of one key are left", n)
	}
}

// If the process dies after a swap, no checkpoint may record that the partition directory exists.
// The next writeback must not take the directory for a leftover and recreate it.
func TestCompactedSegmentSurvivesCrashBeforeFirstCheckpoint(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	enableFastCompaction(&r.options)
	r.options.CheckpointBytes = 512 << 10
	d := r.mustOpen()
	var l *Log
	r.step(func() {
		l = d.Create(topic, 0, "orders-0")
		l.Configure(compactedConfig())
		for i := range 20 {
			mustAppendAsLeader(l, keyedBatch(0, keyValue{fmt.Sprint("k", i%7), strings.Repeat("v", 100)}), 0)
		}
	})
	for deadline := r.kernel.Now().Add(time.Second); l.compaction.swaps == 0; r.advance(50 * time.Microsecond) {
		if r.kernel.Now() > deadline {
			t.Fatal("no segment was compacted")
		}
		r.step(func() { l.AdvanceHighWatermark(l.DurableEnd()) })
	}
	for last := d.journal.LastSequence(); d.journal.Marks().Durable < last; {
		r.advance(10 * time.Microsecond)
	}
	r.crash(simdisk.ProcessDeath)
	r.options.Compaction.Enabled = false
	l = r.mustOpen().Find(topic, 0)
	compacted := l.dir.segmentPath(l.segments[0])
	if l.segments[0].generation == 0 {
		t.Fatal("the swap was not recovered")
	}
	l.dir.durable = false // as after a recovery from a checkpoint that precedes the directory
	r.runTask(func(s *task.Task) {
		if err := l.dir.create(s); err != nil { // as the next writeback does
			t.Error(err)
		}
	})
	if _, ok := r.machine.Bytes(compacted); !ok {
		t.Errorf("%s is gone: %q", compacted, r.machine.Files())
	}
}

func TestOutputOfAnAbandonedPassIsRemovedIfNoPassIsDue(t *testing.T) {
	t.Run("too little is dirty", func(t *testing.T) { testOrphanRemoval(t, false) })
	t.Run("all records are deleted", func(t *testing.T) { testOrphanRemoval(t, true) })
}

func testOrphanRemoval(t *testing.T, deletesRecords bool) {
	const orphan = "data/orders-0/00000000000000000000.log.9"
	r, c := newHarness(2, simdisk.PosixMin), compactedConfig()
	defer r.kernel.End()
	enableFastCompaction(&r.options)
	r.options.Compaction.Backoff, c.DirtyMillionths = time.Second, 1_000_000
	r.mustOpen()
	r.step(func() { r.directory.compactor.formatRequested = true })
	r.addReplica(0, c, numberedBatches(3, 1500, 0))
	r.crash(simdisk.PowerLoss)
	_ = r.machine.Create(orphan, nil) // the name is free
	l := r.mustOpen().Find(topic, 0)
	r.step(func() {
		l.Configure(c)
		l.AdvanceHighWatermark(l.End())
		if deletesRecords {
			l.AdvanceStart(l.End())
		}
	})
	r.advance(5 * time.Second)
	if _, exists := r.machine.Bytes(orphan); exists || l.compaction.lastPassEnd > 0 {
		t.Errorf("the file exists: %t; end of the last pass: %d; want false and 0", exists, l.compaction.lastPassEnd)
	}
}
