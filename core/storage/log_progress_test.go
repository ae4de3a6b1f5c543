package storage

import (
	"testing"
	"time"

	"barnabas/core/record"
	"barnabas/sim/simdisk"
)

func TestFloorAndCaughtUpEpochSurviveRestarts(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*Log)
		floor  record.Offset
		epoch  record.LeaderEpoch
	}{
		"unchanged":                    {func(*Log) {}, 3, 5},
		"truncated to the epoch start": {func(l *Log) { l.Truncate(4) }, 3, 5},
		"truncated below it":           {func(l *Log) { l.Truncate(2) }, 2, 1},
		"cleared":                      {func(l *Log) { l.Clear() }, 0, -1},
	} {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		d := r.mustOpen()
		r.step(func() {
			l := d.Create(topic, 0, "orders-0")
			for _, epoch := range []record.LeaderEpoch{1, 1, 2, 2, 5} {
				mustAppendAsLeader(l, newBatch(0, 1, 0, "v"), epoch)
			}
			l.SetCaughtUpEpoch(5)
			l.AdvanceHighWatermark(3)
		})
		r.advance(2 * floorInterval)
		r.step(func() { c.change(d.Find(topic, 0)) })
		r.advance(time.Second)
		for i, when := range []string{"at first", "after a power loss", "after a stop"} {
			l := d.Find(topic, 0)
			if l.KnownHighWatermark() != c.floor || l.CaughtUpEpoch() != c.epoch || l.DurableCaughtUpEpoch() != c.epoch ||
				l.epochs.Before() != -1 {
				t.Errorf("%s, %s: got %+v, want floor %d and epoch %d", name, when, l.progress, c.floor, c.epoch)
			}
			if i > 0 {
				if err := r.stop(); err != nil {
					t.Fatal(err)
				}
			}
			r.crash(simdisk.PowerLoss)
			d = r.mustOpen()
		}
	}
}

func TestCaughtUpEpochBecomesDurableWithItsCommit(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d, calls := r.mustOpen(), 0
	var l *Log
	r.step(func() {
		l = d.Create(topic, 0, "orders-0")
		l.OnDurable(func() { calls++ })
		if l.SetCaughtUpEpoch(0); l.DurableCaughtUpEpoch() != -1 {
			t.Error("the epoch is durable before its commit")
		}
	})
	if r.advance(time.Second); calls != 1 || l.DurableCaughtUpEpoch() != 0 {
		t.Errorf("got %d calls and durable epoch %d, want 1 and 0", calls, l.DurableCaughtUpEpoch())
	}
	before := d.journal.LastSequence()
	r.step(func() { l.SetCaughtUpEpoch(0); l.AdvanceHighWatermark(0) })
	if r.advance(3 * floorInterval); d.journal.LastSequence() != before {
		t.Error("an idle log wrote to the journal")
	}
}

func TestTruncatingADivergentSuffixKeepsTheCaughtUpEpoch(t *testing.T) {
	r := newHarness(1, simdisk.Adversarial)
	defer r.kernel.End()
	r.mustOpen()
	r.addReplica(0, defaultConfig(), [][]byte{newBatch(0, 1, 1, "kept"), newBatch(1, 1, 3, "divergent")})
	for range 2 { // the first call only sets the suffix aside
		r.step(func() { r.replica(0).TryTruncate(1) })
		r.advance(time.Second)
	}
	if r.reopen(); r.replica(0).End() != 1 || r.replica(0).CaughtUpEpoch() != 3 {
		t.Errorf("got log end %d and caught-up epoch %d, want 1 and 3", r.replica(0).End(), r.replica(0).CaughtUpEpoch())
	}
}
