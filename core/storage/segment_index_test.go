package storage

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// crashedWithLargeSegment returns a recovered log whose active segment has 8 MB and no index, and a
// counter of the bytes that are read from it.
func crashedWithLargeSegment(t *testing.T) (r *harness, l *Log, bytesRead *int) {
	r = newHarness(1, simdisk.Adversarial)
	r.useDefaultSizes()
	r.options.CheckpointBytes = 1 << 20
	l = r.openPageCacheLog()
	for range 80 {
		r.step(func() {
			l.AdvanceHighWatermark(l.End())
			mustAppendAsLeader(l, newBatch(l.End(), 1, 0, strings.Repeat("v", 100_000)), 0)
		})
		r.advance(100 * time.Millisecond)
	}
	r.advance(3 * time.Second)
	r.step(func() {
		r.directory.checkpointer.forced = true
		r.directory.checkpointer.wake.Raise()
	})
	r.advance(time.Second) // a checkpoint keeps only the batches above the high watermark
	r.crash(simdisk.ProcessDeath)
	l = r.mustOpen().Find(topic, 0)
	bytesRead = new(int)
	r.machine.Told = func(p simdisk.Progress) {
		if p.Stage == simdisk.Submitted && p.Kind == simdisk.OpReadAt && p.Path == firstSegment {
			*bytesRead += len(p.Memory)
		}
	}
	return r, l, bytesRead
}

func (r *harness) loadAll(l *Log, offsets ...record.Offset) {
	r.runTask(func(t *task.Task) {
		var loads []*task.Pending[task.Done]
		for _, offset := range offsets {
			loads = append(loads, l.Load(offset))
		}
		for _, load := range loads {
			mustWait(t, load)
		}
	})
}

// After a crash, a follower fetches the end of the log. It must not wait for a scan of the segment.
func TestReadingTheLogEndAfterACrashNeedsNoIndex(t *testing.T) {
	r, l, bytesRead := crashedWithLargeSegment(t)
	r.loadAll(l, l.End()-1)
	if *bytesRead == 0 || *bytesRead > 1<<20 {
		t.Errorf("bytes read for the last batch: got %d, want 1 to %d", *bytesRead, 1<<20)
	}
}

func TestConcurrentReadersShareOneIndexRebuild(t *testing.T) {
	r, l, bytesRead := crashedWithLargeSegment(t)
	r.loadAll(l, 5, 15, 25, 35)
	if size := int(l.Bytes()); *bytesRead < size/2 || *bytesRead > 2*size {
		t.Errorf("bytes read: got %d, want about one scan of %d", *bytesRead, size)
	}
}
