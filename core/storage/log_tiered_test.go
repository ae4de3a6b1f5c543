package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/event"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// tieredConfig puts each batch into a segment of its own, and keeps all segments.
func tieredConfig() LogConfig {
	c := defaultConfig()
	c.SegmentBytes, c.FileDeleteDelay, c.Delete = 1, time.Millisecond, true
	c.Tiered, c.LocalRetentionAge, c.LocalRetentionBytes = true, -1, -1
	return c
}

// newTieredLog returns a log with these batches, of which 0 and 1 have leader epoch 0:
//
//	0 producer 9, 1 and 3 an aborted transaction, 2 and 6 another, 4 and 5 a committed one, 7 plain
func newTieredLog(t *testing.T) (*harness, *Log) {
	r := newHarness(1, simdisk.PosixMin)
	d := r.mustOpen()
	var l *Log
	r.step(func() {
		l = d.Create(topic, 0, "orders-0")
		l.Configure(tieredConfig())
		mustAppendAsLeader(l, newIdempotentBatch(9, 0, 0, 1), 0)
		_ = l.CheckTransactionFormat()
	})
	r.advance(time.Second)
	r.step(func() { mustAppendAsLeader(l, newTransactionalBatch(1, 0), 0) })
	for _, p := range [][]byte{
		newTransactionalBatch(2, 0), newMarker(1, false), newTransactionalBatch(3, 0), newMarker(3, true),
		newMarker(2, false), newBatch(0, 1, 0, "v"),
	} {
		appendTransactional(t, r, l, p)
	}
	r.step(func() { l.AdvanceHighWatermark(l.End()) })
	return r, l
}

// evict evicts the segments below the offset, and waits until that is durable.
func (r *harness) evict(t *testing.T, l *Log, to record.Offset) {
	t.Helper()
	for done, tries := false, 0; !done; r.advance(time.Second) {
		if r.step(func() { done = l.Evict(to) }); !done && tries == 10 {
			t.Fatal("the directory does not allow eviction")
		}
		tries++
	}
}

// journalFormat returns the highest format that a checkpoint file records.
func (r *harness) journalFormat() (format uint16) {
	for which := range uint64(2) {
		p, _ := r.machine.Bytes("data/" + journal.CheckpointName(which))
		format = max(format, binary.BigEndian.Uint16(p[8:]))
	}
	return format
}

func describeTiered(l *Log) string {
	return fmt.Sprintf("start %d, local start %d, end %d, epochs %v, aborted %v, %d producers",
		l.Start(), l.LocalStart(), l.End(), l.Epochs().All(), l.producers.Txns.Aborted(), l.producers.Len())
}

// checkTiered compares the log with its description now, after a replay of the journal, and after
// a recovery from a checkpoint. It returns the recovered log.
func (r *harness) checkTiered(t *testing.T, want string) *Log {
	t.Helper()
	r.advance(time.Second)
	for _, when := range []string{"at first", "after a power loss", "after another"} {
		if when != "at first" {
			r.checkRecovers(t, nil)
		}
		if l := r.directory.Find(topic, 0); describeTiered(l) != want || l.DurableStart() != l.Start() {
			t.Errorf("%s: got %s and durable start %d, want %s", when, describeTiered(l), l.DurableStart(), want)
		}
	}
	l := r.directory.Find(topic, 0)
	r.step(func() { l.Configure(tieredConfig()) })
	return l
}

func TestEvictionMovesOnlyTheLocalStart(t *testing.T) {
	r, l := newTieredLog(t)
	if r.checkpoint(); r.journalFormat() != 1 {
		t.Errorf("journal format before any eviction: got %d, want 1", r.journalFormat())
	}
	r.step(func() {
		if l.Evict(4) || l.LocalStart() != 0 {
			t.Error("segments were evicted before a checkpoint had the format")
		}
	})
	if r.evict(t, l, 4); r.journalFormat() != 5 {
		t.Errorf("journal format: got %d, want 5", r.journalFormat())
	}
	if _, exists := r.readFile("orders-0/00000000000000000003.log"); exists {
		t.Error("an evicted segment is still on disk")
	}
	l = r.checkTiered(t, "start 0, local start 4, end 8, epochs [{0 0} {1 2}], aborted [{2 2 6 7}], 4 producers")
	r.step(func() {
		if err := l.Read(&Slice{}, 3, 8, 1<<20, true); !errors.Is(err, protocol.ErrOffsetOutOfRange) {
			t.Errorf("read below the local start offset: got %v, want OFFSET_OUT_OF_RANGE", err)
		}
		c := tieredConfig()
		c.RetentionBytes = 0
		if l.Configure(c); l.ApplyRetention(0, l.End()) != 0 {
			t.Error("local retention gave up remote records")
		}
		l.AdvanceStart(3)
	})
	l = r.checkTiered(t, "start 3, local start 4, end 8, epochs [{1 3}], aborted [{2 2 6 7}], 4 producers")
	r.evict(t, l, 8)
	l = r.checkTiered(t, "start 3, local start 8, end 8, epochs [{1 3}], aborted [], 4 producers")
	r.step(func() {
		if _, err := l.AppendAsFollower(newBatch(7, 2, 1, "v")); !errors.Is(err, ErrOffsetMismatch) {
			t.Errorf("a batch that overlaps the remote records: got %v, want ErrOffsetMismatch", err)
		}
		mustAppendAsFollower(l, newBatch(8, 2, 2, "v"))
	})
	r.advance(time.Second)
	r.step(func() { l.AdvanceStart(9) })
	r.checkTiered(t, "start 9, local start 9, end 10, epochs [{2 9}], aborted [], 4 producers")
}

func TestOpenTransactionInRemoteRecordsHoldsTheLastStableOffset(t *testing.T) {
	r, l := newTieredLog(t)
	appendTransactional(t, r, l, newTransactionalBatch(4, 0))
	if r.evict(t, l, 9); l.LocalStart() != 9 || l.LastStableOffset(9) != 8 {
		t.Errorf("local start and last stable offset: got %d and %d, want 9 and 8", l.LocalStart(), l.LastStableOffset(9))
	}
}

func TestTruncationKeepsRemoteRecords(t *testing.T) {
	const empty = "start 1, local start 1, end 1, epochs [], aborted [], 0 producers"
	for _, c := range []struct {
		name          string
		evictTo, keep record.Offset
		want          string
	}{
		{"into the remote records", 4, 3, empty},
		{"below a commit marker that the anchor has passed", 4, 5, empty},
		{"at the local start", 6, 6, "start 1, local start 6, end 6, epochs [{0 1} {1 2}], aborted [], 4 producers"},
		{"at the end of an evicted log", 8, 8, "start 1, local start 8, end 8, epochs [{0 1} {1 2}], aborted [], 4 producers"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, l := newTieredLog(t)
			r.step(func() { l.AdvanceStart(1) })
			r.checkpoint()
			r.evict(t, l, c.evictTo)
			r.step(func() { l.Truncate(c.keep) })
			if l = r.checkTiered(t, c.want); c.keep == 6 && l.TransactionStart(2) != 2 {
				t.Errorf("the reopened transaction starts at %d, want 2", l.TransactionStart(2))
			}
		})
	}
}

// Each log has four segments of equal size, written one second apart, and is examined 1.5 s after
// the last.
func TestEvictableEnd(t *testing.T) {
	const year = 365 * 24 * 3600 * 1000
	for _, c := range []struct {
		name       string
		age        time.Duration
		segments   int64 // local.retention.bytes, in segments
		skew       int64 // of the timestamps, in milliseconds
		limit      record.Offset
		want       record.Offset
		wantClosed record.Offset
	}{
		{"unlimited", -1, -1, 0, 4, 0, 3},
		{"by size", -1, 2, 0, 4, 2, 3},
		{"by size, but not the active segment", -1, 0, 0, 4, 3, 3},
		{"up to the limit", -1, 0, 0, 1, 1, 3},
		{"by time", 3 * time.Second, -1, 0, 4, 2, 3},
		{"an idle active segment", time.Second, -1, 0, 4, 4, 4},
		{"timestamps from the future", 3 * time.Second, -1, year, 4, 2, 3},
		{"an idle active segment from the future", time.Second, -1, year, 4, 4, 4},
	} {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		d, config := r.mustOpen(), tieredConfig()
		size := int64(len(keyedBatch(0, keyValue{"k", "v"})))
		config.LocalRetentionAge, config.LocalRetentionBytes = c.age, c.segments*size
		var l *Log
		r.step(func() { l = d.Create(topic, 0, "orders-0"); l.Configure(config) })
		for range 4 {
			r.step(func() { mustAppendAsLeader(l, keyedBatch(int64(r.clock.Wall())+c.skew, keyValue{"k", "v"}), 0) })
			r.advance(time.Second)
		}
		r.advance(500 * time.Millisecond)
		r.step(func() {
			got := l.EvictableEnd(r.clock.Wall(), c.limit)
			if l.RollIfDue(r.clock.Wall()); got != c.want || l.ClosedEnd() != c.wantClosed || l.BytesFrom(1) != 3*size {
				t.Errorf("%s: evictable end %d, closed end %d, %d bytes from offset 1; want %d, %d, %d",
					c.name, got, l.ClosedEnd(), l.BytesFrom(1), c.want, c.wantClosed, 3*size)
			}
		})
	}
}

// The write times of records with timestamps are lost at a restart, and then count from there.
func TestRecoveredSegmentFromTheFutureRollsAndExpires(t *testing.T) {
	r, config := newHarness(1, simdisk.PosixMin), tieredConfig()
	defer r.kernel.End()
	config.SegmentBytes, config.LocalRetentionAge = 1<<20, 10*time.Second
	d := r.mustOpen()
	r.step(func() { mustAppendAsLeader(d.Create(topic, 0, "orders-0"), keyedBatch(1<<50, keyValue{"k", "v"}), 0) })
	r.checkpoint()
	r.crash(simdisk.PowerLoss)
	l := r.mustOpen().Find(topic, 0)
	r.step(func() { l.Configure(config) })
	for want := range record.Offset(2) {
		r.advance(6 * time.Second)
		r.step(func() {
			if l.RollIfDue(r.clock.Wall()); l.EvictableEnd(r.clock.Wall(), 1) != want {
				t.Errorf("after %d s: the evictable end is not %d", 6*(want+1), want)
			}
		})
	}
	if r.step(func() { mustAppendAsLeader(l, keyedBatch(1<<50, keyValue{"k", "v"}), 0) }); l.Segments() != 2 {
		t.Errorf("segments after a roll and an append: got %d, want 2", l.Segments())
	}
}

func TestEvictionOfUnwrittenBatchesLeavesNoBacklog(t *testing.T) {
	r, l := newTieredLog(t)
	r.evict(t, l, 1)
	r.step(func() { _ = appendBytes(l, 1000) })
	r.advance(10 * time.Millisecond)
	if l.writeback.backlogBytes == 0 {
		t.Fatal("the batch was written back too early for this test")
	}
	if r.evict(t, l, l.End()); l.writeback.backlogBytes != 0 {
		t.Errorf("backlog of an empty log: got %d bytes", l.writeback.backlogBytes)
	}
}

func TestEvictionEndsCorruption(t *testing.T) {
	r, l := newTieredLog(t)
	r.step(func() { l.markCorrupt(2, 5, "test") })
	r.evict(t, l, 4)
	if r.checkRecovers(t, nil); fmt.Sprint(l.CorruptRanges(), r.directory.Find(topic, 0).CorruptRanges()) != "[[4 5]] [[4 5]]" {
		t.Errorf("corrupt ranges: got %v, want [[4 5]]", r.directory.Find(topic, 0).CorruptRanges())
	}
}

// Writeback fails, so checkpoints are skipped because they would not change. The one that allows
// eviction must be written all the same.
func TestFirstEvictionOnAFullDisk(t *testing.T) {
	r, l := newTieredLog(t)
	r.machine.Fill(task.Never, 0)
	if r.checkpoint(); r.directory.backpressure.shortage == nil {
		t.Fatal("the disk is not full")
	}
	r.evict(t, l, 4)
}

func TestRemoteRecordsPreventTheExport(t *testing.T) {
	r, l := newTieredLog(t)
	r.evict(t, l, 4)
	for _, c := range []struct{ version, line string }{
		{"version=2", "offsets 0 to 3 of orders-0 are only in the object store"}, {"version=1", ""},
	} {
		var lines []string
		r.directory.env.Log, r.directory.env.Fail = event.Func(sliceLogger{&lines}.logLine), sliceLogger{&lines}.Fail
		if err := r.stop(); err != nil {
			t.Fatal(err)
		}
		identity, _ := r.readFile(identityFile)
		if !strings.Contains(identity, c.version) || len(lines) != min(len(c.line), 1) || !strings.Contains(fmt.Sprint(lines), c.line) {
			t.Errorf("got %q and log %q, want %s and %q", identity, lines, c.version, c.line)
		}
		r.crash(simdisk.PowerLoss)
		if l = r.mustOpen().Find(topic, 0); !r.directory.ClosedCleanly() || l.LocalStart() != 4 {
			t.Errorf("after a stop: %s, clean: %t", describeTiered(l), r.directory.ClosedCleanly())
		}
		r.step(func() { l.AdvanceStart(4) })
	}
}

// After tiering was disabled, a follower may keep remote records for a while. A tombstone must
// outlive the values there.
func TestCompactionKeepsTombstonesWhileRecordsAreRemote(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	enableFastCompaction(&r.options)
	d, config := r.mustOpen(), compactedConfig()
	config.SegmentBytes = 1
	var l *Log
	r.step(func() { l = d.Create(topic, 0, "orders-0"); l.Configure(tieredConfig()) })
	appendAll := func(all ...keyValue) string {
		for _, x := range all {
			r.step(func() { mustAppendAsLeader(l, keyedBatch(1, x), 0) })
			r.advance(200 * time.Millisecond)
			r.step(func() { l.AdvanceHighWatermark(l.End()) })
		}
		r.advance(200 * time.Millisecond)
		var left []keyedRecord
		r.runTask(func(s *task.Task) { left, _ = readKeyed(s, l) })
		return left[0].key
	}
	appendAll(keyValue{"deleted", "v"}, keyValue{"deleted", ""})
	r.evict(t, l, 1)
	r.step(func() { l.Configure(config) })
	other := keyValue{"other", "v"}
	if first := appendAll(other, other, other, other); first != "deleted" || l.compaction.swaps == 0 {
		t.Errorf("first key after %d compactions: got %q, want the tombstone", l.compaction.swaps, first)
	}
	r.step(func() { l.AdvanceStart(1) })
	if first := appendAll(other, other, other); first != "other" {
		t.Errorf("the tombstone outlives the remote records")
	}
}

// Either file is enough after the starts have moved within increments.
func TestIncrementalCheckpointsHaveBothStarts(t *testing.T) {
	for which := range uint64(2) {
		r, busy := newHarnessWithIdleState(100, 100)
		defer r.kernel.End()
		d := r.directory
		r.bootstrap(t, d.Find(topic, 1), 0, snapshotOfProducers(3))
		for i := range int64(3) { // the new state version rewrites both files
			r.appendAndCheckpoint(busy, 0, 1000+i)
		}
		r.evict(t, d.Find(topic, 2), 1)
		r.bootstrap(t, d.Find(topic, 3), 1, snapshotOfProducers(5))
		r.step(func() { d.Find(topic, 1).AdvanceStart(2) })
		for i := range int64(2) {
			r.appendAndCheckpoint(busy, 0, 2000+i)
		}
		r.checkRecovers(t, func() { r.replaceFile("data/"+journal.CheckpointName(which), nil) })
		if d = r.directory; !d.recovery.appliedIncrement || !d.Find(topic, 2).HasRemote() || d.Find(topic, 3).producers.Len() != 5 {
			t.Errorf("increment applied: %t; %s", d.recovery.appliedIncrement, describeTiered(d.Find(topic, 3)))
		}
	}
}

var tieredCrashScenarios = []crashScenario{
	{"evict", Fsync, setUpSegments, evictAndAppend},
	{"replicated, evict", Replicated, setUpSegments, evictAndAppend},
	{"bootstrap", Fsync, setUpSegments, func(p *modelHarness, t *task.Task) error {
		l := p.log(1)
		if err := p.bootstrap(t, l, l.End()+10); err != nil {
			return err
		}
		if err := p.sleep(t, time.Millisecond); err != nil {
			return err
		}
		if err := p.append(t, l, 2, 1500, 7); err != nil {
			return err
		}
		if err := p.checkpoint(t); err != nil {
			return err
		}
		p.truncate(l, l.LocalStart()-1)
		return p.sleep(t, time.Millisecond)
	}},
}

func evictAndAppend(p *modelHarness, t *task.Task) error {
	l := p.log(1)
	if err := p.evict(t, l, l.End()-1); err != nil {
		return err
	}
	p.moveStart(l, 1)
	if err := p.checkpoint(t); err != nil {
		return err
	}
	if err := p.evict(t, l, l.End()); err != nil {
		return err
	}
	if err := p.append(t, l, 1, 2000, 7); err != nil {
		return err
	}
	return p.checkpoint(t)
}

func TestEveryCrashOfATieredLogRecovers(t *testing.T) {
	if testing.Short() {
		t.Skip("-short: every crash of the tiered scenarios")
	}
	for seed := range uint64(*exploreSeeds) {
		for _, w := range sample.Every(t, 3, tieredCrashScenarios) {
			strictness := []simdisk.Strictness{simdisk.Adversarial, simdisk.PosixMin, simdisk.Ordered}[seed%3]
			x := exploreSample(w, strictness, seed, maxCombinations(), nil)
			if len(x.violations) > 0 || x.states < 100/x.interval {
				t.Errorf("%s, seed %d, %d states: %v", w.name, seed, x.states, errors.Join(x.violations...))
			}
		}
	}
}
