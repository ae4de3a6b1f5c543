package storage

import (
	"encoding/hex"
	"testing"
	"time"

	"barnabas/core/internal/logmatch"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

var sampleCleanEnd = logmatch.CleanEnd{Offset: 300, Epoch: 5}

func TestCopiedCleanEndSurvivesRestartsUntilItIsVoid(t *testing.T) {
	serve := func(q repairRequest) func(*harness, *Log) {
		return func(r *harness, l *Log) {
			q.partitionKey = partitionKey{l.TopicID, l.Partition}
			r.runTask(func(t *task.Task) { l.directory.ServeRepair(t, q.encode()) })
		}
	}
	// journalBody appends a Progress entry with a sample of the stored format, and restarts from it.
	journalBody := func(sample string) func(*harness, *Log) {
		return func(r *harness, l *Log) {
			body, _ := hex.DecodeString(sample)
			r.step(func() {
				l.directory.journal.Append(journal.Entry{Kind: journal.Progress, Log: uint64(l.Number), Epoch: -1, Body: body}, nil, true)
			})
		}
	}
	for name, c := range map[string]struct {
		change func(*harness, *Log)
		want   logmatch.CleanEnd
	}{
		"compared":             {serve(repairRequest{end: 1, isComparison: true}), sampleCleanEnd},
		"read for a merge":     {serve(repairRequest{end: 1, isWhole: true}), logmatch.CleanEnd{}},
		"cleared":              {func(r *harness, l *Log) { r.step(l.Clear) }, logmatch.CleanEnd{}},
		"entry of release 0.7": {journalBody("0000000000000009"), logmatch.CleanEnd{}},
		"entry of release 0.8": {journalBody("ffffffffffffffff000000000000002a00000003"), logmatch.CleanEnd{Offset: 42, Epoch: 3}},
	} {
		r := newHarness(1, simdisk.PosixMin)
		defer r.kernel.End()
		d := r.mustOpen()
		r.step(func() {
			l := d.Create(topic, 0, "orders-0")
			MatcherOf(l).SetCopiedCleanEnd(sampleCleanEnd)
			mustAppendAsLeader(l, newBatch(0, 1, 0, "v"), 1)
		})
		r.advance(time.Second)
		c.change(r, d.Find(topic, 0))
		r.advance(time.Second)
		for _, when := range []string{"after a power loss", "after a stop"} {
			r.crash(simdisk.PowerLoss)
			if got := MatcherOf(r.mustOpen().Find(topic, 0)).CopiedCleanEnd(); got != c.want {
				t.Errorf("%s, %s: got %+v, want %+v", name, when, got, c.want)
			}
			if err := r.stop(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func TestCopiedCleanEndLoadsFromACheckpointSample(t *testing.T) {
	var p logProgress
	for _, e := range []EpochStart{{Epoch: -4, Start: -302}, {Epoch: -5, Start: -7}, {Epoch: -1, Start: -2}} {
		p.restore(e)
	}
	if p.copiedCleanEnd != sampleCleanEnd {
		t.Errorf("got %+v, want %+v", p.copiedCleanEnd, sampleCleanEnd)
	}
}

// A leader offers the clean end that it has copied only within that history.
func TestCopiedCleanEndIsOfferedOnceItIsReached(t *testing.T) {
	r := newHarness(1, simdisk.PosixMin)
	defer r.kernel.End()
	d := r.mustOpen()
	r.step(func() {
		l := d.Create(topic, 0, "orders-0")
		mustAppendAsLeader(l, newBatch(0, 1, 0, "v"), 1)
		mustAppendAsLeader(l, newBatch(0, 1, 0, "v"), 3)
		for _, c := range []struct{ copied, want logmatch.CleanEnd }{
			{logmatch.CleanEnd{Offset: 2, Epoch: 3}, logmatch.CleanEnd{Offset: 2, Epoch: 3}},
			{copied: logmatch.CleanEnd{Offset: 2, Epoch: 2}},
			{copied: logmatch.CleanEnd{Offset: 3, Epoch: 3}},
		} {
			MatcherOf(l).SetCopiedCleanEnd(c.copied)
			if got := MatcherOf(l).CleanEnd(); got != c.want {
				t.Errorf("copied %+v: got %+v, want %+v", c.copied, got, c.want)
			}
		}
	})
}
