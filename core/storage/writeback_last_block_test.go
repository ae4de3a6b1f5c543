package storage

import (
	"errors"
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

// After a crash, writeback repairs the last block of a segment before it continues with the next
// one. The log is truncated at every moment of that repair.
func TestTruncationDuringRepairOfTheLastBlock(t *testing.T) {
	batch := func() []byte { return newBatch(0, 1, 0, strings.Repeat("v", 1000)) }
	for delay := time.Duration(0); delay < 100*time.Microsecond; delay += 2 * time.Microsecond {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		var l *Log
		r.mustOpen()
		r.step(func() {
			l = r.directory.Create(topic, 0, "orders-0")
			for range 3 {
				mustAppendAsLeader(l, batch(), 0)
			}
		})
		r.checkpoint()
		r.crash(simdisk.ProcessDeath)
		l = r.mustOpen().Find(topic, 0)
		r.step(func() {
			l.Configure(LogConfig{SegmentBytes: 3500})
			mustAppendAsLeader(l, batch(), 0)
		})
		r.advance(10 * time.Millisecond)
		if !l.lastBlock.IsSuspect() || len(l.segments) != 2 {
			t.Fatalf("needs a repair: %t, with %d segments, want true and 2", l.lastBlock.IsSuspect(), len(l.segments))
		}
		r.step(func() {
			r.directory.checkpointer.forced = true
			r.directory.checkpointer.wake.Raise()
		})
		r.advance(delay)
		r.step(func() { l.Truncate(1) })
		r.checkpoint()
		r.crash(simdisk.PowerLoss)
		if l = r.mustOpen().Find(topic, 0); l.End() != record.Offset(1) || len(l.CorruptRanges()) > 0 {
			t.Fatalf("truncated after %v: got end offset %d and corrupt ranges %v, want 1 and none", delay, l.End(), l.CorruptRanges())
		}
	}
}

func TestTruncationIntoATornBlock(t *testing.T) {
	if err := withTornBlock(truncateIntoBlock); err != nil {
		t.Error(err)
	}
}

func TestCleanStopRepairsATornBlock(t *testing.T) {
	if err := withTornBlock(stopAndCheckFile); err != nil {
		t.Error(err)
	}
}

const tornFile = "data/orders-0/00000000000000000000.log"

// stopAndCheckFile requires that the file is valid for Kafka, which has no copy of its last block.
func stopAndCheckFile(p *modelHarness, t *task.Task) error {
	if err := p.directory.Close(t); err != nil {
		return err
	}
	content, _ := p.machine.Bytes(tornFile)
	_, err := record.Check(content)
	return err
}

// withTornBlock ruins a log's last block, so that only the checkpoint has its batches, and then runs
// the script in a new process.
func withTornBlock(script func(*modelHarness, *task.Task) error) error {
	p := newModelHarness(0, simdisk.Adversarial)
	defer p.kernel.End()
	if err := p.startAndRun(func(t *task.Task) error { return withLargeAppends(setUpSharedBlock)(p, t) }); err != nil {
		return err
	}
	p.kill(simdisk.PowerLoss)
	if !p.machine.Rewrite(tornFile, func(content []byte) []byte { return make([]byte, len(content)) }) {
		return fmt.Errorf("%s does not exist", tornFile)
	}
	return p.startAndRun(func(t *task.Task) error { return script(p, t) })
}

// The active segment is empty, so the checkpoint has the last block of the sealed one.
func TestSavedBlockRepairsASealedSegment(t *testing.T) {
	r, c, batches := newHarness(1, simdisk.PosixMin), defaultConfig(), numberedBatches(2, 1000, 0)
	defer r.kernel.End()
	r.mustOpen()
	c.SegmentBytes = 1500
	r.addReplica(0, c, nil)
	for _, p := range batches {
		r.step(func() { mustAppendAsFollower(r.replica(0), p) })
	}
	r.advance(10 * time.Millisecond)
	r.step(func() { r.replica(0).Truncate(1) })
	r.checkpoint()
	r.crash(simdisk.PowerLoss)
	r.machine.Flip(tornFile, 500)
	if l := r.mustOpen().Find(topic, 0); !l.segments[0].sealed {
		t.Fatal("the first segment is not sealed")
	}
	r.step(func() { mustAppendAsFollower(r.replica(0), batches[1]) })
	r.checkpoint()
	r.reopen()
	if got, _ := r.machine.Bytes(tornFile); string(got) != string(batches[0]) {
		t.Errorf("the file of %d bytes differs from its batch of %d bytes", len(got), len(batches[0]))
	}
}

func TestRollRepairsALastBlockThatNothingHasRead(t *testing.T) {
	r, c, batches := newHarness(1, simdisk.PosixMin), defaultConfig(), numberedBatches(2, 1000, 0)
	defer r.kernel.End()
	r.mustOpen()
	c.SegmentBytes = 1500
	r.addReplica(0, c, batches[:1])
	r.machine.Flip(tornFile, 500)
	r.step(func() { mustAppendAsFollower(r.replica(0), batches[1]) })
	r.checkpoint()
	r.reopen()
	if got, _ := r.machine.Bytes(tornFile); string(got) != string(batches[0]) {
		t.Errorf("the file of %d bytes differs from its batch of %d bytes", len(got), len(batches[0]))
	}
}

// newLogWith returns a harness whose only log has the batches in its files, and in no journal entry.
func newLogWith(t *testing.T, segmentBytes int, batches [][]byte) *harness {
	r, c := newHarness(1, simdisk.PosixMin), defaultConfig()
	t.Cleanup(r.kernel.End)
	r.mustOpen()
	c.SegmentBytes = segmentBytes
	r.addReplica(0, c, batches)
	return r
}

func (r *harness) stopWithFile(t *testing.T, want []byte) {
	t.Helper()
	if err := r.stop(); err != nil {
		t.Fatal(err)
	}
	if got, _ := r.machine.Bytes(tornFile); string(got) != string(want) {
		t.Fatalf("the file of %d bytes differs from its batch of %d bytes", len(got), len(want))
	}
}

func TestCleanStopRepairsTheLastBlockOfAnUnchangedLog(t *testing.T) {
	batches := numberedBatches(1, 1000, 0)
	r := newLogWith(t, 1500, batches)
	r.stopWithFile(t, batches[0])
	r.machine.Flip(tornFile, 500)
	r.mustOpen()
	r.runTask(func(t *task.Task) { scrubLog(t, r.replica(0)) })
	r.stopWithFile(t, batches[0])
}

// A crash has interrupted the repair of a sealed segment between the write and the trim.
func TestCleanStopCompletesTheRepairOfASealedSegment(t *testing.T) {
	batches := numberedBatches(2, 1000, 0)
	r := newLogWith(t, 1500, nil)
	for _, p := range batches {
		r.step(func() { mustAppendAsFollower(r.replica(0), p) })
	}
	r.advance(10 * time.Millisecond)
	r.step(func() { r.replica(0).Truncate(1) })
	r.checkpoint()
	r.crash(simdisk.PowerLoss)
	r.machine.Rewrite(tornFile, func(p []byte) []byte { return append(p, make([]byte, env.BlockBytes-len(p))...) })
	if l := r.mustOpen().Find(topic, 0); !l.segments[0].sealed {
		t.Fatal("the first segment is not sealed")
	}
	r.stopWithFile(t, batches[0])
}

// The repair can run between the trim of a closed segment and its seal.
func TestRepairLeavesNoPaddingInAClosedSegment(t *testing.T) {
	batches := numberedBatches(2, 1000, 0)
	r := newLogWith(t, 1500, batches[:1])
	r.runTask(func(tk *task.Task) {
		l := r.replica(0)
		mustAppendAsFollower(l, batches[1])
		l.lastBlock.MarkSuspect()
		err := l.writeback.repairTornBlock(tk)
		if got, _ := r.machine.Bytes(tornFile); err != nil || len(got) != len(batches[0]) {
			t.Errorf("got %d bytes and error %v, want %d bytes", len(got), err, len(batches[0]))
		}
	})
}

// A truncation ends the log in an earlier block, whose copy is then read from the file.
func TestBlockIsNotRewrittenBeforeACheckpointHasIt(t *testing.T) {
	for _, truncatesAgain := range []bool{false, true} {
		r, batches := newLogWith(t, 1<<20, nil), numberedBatches(6, 1000, 0)
		for _, p := range batches {
			r.step(func() { mustAppendAsFollower(r.replica(0), p) })
		}
		r.checkpoint()
		r.reopen()
		l, writes := r.replica(0), r.countChanges(tornFile)
		r.runTask(func(tk *task.Task) {
			l.Truncate(3)
			s, at := l.positionOf(l.End())
			err := l.writeback.loadLastBlock(tk, s, at)
			if truncatesAgain {
				l.Truncate(2)
			}
			if err = errors.Join(err, l.writeback.repairTornBlock(tk)); err != nil || len(l.lastBlock.Written()) == 0 {
				t.Errorf("got error %v and a copy of %d bytes", err, len(l.lastBlock.Written()))
			}
			if writes.Met > 0 {
				t.Errorf("second truncation %t: got %d writes, want none", truncatesAgain, writes.Met)
			}
		})
	}
}

// A truncation ends the log in an earlier block that is written but unsynced. That block is then
// synced, and a power loss tears it while the next append is written.
func TestBlockThatIsSyncedAfterATruncationSurvivesATornWrite(t *testing.T) {
	for _, writesDuringSync := range []bool{false, true} {
		r, batches := newLogWith(t, 1<<20, nil), numberedBatches(6, 1000, 0)
		l := r.replica(0)
		run := func(f func(*task.Task) error) {
			r.runTask(func(tk *task.Task) {
				if err := f(tk); err != nil {
					t.Error(err)
				}
			})
		}
		appendAndWrite := func(batches [][]byte) {
			for _, p := range batches {
				r.step(func() { mustAppendAsFollower(l, p) })
			}
			r.advance(10 * time.Millisecond)
			run(func(tk *task.Task) error { return l.writeback.writeAll(tk, l.DurableEnd) })
		}
		appendAndWrite(batches)
		r.step(func() { l.Truncate(2) })
		point := l.syncer.point()
		if writesDuringSync {
			appendAndWrite(batches[2:3])
		}
		run(func(tk *task.Task) error { return l.syncer.sync(tk, point) })
		run(r.directory.writeCheckpoint)
		if !writesDuringSync {
			appendAndWrite(batches[2:3])
		}
		isTorn := l.offsets.FileEnd() == 3
		r.crash(simdisk.PowerLoss)
		if isTorn {
			r.machine.Flip(tornFile, 500)
		}
		r.mustOpen()
		r.stopWithFile(t, slices.Concat(batches[:3]...))
	}
}
