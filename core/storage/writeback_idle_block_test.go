package storage

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/fuzz/sample"
	"barnabas/sim/simdisk"
)

// releaseAllIdleBlocks makes the next processes defer every small write, write incremental
// checkpoints, and release every idle block.
func (r *harness) releaseAllIdleBlocks() {
	r.deferSyncsFrom(1)
	r.limits[simhook.KnobLargeState] = simhook.KnobLargeState.Min()
}

// releasedBlockScenario releases a last block, and then extends it with a large append and
// a small one.
var releasedBlockScenario = crashScenario{
	"release and reload", Fsync,
	func(p *modelHarness, t *task.Task) error {
		p.releaseAllIdleBlocks()
		return withLargeAppends(setUpTwoLogs)(p, t)
	},
	func(p *modelHarness, t *task.Task) error {
		for _, size := range []int{200, 3000, 200} {
			err := errors.Join(p.append(t, p.log(1), 1, size, 7), p.sleep(t, 3*time.Millisecond), p.checkpoint(t), p.checkpoint(t))
			if err != nil {
				return err
			}
		}
		return p.directory.Close(t)
	},
}

func TestEveryCrashWithReleasedBlocksRecovers(t *testing.T) {
	sample.Skip(t)
	x := explore(releasedBlockScenario, simdisk.Adversarial, 0, 16)
	if err := errors.Join(x.violations...); err != nil {
		t.Error(err)
	}
	if !x.probesHit[simhook.ProbeLastBlockReloaded] {
		t.Error("no released block was reloaded")
	}
}

// The checkpoint that saves a reloaded block frees no space. If the journal is already full, no
// append will trigger the next checkpoint, which does.
func TestAFullJournalIsRecycledAfterABlockIsReloaded(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.releaseAllIdleBlocks()
	d := r.mustOpen()
	var idle, busy *Log
	r.step(func() { idle, busy = d.Create(topic, 0, "orders-0"), d.Create(topic, 1, "orders-1") })
	for range 3 {
		r.checkpoint()
	}
	r.step(func() { _ = appendBytes(idle, 100) })
	r.checkpoint()
	if !idle.lastBlock.IsReleased() {
		t.Fatal("the block was not released")
	}
	r.machine.Inject(simdisk.Rule{ // without a power loss, this only delays the sync
		Kinds: simdisk.Of(simdisk.OpSync), Files: "*.checkpoint", Times: 1, Effect: simdisk.FakeSync, Longer: 10 * time.Second,
	})
	r.step(func() {
		d.checkpointer.forced = true
		d.checkpointer.wake.Raise()
	})
	r.advance(time.Second)
	r.step(func() { _ = appendBytes(idle, 100) })
	for range 400 { // fills the journal during the slow checkpoint
		r.step(func() { _ = appendBytes(busy, 3000) })
		r.advance(10 * time.Millisecond)
	}
	if busy.End() == 400 {
		t.Fatal("the journal is not full")
	}
	r.advance(time.Minute)
	r.step(func() {
		if err := appendBytes(busy, 3000); err != nil {
			t.Errorf("append after a minute: %v", err)
		}
	})
}

// If nothing after a segment is synced, the copy of the last block is that segment's. It must not
// be applied to the file that replaces the segment.
func TestCompactionDropsTheLastBlockOfAReplacedSegment(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	enableFastCompaction(&r.options)
	d, config := r.mustOpen(), compactedConfig()
	config.SegmentBytes = 15_000
	var l *Log
	r.step(func() { l = d.Create(topic, 0, "orders-0"); l.Configure(config) })
	for i := 0; len(l.segments) < 2; i++ {
		r.advance(10 * time.Millisecond)
		r.step(func() {
			l.AdvanceHighWatermark(l.DurableEnd())
			mustAppendAsLeader(l, keyedBatch(int64(i), keyValue{fmt.Sprint("k", i/2), strings.Repeat("v", 300)}), 0)
			if len(l.segments) == 2 { // the checkpoint begins before this batch is durable
				d.checkpointer.forced = true
				d.checkpointer.wake.Raise()
			}
		})
	}
	r.advance(time.Second)
	if s := l.segments[0]; s.generation == 0 || l.offsets.SyncedEnd() != s.end {
		t.Fatalf("got generation %d and synced end %d, want a compacted segment up to there", s.generation, l.offsets.SyncedEnd())
	}
	r.crash(simdisk.ProcessDeath)
	l = r.mustOpen().Find(topic, 0)
	r.runTask(func(task *task.Task) {
		for offset := range l.segments[0].end {
			if _, err := l.Load(offset).Wait(task); err != nil {
				t.Errorf("offset %d: %v", offset, err)
				return
			}
		}
	})
	if corrupt := l.CorruptRanges(); len(corrupt) > 0 {
		t.Errorf("corrupt ranges: got %v, want none", corrupt)
	}
}
