package storage

import (
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/simhook"
	"barnabas/core/storage/internal/journal"
	"barnabas/sim/simdisk"
)

// largeAppendProbe makes large appends bypass the journal.
type largeAppendProbe struct{ env.Probe }

func (p largeAppendProbe) Chance(s simhook.BuggifyPoint) bool {
	return s == simhook.BuggifyDirectWrite || p.Probe.Chance(s)
}

// Pending batches are journaled before a writer takes them, and the disk goes idle. The next large
// append must still be written.
func TestALargeAppendIsWrittenAfterOneThatEnteredTheJournal(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	r.options.LargeAppendBytes, r.probe = 2000, largeAppendProbe{env.NoProbe{}}
	d := r.mustOpen()
	var l *Log
	r.step(func() { l = d.Create(topic, 0, "orders-0") })
	for range 3 { // the first append triggers the checkpoint that enables the format
		r.step(func() {
			if err := appendBytes(l, 3000); err != nil {
				t.Error(err)
			}
		})
		r.advance(time.Second)
	}
	r.step(func() {
		if err := appendBytes(l, 100); err != nil {
			t.Error(err)
		}
		if err := appendBytes(l, 3000); err != nil {
			t.Error(err)
		}
		if len(l.large.pending) != 1 {
			t.Errorf("%d groups of large appends are pending, not one", len(l.large.pending))
		}
		l.BeginEpoch(2)
	})
	r.advance(time.Second)
	r.step(func() {
		if err := appendBytes(l, 3000); err != nil {
			t.Error(err)
		}
	})
	r.advance(time.Second)
	if l.DurableEnd() != l.End() {
		t.Errorf("durable end %d, log end %d", l.DurableEnd(), l.End())
	}
}

// A single large append in flight is acknowledged sooner through the journal, although it adds to
// the backlog. When many are waiting, further ones bypass the journal.
func TestALoneLargeAppendGoesToTheJournal(t *testing.T) {
	r := newHarness(1, simdisk.Ordered)
	defer r.kernel.End()
	r.options.LargeAppendBytes = 1000
	d := r.mustOpen()
	var l *Log
	r.step(func() {
		l = d.Create(topic, 0, "orders-0")
		d.large.formatRequested = true
		d.checkpointer.forced = true
		d.checkpointer.wake.Raise()
	})
	r.advance(100 * time.Millisecond)
	if !d.journal.Allows(journal.Filed) {
		t.Fatal("the journal format does not allow the entry")
	}
	large := newBatch(0, 1, 0, strings.Repeat("v", 8000))
	for i := range 40 {
		r.step(func() { mustAppendAsLeader(l, large, 0) })
		if len(l.large.pending) > 0 {
			t.Fatalf("append %d bypassed the journal", i)
		}
		for l.DurableEnd() < l.End() {
			r.advance(100 * time.Microsecond)
		}
	}
	r.step(func() {
		for range 8 {
			mustAppendAsLeader(l, large, 0)
		}
	})
	if len(l.large.pending) == 0 {
		t.Error("eight concurrent appends went to the journal")
	}
}
