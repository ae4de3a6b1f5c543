package storage

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// A sync that fails while another log hits a full disk is not treated as a space shortage, because
// data may be lost (rule S5).
func TestAFailedSyncOutranksAFullDisk(t *testing.T) {
	r := newHarness(45, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	var logs []*Log
	r.step(func() { logs = []*Log{d.Create(topic, 0, "orders-0"), d.Create(topic, 1, "orders-1")} })
	r.runTask(func(t2 *task.Task) {
		err := forEachParallel(t2, "fail", 2, logs, func(t2 *task.Task, l *Log) error {
			if l == logs[1] {
				return fmt.Errorf("a write: %w", env.ErrNoSpace)
			}
			t2.Sleep(d.env.Loop.Now().Add(time.Millisecond))
			return fmt.Errorf("%w: %w", errSync, env.ErrIO)
		})
		if !errors.Is(err, errSync) || d.handleShortage(err) {
			t.Errorf("the error is treated as retryable: %v", err)
		}
	})
}

// A log that lags by many small segments seals several concurrently. Its producers may be waiting,
// and sealing them sequentially would take half a minute.
func TestSmallSegmentsAreClosedTogether(t *testing.T) {
	const count = 40
	took := func(limit int) time.Duration {
		r := newHarness(48, simdisk.PosixMin)
		defer r.kernel.End()
		d := r.mustOpen()
		var l *Log
		r.step(func() {
			l = d.Create(topic, 0, "orders-0")
			c := defaultConfig()
			c.SegmentBytes = 100
			l.Configure(c)
			for range limit + 1 {
				mustAppendAsLeader(l, newBatch(0, 1, 0, "v"), 0)
			}
		})
		r.advance(time.Second)
		r.step(func() {
			d.checkpointer.forced = true
			d.checkpointer.wake.Raise()
		})
		begun := r.kernel.Now()
		for !l.segments[limit-1].sealed && r.kernel.Now().Sub(begun) < time.Minute {
			r.advance(100 * time.Microsecond)
		}
		return r.kernel.Now().Sub(begun)
	}
	if one, all := took(1), took(count); all > 15*one { // sequential sealing would take 20 times as long
		t.Errorf("one takes %v, %d take %v", one, count, all)
	}
}

// A clean shutdown writes back many logs concurrently, because each needs a directory and several
// syncs, and the disk is otherwise idle.
func TestStopWritesBackManyLogsTogether(t *testing.T) {
	took := func(logs int) time.Duration {
		r := newHarness(51, simdisk.PosixMin)
		defer r.kernel.End()
		d := r.mustOpen()
		r.step(func() {
			for i := range logs {
				mustAppendAsLeader(d.Create(topic, int32(i), fmt.Sprint("orders-", i)), newBatch(0, 1, 0, "v"), 0)
			}
		})
		begun := r.kernel.Now()
		r.runTask(func(t2 *task.Task) {
			if err := d.flushAll(t2); err != nil {
				t.Error(err)
			}
		})
		return r.kernel.Now().Sub(begun)
	}
	one, many := took(1), took(4*writebackWorkers)
	t.Logf("one takes %v, %d take %v", one, 4*writebackWorkers, many)
	if many > 6*one {
		t.Errorf("one takes %v, %d take %v", one, 4*writebackWorkers, many)
	}
}

// A directory sync that fails with ENOSPC is a failed sync. A retry would succeed, but a power loss
// would still drop the new names.
func TestFailedDirectorySyncIsNotRetried(t *testing.T) {
	for _, dir := range []string{"data", "orders-0"} {
		r := newHarness(50, simdisk.PosixMin)
		defer r.kernel.End()
		r.options.Journal.SegmentBytes = 16 << 10
		d := r.mustOpen()
		r.step(func() { _ = appendBytes(d.Create(topic, 0, "orders-0"), 1) })
		r.checkpoint()
		failed := r.machine.Inject(simdisk.Rule{
			Kinds: simdisk.Of(simdisk.OpSyncDir), Files: dir, Times: 1, Effect: simdisk.FailPartly, Error: env.ErrNoSpace,
		})
		r.step(func() {
			l := d.Find(topic, 0)
			c := defaultConfig()
			c.SegmentBytes = 100 // the next batch starts a new segment file
			l.Configure(c)
			_ = appendBytes(l, 5000)
			_ = appendBytes(l, 5000) // and this one starts a new journal segment
		})
		r.checkpoint()
		if failed.Fired != 1 || !errors.Is(d.Failure(), errSync) {
			t.Errorf("%s: %d syncs failed; the directory: %v", dir, failed.Fired, d.Failure())
		}
	}
}
