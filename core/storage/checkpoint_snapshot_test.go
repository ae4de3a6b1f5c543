package storage

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"barnabas/core/internal/ioclass"
	"barnabas/core/record"
	"barnabas/core/storage/internal/journal"
	"barnabas/core/task"
	"barnabas/sim/simdisk"
)

// newHarnessWithLogs creates a directory with the given number of logs, each with one batch.
func newHarnessWithLogs(logs int) (*harness, *Directory) {
	r := newHarness(1, simdisk.Ordered)
	r.options.Journal = JournalOptions{
		SegmentBytes: 8 << 20, BytesMax: 256 << 20, CommitBytesMax: 4 << 20, ArenaBytesMax: 64 << 20, ChunkBytes: 4 << 20,
	}
	r.options.CheckpointBytes = 128 << 20
	d := r.mustOpen()
	for i := 0; i < logs; {
		r.step(func() {
			for range 500 {
				id := [16]byte{0: 7, 14: byte(i >> 8), 15: byte(i)}
				l := d.Create(id, int32(i), fmt.Sprintf("orders-%d", i))
				mustAppendAsLeader(l, newBatch(0, 1, 0, "v"), 0)
				i++
			}
		})
	}
	r.advance(20 * time.Millisecond)
	return r, d
}

// Each event loop step handles a bounded number of logs and tail batches (rule T2). A snapshot
// taken over many steps, while logs are appended to, truncated, created and dropped, still recovers
// correctly.
func TestACheckpointIsTakenInShares(t *testing.T) {
	const logs = 2000
	r, d := newHarnessWithLogs(logs)
	defer r.kernel.End()
	long := d.Logs().At(7)
	for range 30 {
		r.step(func() {
			for range 600 {
				mustAppendAsLeader(long, newBatch(0, 1, 0, "v"), 0)
			}
		})
		r.advance(time.Millisecond)
	}
	r.advance(20 * time.Millisecond)
	steps, limit, rows, before := 0, 0, 0, 0
	d.onYield = func(w *logIterator) {
		if w.visits == 0 {
			before = 0
		}
		limit, rows, steps = max(limit, w.visits-before), max(rows, w.batches), steps+1
		before = w.visits
	}
	var number LogNumber
	change := func(at LogNumber) {
		mustAppendAsLeader(d.Logs().At(at), newBatch(0, 1, 0, "later"), 3)
		d.Logs().At(at + 1).Truncate(0)
		d.Drop(d.Logs().At(at + 2))
		number = d.Create([16]byte{15: 9, 13: byte(at), 14: byte(at >> 8)}, 0, fmt.Sprintf("new-%d", at)).Number
		mustAppendAsLeader(d.Logs().At(number), newBatch(0, 2, 0, "new"), 0)
	}
	changes := 0
	r.loop.AtStepEnd(func() {
		if p := d.checkpointer.snapshot; p != nil && p.current > 0 && changes < 12 {
			changes++
			at := LogNumber(100 + 150*changes)
			change(at)
		}
	})
	written := 0
	r.runTask(func(s *task.Task) {
		if err := d.writeCheckpoint(s); err != nil {
			t.Error(err)
		}
		written++
	})
	if steps < logs/d.knobs.logsPerStep || limit > d.knobs.logsPerStep || rows > d.knobs.batchesPerStep+d.knobs.batchesPerStep/2 || changes < 12 {
		t.Errorf("%d steps of up to %d logs and %d batches; %d concurrent changes", steps, limit, rows, changes)
	}
	r.advance(20 * time.Millisecond)
	want := describe(d)
	d.onYield = nil
	r.crash(simdisk.PowerLoss)
	if got := describe(r.mustOpen()); got != want {
		t.Errorf("recovered\n%s\nwant\n%s", diffLines(got, want), diffLines(want, got))
	}
	if d := r.directory; d.Recovered.Commits > 200 {
		t.Errorf("replayed %d commits: the checkpoint was not used", d.Recovered.Commits)
	}
}

// With nothing to read, the scrubber visits the logs in bounded steps and resumes where it stopped.
func TestScrubberChecksAShareOfLogsAtOnce(t *testing.T) {
	const logs = 1000
	r, d := newHarnessWithLogs(logs)
	defer r.kernel.End()
	var shares []LogNumber
	d.onYield = func(w *logIterator) {
		if w.logs > d.knobs.logsPerStep {
			t.Errorf("%d logs in one step", w.logs)
		}
		shares = append(shares, w.current)
	}
	r.step(func() {
		d.options.ScrubBytes = 1 << 20
		d.startTask(ioclass.Scrub, "scrub", d.scrub)
	})
	r.advance(time.Second)
	if len(shares) != 3*(logs/d.knobs.logsPerStep) { // for the file sizes, for missing checksums, and for the batches
		t.Errorf("%d logs in steps that end at %d", logs, shares)
	}
	shares = nil
	r.runTask(func(s *task.Task) { d.nextSegmentToScrub(s, 900, 0) })
	if len(shares) != 0 {
		t.Errorf("from log 900 on, the steps end at %d", shares)
	}
}

// describe returns a description of the directory's contents.
func describe(d *Directory) string {
	var text strings.Builder
	for _, l := range d.Logs().All {
		fmt.Fprintf(&text, "%d %s [%d,%d) %v %d\n", l.Number, l.Name, l.Start(), l.End(), l.epochs, l.Bytes())
	}
	return text.String()
}

// diffLines returns the lines of a that are not in b.
func diffLines(a, b string) string {
	known := make(map[string]bool)
	for line := range strings.Lines(b) {
		known[line] = true
	}
	var only strings.Builder
	for line := range strings.Lines(a) {
		if !known[line] {
			only.WriteString(line)
		}
	}
	return only.String()
}

// Replay tracks the position within a commit, because a log's snapshot may include only some of a
// commit's entries.
func TestRedoGoesOnWithinACommit(t *testing.T) {
	a, b := journal.Moment{Sequence: 4, Entries: 2}, journal.Moment{Sequence: 4, Entries: 3}
	if !a.Before(b) || b.Before(a) || a.Before(a) || !b.Before(journal.Moment{Sequence: 5}) {
		t.Error("moments are out of order")
	}
	r := newHarness(3, simdisk.Ordered)
	defer r.kernel.End()
	d := r.mustOpen()
	l := d.Create(topic, 0, "orders-0")
	r.advance(20 * time.Millisecond)
	var state [][]byte
	r.step(func() {
		boundary := d.journal.Boundary()
		mustAppendAsLeader(l, newBatch(0, 1, 0, "first"), 0)
		p := d.beginSnapshot(d.journal.Now, boundary.Next(), stateEncoding{})
		p.encodeAll(nil)
		state = p.chunks
		mustAppendAsLeader(l, newBatch(0, 1, 0, "second"), 0)
		until := d.journal.LastSequence()
		r.loop.Go("checkpoint", func(s *task.Task) {
			if err := d.journal.Checkpoint(s, boundary, until, state, p.oldestSegment); err != nil {
				t.Error(err)
			}
		})
	})
	r.advance(20 * time.Millisecond)
	r.crash(simdisk.PowerLoss)
	if end := r.mustOpen().Logs().At(l.Number).End(); end != record.Offset(2) {
		t.Errorf("the log ends at %d, want 2", end)
	}
}

// BenchmarkCheckpointStep measures the longest event loop step during a checkpoint of 10,000 logs,
// as the best of several runs.
func BenchmarkCheckpointStep(b *testing.B) {
	best := time.Hour
	for b.Loop() {
		b.StopTimer()
		r, d := newHarnessWithLogs(10000)
		var longest time.Duration
		var begun time.Time
		r.loop.AtStepEnd(func() {
			longest = max(longest, time.Since(begun))
			begun = time.Now()
		})
		b.StartTimer()
		r.runTask(func(s *task.Task) {
			begun, longest = time.Now(), 0
			if err := d.writeCheckpoint(s); err != nil {
				b.Error(err)
			}
		})
		best = min(best, longest)
	}
	b.ReportMetric(float64(best.Microseconds()), "µs/longest-step")
}
