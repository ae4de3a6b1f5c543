package storage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// smallIndexLog is a log whose indexes have room for eight entries.
type smallIndexLog struct {
	*harness
	log    *Log
	config LogConfig
}

func newSmallIndexLog(t *testing.T, interval int) *smallIndexLog {
	x := &smallIndexLog{harness: newHarness(1, simdisk.Ordered), config: defaultConfig()}
	t.Cleanup(x.kernel.End)
	x.config.IndexBytesMax = 9 * segment.TimeEntryBytes
	d := x.mustOpen()
	x.step(func() { x.log = d.Create(topic, 0, "orders-0") })
	x.setInterval(interval)
	return x
}

func (x *smallIndexLog) setInterval(interval int) {
	x.config.IndexIntervalBytes = interval
	x.step(func() { x.log.Configure(x.config) })
}

// add appends batches whose timestamps are 1,000 above their offsets.
func (x *smallIndexLog) add(count int) {
	for range count {
		x.step(func() {
			b := record.NewBuilder(nil, 0, 0)
			b.Append(1000+int64(x.log.End()), nil, []byte(strings.Repeat("v", 200)))
			mustAppendAsLeader(x.log, b.Finish(0), 0)
			x.log.AdvanceHighWatermark(x.log.DurableEnd())
		})
		x.advance(5 * time.Millisecond)
	}
}

func (x *smallIndexLog) restart(t *testing.T) {
	if err := x.stop(); err != nil {
		t.Fatal(err)
	}
	x.crash(simdisk.ProcessDeath)
	x.log = x.mustOpen().Find(topic, 0)
	x.setInterval(x.config.IndexIntervalBytes)
}

// check checks the size of the index files that a stop leaves, and that they lead to every batch.
func (x *smallIndexLog) check(t *testing.T) {
	t.Helper()
	x.restart(t)
	for _, s := range x.log.segments {
		for _, kind := range indexKinds {
			name := x.log.dir.filePath(s, kind)
			if p, exists := x.machine.Bytes(name); !exists || len(p) > x.config.IndexBytesMax {
				t.Errorf("%s: got %d bytes (exists: %t), want at most %d", name, len(p), exists, x.config.IndexBytesMax)
			}
		}
	}
	x.runTask(func(task *task.Task) {
		for offset := range x.log.End() {
			if got := mustWait(task, x.log.FindTimestamp(1000+int64(offset), 0, x.log.End())); got.Base != offset {
				t.Errorf("timestamp %d: got %+v, want offset %d", 1000+offset, got, offset)
			}
		}
	})
}

func TestSegmentRollsWhileItsIndexIsNotLoaded(t *testing.T) {
	for name, unload := range map[string]func(*testing.T, *smallIndexLog){
		"restart":      func(t *testing.T, x *smallIndexLog) { x.restart(t) },
		"new interval": func(_ *testing.T, x *smallIndexLog) { x.setInterval(1) },
	} {
		t.Run(name, func(t *testing.T) {
			x := newSmallIndexLog(t, 0)
			x.add(3)
			if unload(t, x); x.log.segments[0].index != nil {
				t.Fatal("the index is still loaded")
			}
			x.add(37)
			if got := x.log.segments[0].end; got != 9 { // the first batch has no entry
				t.Errorf("end of the first segment: got %d, want 9", got)
			}
			x.check(t)
		})
	}
}

func TestIndexOfStoredBatchesStaysWithinItsLimit(t *testing.T) {
	for _, count := range []int{9, 10, 40, 100} {
		t.Run(fmt.Sprint(count, " batches"), func(t *testing.T) {
			x := newSmallIndexLog(t, 1<<20)
			x.add(count)
			x.setInterval(0)
			x.runTask(func(task *task.Task) {
				s := x.log.segments[0]
				if err := x.log.indexer().ensure(task, s); err != nil {
					t.Error(err)
				} else if rest := s.size - s.index.Resume(); rest > s.size/4 {
					t.Errorf("bytes after the last entry: got %d of %d, want at most a quarter", rest, s.size)
				}
			})
			x.check(t)
		})
	}
}

func TestFullIndexStillTracksTheMaxTimestamp(t *testing.T) {
	x := newSmallIndexLog(t, 0)
	index := newIndex(0, &x.config)
	for i := range 20 {
		x.log.indexer().addStored(index, record.Offset(i), uint32(100*i), int64(i))
	}
	index.Seal()
	if offsets, times := index.Len(); offsets != 8 || times != 9 || index.TimeEntry(8).Timestamp != 19 {
		t.Errorf("got %d offset entries and %d time entries, want 8 and 9, up to timestamp 19", offsets, times)
	}
}

// Below 24 bytes, even an empty index is full.
func TestEmptySegmentIsNotRolledForItsIndex(t *testing.T) {
	x := newSmallIndexLog(t, 0)
	x.config.IndexBytesMax = segment.TimeEntryBytes
	x.setInterval(0)
	x.step(func() {
		mustAppendAsLeader(x.log, newBatch(0, 1, 0, "a"), 0)
		mustAppendAsLeader(x.log, newBatch(0, 1, 0, "b"), 0)
	})
	x.advance(time.Second)
	x.step(func() { x.log.Truncate(1) })
	x.advance(time.Second)
	x.add(1)
	if got := x.log.Segments(); got != 2 {
		t.Errorf("segments: got %d, want 2", got)
	}
}
