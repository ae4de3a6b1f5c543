package storage

import (
	"errors"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// A timestamp lookup waits for the disk between segments, and retention may delete the next segment
// meanwhile. Its missing file is not corruption.
func TestASegmentRemovedUnderItsReaderIsNotDamaged(t *testing.T) {
	r := newHarness(51, simdisk.PosixMin)
	r.mustOpen()
	r.step(func() {
		l := r.directory.Create(topic, 0, "orders-0")
		c := defaultConfig()
		c.SegmentBytes = 5000
		l.Configure(c)
		for range 10 {
			mustAppendAsLeader(l, newBatch(0, 1, 0, strings.Repeat("v", 1500)), 0)
		}
	})
	r.checkpoint()
	l := r.directory.Find(topic, 0)
	first := l.segments[0]
	r.runTask(func(s *task.Task) {
		loaded := l.Load(0)
		l.AdvanceStart(9)
		if _, err := loaded.Wait(s); err != nil {
			t.Errorf("a load that was requested before the deletion failed: %v", err)
		}
	})
	r.checkpoint()
	r.advance(2 * time.Minute)
	r.runTask(func(s *task.Task) {
		if _, err := r.directory.env.Disk.Open("data/orders-0/00000000000000000000.log", env.OpenExisting).Wait(s); err == nil {
			t.Fatal("the file still exists, so the test is ineffective")
		}
		reader := &scanner{guard: l.guard(), segment: first, readSize: l.directory.knobs.readBytes}
		err := reader.scan(s, func(*record.Header, []byte) bool { return true }, nil)
		if !errors.Is(err, errStale) || len(l.CorruptRanges()) > 0 {
			t.Errorf("the lookup returned %v, with %d corrupt ranges", err, l.CorruptRanges())
		}
	})
}
