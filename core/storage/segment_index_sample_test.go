package storage

import (
	"bytes"
	"reflect"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// sampledLog is a log in which every batch but a segment's first has an offset and a time entry.
type sampledLog struct {
	smallIndexLog
	bytesRead int // of the first segment
}

// newSampledLog returns a log whose only segment has 4 MB, and room for about 50 more batches.
func newSampledLog(t *testing.T) *sampledLog {
	x := &sampledLog{smallIndexLog: smallIndexLog{harness: newHarness(1, simdisk.Ordered), config: defaultConfig()}}
	t.Cleanup(x.kernel.End)
	x.useDefaultSizes()
	x.limits = make(simhook.Knobs, len(simhook.AllKnobs()))
	x.limits[simhook.KnobIndexPrefix] = indexStepBytes
	x.options.CheckpointBytes, x.config.SegmentBytes = indexStepBytes, 4_500_000
	d := x.mustOpen()
	x.step(func() { x.log = d.Create(topic, 0, "orders-0") })
	x.setInterval(4096)
	x.add(1000)
	x.machine.OnProgress = func(p simdisk.Progress) {
		if p.Stage == simdisk.Submitted && p.Kind == simdisk.OpReadAt && p.Path == firstSegment {
			x.bytesRead += len(p.Memory)
		}
	}
	return x
}

// add appends batches whose timestamps are 1,000 above their offsets.
func (x *sampledLog) add(count int) {
	for range count {
		x.step(func() {
			b := record.NewBuilder(nil, 0, 0)
			b.Append(1000+int64(x.log.End()), nil, []byte(strings.Repeat("v", 4200)))
			mustAppendAsLeader(x.log, b.Finish(0), 0)
			x.log.AdvanceHighWatermark(x.log.DurableEnd())
		})
		x.advance(5 * time.Millisecond)
	}
	x.advance(time.Second)
	x.checkpoint()
}

// checkMemory looks up records of the first segment, and checks what its index retains afterward.
func (x *sampledLog) checkMemory(t *testing.T, state string) {
	t.Helper()
	s := x.log.segments[0]
	x.runTask(func(task *task.Task) {
		for offset := record.Offset(0); offset < s.end; offset += 37 {
			if got := mustWait(task, x.log.FindTimestamp(1000+int64(offset), 0, x.log.End())); got.Base != offset {
				t.Errorf("%s, timestamp %d: got %+v, want offset %d", state, 1000+offset, got, offset)
			}
		}
	})
	index := reflect.ValueOf(s.index).Elem()
	retained := index.FieldByName("offsets").Cap() + index.FieldByName("times").Cap()
	if whole := int(s.end) * (segment.EntryBytes + segment.TimeEntryBytes); retained > whole/8 {
		t.Errorf("%s: the index retains %d bytes, want at most an eighth of %d", state, retained, whole)
	}
}

// checkFiles compares the first segment's index files with an index of its batches.
func (x *sampledLog) checkFiles(t *testing.T) {
	t.Helper()
	s, want := x.log.segments[0], newIndex(0, &x.config)
	x.runTask(func(task *task.Task) {
		if err := x.log.indexer().complete(task, s, want, x.log.guard()); err != nil {
			t.Error(err)
		}
	})
	want.Seal()
	for i, entries := range [][]byte{want.OffsetBytes(0), want.TimeBytes(0)} {
		name := x.log.dir.filePath(s, indexKinds[i])
		if got, _ := x.machine.Bytes(name); !s.sealed || !bytes.Equal(got, entries) {
			t.Errorf("%s (sealed: %t): its %d bytes differ from the %d of a rebuild", name, s.sealed, len(got), len(entries))
		}
	}
}

func (x *sampledLog) corruptIndexFile() {
	x.machine.Rewrite(strings.TrimSuffix(firstSegment, "log")+"index", func(p []byte) []byte { p[7] ^= 1; return p })
}

func TestIndexesRetainLittleMemory(t *testing.T) {
	x := newSampledLog(t)
	x.checkMemory(t, "active")
	x.restart(t)
	x.checkMemory(t, "active after a restart")
	x.add(100)
	x.checkFiles(t)
	x.checkMemory(t, "sealed")
	x.restart(t)
	x.corruptIndexFile()
	x.checkMemory(t, "sealed and rebuilt")
}

func TestSealingASampledIndexWritesAllEntries(t *testing.T) {
	for name, c := range map[string]struct {
		change   func(*sampledLog)
		rebuilds bool
	}{
		"intact prefix":   {func(*sampledLog) {}, false},
		"truncated end":   {func(x *sampledLog) { x.step(func() { x.log.Truncate(x.log.End() - 1) }) }, false},
		"corrupt prefix":  {(*sampledLog).corruptIndexFile, true},
		"truncated below": {func(x *sampledLog) { x.step(func() { x.log.Truncate(900) }) }, true},
	} {
		t.Run(name, func(t *testing.T) {
			x := newSampledLog(t)
			c.change(x)
			x.advance(time.Second)
			x.bytesRead = 0
			x.add(200)
			if !c.rebuilds && x.bytesRead > env.BlockBytes {
				t.Errorf("bytes read of the segment: got %d, want at most its last block", x.bytesRead)
			}
			x.checkFiles(t)
		})
	}
}

func TestCorruptSegmentHasItsWholeIndex(t *testing.T) {
	x := newSampledLog(t)
	x.runTask(func(task *task.Task) {
		s := x.log.segments[0]
		x.log.markCorrupt(500, 501, "injected")
		if err := x.log.indexer().ensure(task, s); err != nil {
			t.Error(err)
		} else if got, _ := s.index.Len(); got != 999 {
			t.Errorf("offset entries in memory: got %d, want 999", got)
		}
	})
}

func TestSampledIndexMatchesTheWholeIndex(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		const spacing = 1000
		c := &LogConfig{IndexIntervalBytes: rapid.IntRange(0, 200).Draw(t, "interval"), IndexBytesMax: 1 << 20}
		whole, x := newIndex(0, c), newIndex(0, c)
		end, size, timestamp := record.Offset(0), uint32(0), int64(0)
		for range rapid.IntRange(1, 8).Draw(t, "rounds") {
			for range rapid.IntRange(0, 60).Draw(t, "batches") {
				end += record.Offset(rapid.IntRange(1, 3).Draw(t, "records"))
				timestamp += rapid.Int64Range(-2, 3).Draw(t, "time step")
				whole.Append(end-1, size, timestamp)
				x.Append(end-1, size, timestamp)
				size += rapid.SampledFrom([]uint32{70, 70, 70, 150, 400, 3000}).Draw(t, "bytes")
			}
			cutoff := record.Offset(rapid.IntRange(0, int(end)).Draw(t, "prefix end"))
			prefix, wholePrefix := *x, *whole
			if wholePrefix.Truncate(cutoff); prefix.truncate(cutoff) {
				if got, want := indexSumsOf(&prefix), indexSumsOf(&wholePrefix); got != want {
					t.Fatalf("prefix: got %+v, want %+v", got, want)
				}
				x.sample(0, indexSumsOf(&prefix), spacing)
			}
		}
		whole.Seal()
		x.Seal()
		offsetSum, timeSum := whole.Sums()
		offsets, times := whole.Len()
		if got, want := indexSumsOf(x), (indexSums{uint32(offsets), uint32(times), offsetSum, timeSum}); got != want {
			t.Fatalf("sealed index: got %+v, want %+v", got, want)
		}
		for limit := range (offsets + 3) * segment.TimeEntryBytes {
			if got, want := x.Full(limit), whole.Index.Full(limit); got != want {
				t.Fatalf("full at %d bytes: got %t, want %t", limit, got, want)
			}
		}
		start := func(x *segmentIndex, offset record.Offset) int {
			position, _, _ := x.Lookup(offset)
			return int(position)
		}
		for offset := range end {
			if earlier := start(whole, offset) - start(x, offset); earlier < 0 || earlier > spacing {
				t.Fatalf("offset %d: the scan starts %d bytes earlier, want 0 to %d", offset, earlier, spacing)
			}
		}
		for at := range whole.MaxTimestamp().Timestamp + 1 {
			got, _ := x.LookupTimestamp(at)
			want, _ := whole.LookupTimestamp(at)
			if earlier := start(whole, want) - start(x, got); got > want || earlier > 3*spacing {
				t.Fatalf("timestamp %d: got offset %d for %d, so the scan starts %d bytes earlier", at, got, want, earlier)
			}
		}
	})
}
