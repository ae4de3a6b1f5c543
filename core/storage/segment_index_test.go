package storage

import (
	"errors"
	"strings"
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// crashedWithLargeSegment returns a recovered log whose active segment has 8 MB and no index, and a
// counter of the bytes that are read from it.
func crashedWithLargeSegment(t *testing.T) (r *harness, l *Log, bytesRead *int) {
	r = newHarness(1, simdisk.Adversarial)
	t.Cleanup(r.kernel.End)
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
	r.machine.OnProgress = func(p simdisk.Progress) {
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

// restartedWithIndexPrefix returns a recovered log of small batches, whose active segment has grown
// by the given number of steps of its index prefix, and a counter of the bytes that are read from it.
func restartedWithIndexPrefix(steps int, stop func(*harness)) (r *harness, l *Log, bytesRead *int) {
	r = newHarness(1, simdisk.Adversarial)
	r.limits = make(simhook.Knobs, len(simhook.AllKnobs()))
	r.limits[simhook.KnobIndexPrefix] = indexStepBytes
	d := r.mustOpen()
	r.step(func() { l = d.Create(topic, 0, "orders-0") })
	for l.Bytes() < int64(steps*indexStepBytes) {
		r.step(func() {
			l.AdvanceHighWatermark(l.DurableEnd())
			mustAppendAsLeader(l, newBatch(l.End(), 1, 0, strings.Repeat("v", 3000)), 0)
		})
		r.advance(5 * time.Millisecond)
	}
	stop(r)
	l, bytesRead = r.mustOpen().Find(topic, 0), new(int)
	r.machine.OnProgress = func(p simdisk.Progress) {
		if p.Stage == simdisk.Submitted && p.Kind == simdisk.OpReadAt && p.Path == firstSegment {
			*bytesRead += len(p.Memory)
		}
	}
	return r, l, bytesRead
}

const indexStepBytes = 128 << 10

// truncateAndRefill replaces the log's batches with smaller ones, and kills the process.
func truncateAndRefill(r *harness) {
	l := r.directory.Find(topic, 0)
	r.step(func() { l.Truncate(0) })
	for range 100 {
		r.step(func() { mustAppendAsLeader(l, newBatch(l.End(), 1, 1, strings.Repeat("w", 500)), 1) })
		r.advance(5 * time.Millisecond)
	}
	r.crash(simdisk.ProcessDeath)
}

// checkIndex loads the index of the log's only segment, and compares it with a complete rebuild. It
// returns how many bytes of the segment the load read.
func checkIndex(t testing.TB, r *harness, l *Log, bytesRead *int) (n int) {
	t.Helper()
	r.runTask(func(task *task.Task) {
		s, want := l.segments[0], newIndex(0, &l.config)
		err := l.indexer().ensure(task, s)
		n = *bytesRead
		if err = errors.Join(err, l.indexer().complete(task, s, want, l.guard())); err != nil {
			t.Error(err)
		} else if indexSumsOf(s.index) != indexSumsOf(want) || s.index.MaxTimestamp() != want.MaxTimestamp() {
			t.Errorf("index: got %+v, want %+v", indexSumsOf(s.index), indexSumsOf(want))
		}
	})
	return n
}

func TestAnIndexRebuildDoesNotGrowWithTheSegment(t *testing.T) {
	kill := func(r *harness) { r.crash(simdisk.ProcessDeath) }
	stop := func(r *harness) {
		if err := r.stop(); err != nil {
			t.Fatal(err)
		}
		r.crash(simdisk.PowerLoss)
	}
	truncateAndKill := func(r *harness) { // as a former leader does
		r.step(func() { l := r.directory.Find(topic, 0); l.Truncate(l.End() - 1) })
		r.advance(time.Second)
		kill(r)
	}
	for name, end := range map[string]func(*harness){"kill": kill, "stop": stop, "truncation": truncateAndKill} {
		for _, steps := range []int{4, 40} {
			r, l, bytesRead := restartedWithIndexPrefix(steps, end)
			defer r.kernel.End()
			if got := checkIndex(t, r, l, bytesRead); got > 2*indexStepBytes {
				t.Errorf("%s at %d bytes: the rebuild read %d, want at most %d", name, l.Bytes(), got, 2*indexStepBytes)
			}
		}
	}
}

func TestAnInvalidIndexPrefixIsNotUsed(t *testing.T) {
	for name, end := range map[string]func(*harness){
		"corrupt": func(r *harness) {
			r.crash(simdisk.ProcessDeath)
			r.machine.Rewrite(strings.TrimSuffix(firstSegment, "log")+"index", func(p []byte) []byte { p[7] ^= 1; return p })
		},
		"truncated": truncateAndRefill,
	} {
		t.Run(name, func(t *testing.T) {
			r, l, bytesRead := restartedWithIndexPrefix(4, end)
			defer r.kernel.End()
			checkIndex(t, r, l, bytesRead)
		})
	}
}

// The segment file has no batch at the position of a lost one, so a read must not start there.
func TestRebuiltIndexOmitsLostBatches(t *testing.T) {
	for _, isLost := range []bool{false, true} {
		r, l, _ := newQuarantineHarness(1, 40)
		defer r.kernel.End()
		r.runTask(func(s *task.Task) {
			for i := range l.tail {
				l.tail[i].lost = isLost
			}
			x := newIndex(0, &l.config)
			err := l.indexer().complete(s, l.segments[0], x, l.guard())
			if _, _, hasEntry := x.Lookup(l.End()); hasEntry == isLost || err != nil {
				t.Errorf("lost batches %t: index has an entry: %t, error %v", isLost, hasEntry, err)
			}
		})
	}
}
