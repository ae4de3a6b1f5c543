package storage

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/removal"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// An unreadable block makes partial writes to it and truncations within it fail. That must not stop
// the directory from running or starting, and only the block's own data may be lost.

// The last block of a segment that is then closed.
func TestASegmentWhoseEndCannotBeReadIsClosed(t *testing.T) {
	r := newHarness(46, simdisk.PosixMin)
	defer r.kernel.End()
	r.makeLastBlockUnreadable(t)
	r.step(func() {
		mustAppendAsLeader(r.directory.Find(topic, 0), newBatch(0, 1, 0, strings.Repeat("v", 1500)), 0)
	})
	r.checkpoint()
	for range 2 {
		if err := r.directory.Failure(); err != nil {
			t.Fatalf("the directory failed: %v", err)
		}
		if l := r.directory.Find(topic, 0); l.End() != 4 || !l.segments[0].sealed {
			t.Fatalf("the log ends at %d, its first segment is %+v", l.End(), l.segments[0])
		}
		r.crash(simdisk.PowerLoss)
		r.mustOpen()
	}
}

// The last block of a log at shutdown, which also trims the file.
func TestALogWhoseEndCannotBeReadIsHandedOver(t *testing.T) {
	r := newHarness(46, simdisk.PosixMin)
	defer r.kernel.End()
	r.makeLastBlockUnreadable(t)
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	r.crash(simdisk.PowerLoss)
	p, _ := r.readFile("orders-0/00000000000000000000.log")
	if _, handed := r.readFile(".kafka_cleanshutdown"); !handed || len(p) != 3*(61+7+1502) {
		t.Errorf("exported: %v; the file has %d bytes", handed, len(p))
	}
}

// makeLastBlockUnreadable creates a log whose last block is unreadable and whose next batch starts
// a new segment.
func (r *harness) makeLastBlockUnreadable(t *testing.T) {
	t.Helper()
	d := r.mustOpen()
	r.step(func() {
		l := d.Create(topic, 0, "orders-0")
		c := defaultConfig()
		c.SegmentBytes = 6000
		l.Configure(c)
		for range 3 {
			mustAppendAsLeader(l, newBatch(0, 1, 0, strings.Repeat("v", 1500)), 0)
		}
	})
	r.checkpoint()
	if !r.machine.Unreadable(simdisk.Target{Path: "data/orders-0/00000000000000000000.log", Block: 1}) {
		t.Fatal("the file has no second block")
	}
}

// Batches that are only in the journal are read with their neighbors. A reader must get the intact
// ones, and the others must go offline although nothing writes the log back.
func TestUnreadableJournalBlockLosesOnlyItsBatch(t *testing.T) {
	r, l := recoverThreeJournaledBatches()
	defer r.kernel.End()
	at := l.tail[1].location
	if !r.machine.Unreadable(simdisk.Target{Path: fmt.Sprintf("data/journal-%010d.segment", at.Segment), Block: int(at.Position / env.BlockBytes)}) {
		t.Fatalf("the journal has no block at %v", at)
	}
	if got := r.readableOffsets(l); got != "02" {
		t.Errorf("readable offsets: got %q, want %q", got, "02")
	}
	if got := fmt.Sprint(l.CorruptRanges()); got != "[[1 2]]" {
		t.Errorf("offline ranges when the read has failed: got %s, want [[1 2]]", got)
	}
}

func TestTransientJournalErrorFailsNoLoad(t *testing.T) {
	r, l := recoverThreeJournaledBatches()
	defer r.kernel.End()
	fault := r.machine.Fail(simdisk.Of(simdisk.OpReadAt), "journal-*.segment", r.kernel.Now().Add(time.Second), 1)
	var results []error
	r.step(func() {
		for offset := range l.End() {
			l.Load(offset).Then(func(_ task.Done, err error) { results = append(results, err) })
		}
	})
	r.advance(5 * time.Second)
	if len(results) != 3 || errors.Join(results...) != nil || l.IsCorrupt() || fault.Fired == 0 {
		t.Errorf("after %d failed reads: got results %v and offline ranges %v, want three successes",
			fault.Fired, results, l.CorruptRanges())
	}
}

// The same holds for batches beyond the end of a journal segment that was truncated since the start.
func TestTruncatedJournalLosesOnlyItsBatches(t *testing.T) {
	r, l := recoverThreeJournaledBatches()
	defer r.kernel.End()
	r.advance(time.Second) // a pending commit would extend the file again
	at := l.tail[1].location
	r.runTask(func(s *task.Task) {
		path := fmt.Sprintf("data/journal-%010d.segment", at.Segment)
		file := mustWait(s, r.directory.env.Disk.Open(path, env.OpenExisting))
		defer file.Close()
		mustWait(s, file.Truncate(int64(at.Position)))
	})
	r.checkpoint()
	if err := r.directory.Failure(); err != nil {
		t.Fatalf("the directory failed: %v", err)
	}
	if got := r.readableOffsets(l); got != "0" {
		t.Errorf("readable offsets: got %q, want %q", got, "0")
	}
	if got := fmt.Sprint(l.CorruptRanges()); got != "[[1 3]]" {
		t.Errorf("offline ranges: got %s, want [[1 3]]", got)
	}
}

// recoverThreeJournaledBatches returns a log whose batches are only in the journal file, each in a
// commit of its own.
func recoverThreeJournaledBatches() (*harness, *Log) {
	r := newHarness(48, simdisk.PosixMin)
	r.options.CheckpointBytes = 64 << 20
	d := r.mustOpen()
	r.step(func() { d.Create(topic, 0, "orders-0").Configure(defaultConfig()) })
	for i := range record.Offset(3) {
		r.step(func() { mustAppendAsLeader(d.Find(topic, 0), newBatch(i, 1, 0, "v"), 0) })
		r.advance(50 * time.Millisecond)
	}
	r.crash(simdisk.PowerLoss)
	return r, r.mustOpen().Find(topic, 0)
}

// A file that is rewritten, and one that is deleted incrementally.
func TestAFileWhoseEndCannotBeReadIsReplacedAndRemoved(t *testing.T) {
	r := newHarness(47, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	spoil := func(path string, block int) {
		t.Helper()
		if !r.machine.Unreadable(simdisk.Target{Path: path, Block: block}) {
			t.Fatalf("%s has no block %d", path, block)
		}
	}
	r.runTask(func(s *task.Task) {
		for _, bytes := range []int{5000, 4500, 4500, 4900} {
			if err := d.writeWholeFile(s, "data/small", make([]byte, bytes)); err != nil {
				t.Fatalf("to %d bytes: %v", bytes, err)
			}
			mustWait(s, d.env.Disk.SyncDir("data"))
			spoil("data/small", 1)
		}
		step := int64(simhook.KnobRemoveStep.Default())
		file := mustWait(s, d.env.Disk.Open("data/large", env.OpenNew))
		mustWait(s, file.WriteAt(make([]byte, 100), 2*step+env.BlockBytes))
		mustWait(s, file.WriteAt(make([]byte, env.BlockBytes), step))
		mustWait(s, file.Sync())
		mustWait(s, d.env.Disk.SyncDir("data"))
		file.Close()
		spoil("data/large", simhook.KnobRemoveStep.Default()/env.BlockBytes+1)
		if err := d.removeFile(s, removal.Derived, "data/large", neverAbort); err != nil {
			t.Errorf("removal failed: %v", err)
		}
	})
}

// The journal still has the block's data.
func TestAnEndThatCannotBeReadIsWrittenAnew(t *testing.T) {
	r := newHarness(46, simdisk.PosixMin)
	defer r.kernel.End()
	r.makeLastBlockUnreadable(t)
	l := r.directory.Find(topic, 0)
	for range 7 { // until the journal has recycled the first batches
		r.step(func() {
			l.AdvanceHighWatermark(l.DurableEnd())
			_ = appendBytes(l, 20000)
		})
		r.checkpoint()
	}
	r.crash(simdisk.PowerLoss)
	if served := r.readableOffsets(r.mustOpen().Find(topic, 0)); served != "0123456789" {
		t.Errorf("served are %q", served)
	}
}

// A transient failure to open a file says nothing about its contents. Later writes must preserve
// them.
func TestAFileThatCantBeOpenedOnceKeepsItsRecords(t *testing.T) {
	r := newHarness(48, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	first := newBatch(0, 1, 0, "first")
	r.step(func() {
		l := d.Create(topic, 0, "orders-0")
		mustAppendAsLeader(l, first, 0)
		mustAppendAsLeader(l, newBatch(1, 1, 0, strings.Repeat("v", 3*env.BlockBytes)), 0)
	})
	r.checkpoint()
	r.step(func() { d.Find(topic, 0).Truncate(1) }) // inside a block that is not in memory
	r.advance(time.Second)
	r.step(func() { d.files.closeIdle(true) }) // so that the file must be reopened
	failed := r.machine.Inject(simdisk.Rule{Kinds: simdisk.Of(simdisk.OpOpen), Files: "*.log", Times: 1, Effect: simdisk.FailBefore, Error: env.ErrIO})
	r.step(func() { mustAppendAsLeader(d.Find(topic, 0), newBatch(1, 1, 0, "second"), 0) })
	r.checkpoint() // the checkpoint records the block, which allows rewriting it
	r.checkpoint()
	if failed.Fired == 0 {
		t.Fatal("no open failed")
	}
	if got, _ := r.machine.Bytes("data/orders-0/00000000000000000000.log"); !bytes.HasPrefix(got, first) {
		t.Errorf("the file begins with %q", got[:min(len(got), len(first))])
	}
}

// failJournalReads returns a log with batches that are only in the journal, whose reads fail.
func failJournalReads(batches [][]byte) (*harness, *simdisk.Injection) {
	r := newHarness(48, simdisk.PosixMin)
	r.options.CheckpointBytes = 64 << 20
	r.mustOpen()
	r.addReplica(1, defaultConfig(), batches)
	r.step(func() { mustAppendAsFollower(r.directory.Create(topic, 0, "orders-0"), bytes.Join(batches, nil)) })
	r.advance(time.Second)
	r.reopen()
	return r, r.machine.Fail(simdisk.Of(simdisk.OpReadAt), "journal-*.segment", task.Never, 1)
}

func TestUnreadableJournalNeitherDelaysAStopNorLosesBatches(t *testing.T) {
	batches := numberedBatches(50, 10, 0)
	r, failure := failJournalReads(batches)
	defer r.kernel.End()
	began := r.kernel.Now()
	if err := r.stop(); err != nil || r.kernel.Now().Sub(began) > 5*time.Second {
		t.Fatalf("stop: got %v after %v, want no error within 5s", err, r.kernel.Now().Sub(began))
	}
	failure.End()
	r.mustOpen()
	if err := r.scrubAndRepair(0, nil); err != nil || !bytes.Equal(readLogBytes(r, r.replica(0)), bytes.Join(batches, nil)) {
		t.Errorf("the batches have not returned: %v", err)
	}
}

func TestWritebackPassesUnreadableBatches(t *testing.T) {
	batches := numberedBatches(50, 10, 0)
	for name, resolve := range map[string]func(r *harness) error{
		"another replica has them": func(r *harness) error { return r.scrubAndRepair(0, r.donors(new(int), 1)) },
		"their loss is accepted": func(r *harness) error {
			_, err := r.acceptLosses(nil)
			return err
		},
		"the journal is half full": func(r *harness) (err error) {
			for range r.options.Journal.BytesMax / 10000 {
				r.step(func() { err = appendBytes(r.replica(1), 10000) })
				r.advance(time.Second)
			}
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			r, _ := failJournalReads(batches)
			defer r.kernel.End()
			r.checkpoint()
			r.advance(5 * time.Second)
			l := r.replica(0)
			if !l.IsCorrupt() || l.offsets.FileEnd() != 0 {
				t.Fatalf("got offline %v and file end %d, want writeback to wait", l.CorruptRanges(), l.offsets.FileEnd())
			}
			if err := resolve(r); err != nil || l.offsets.SyncedEnd() != l.End() {
				t.Errorf("got %v and synced end %d, want no error and %d", err, l.offsets.SyncedEnd(), l.End())
			}
		})
	}
}
