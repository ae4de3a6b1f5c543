package storage

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/storage/internal/segment"
	"barnabas/sim/simdisk"
)

// A clean shutdown has exported the cleaner's offset of a log that this broker compacted. The first
// segment then loses all batches but one, which is a gap only if Apache Kafka may have compacted it.
func TestRebuildTellsATruncatedSegmentFromAGap(t *testing.T) {
	leaveToKafka := func(w *rebuildWorkload) {
		w.machine.Rewrite("data/"+segment.CleanShutdownFile, func([]byte) []byte {
			return []byte(`{"version":0,"brokerEpoch":1}`)
		})
	}
	for name, c := range map[string]struct {
		afterExport func(w *rebuildWorkload)
		isLost      bool
	}{
		"the directory is exported": {func(*rebuildWorkload) {}, true},
		"the broker has restarted":  {func(w *rebuildWorkload) { w.mustOpen() }, true},
		"checkpoint 0 is lost":      {func(w *rebuildWorkload) { w.machine.Remove("data/journal-0.checkpoint") }, true},
		"checkpoint 1 is lost":      {func(w *rebuildWorkload) { w.machine.Remove("data/journal-1.checkpoint") }, true},
		"an interrupted rebuild has moved the journal": {func(w *rebuildWorkload) {
			for path, content := range w.contentsOf("data/journal-") {
				_ = w.machine.Create("data/rebuild-1."+path[len("data/"):], content) // the name is free
				w.machine.Remove(path)
			}
			_ = w.machine.Create("data/rebuild-1."+rebuildMoved, nil) // the name is free
		}, true},
		"Kafka has used the directory last": {leaveToKafka, false},
		"the journal is from before Kafka's use": {func(w *rebuildWorkload) {
			backup := w.contentsOf("data/journal-")
			leaveToKafka(w)
			w.requestRebuild() // like an import, it takes over Kafka's files with a new journal
			w.mustOpen()
			w.checkpoint()
			w.crashAndReplaceJournal(backup)
			w.machine.Remove("data/" + rebuildFile)
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRebuildWorkload(0)
			defer w.kernel.End()
			l := w.logs[compactedPartition]
			w.step(func() {
				for range 5 {
					w.produce(l, 0, 3500)
				}
			})
			w.advance(time.Second)
			w.step(func() { l.AdvanceHighWatermark(l.End()) }) // starts the compaction
			w.checkpoint()
			cleanEnd := l.compaction.cleanEnd
			if err := w.stop(); err != nil {
				t.Fatal(err)
			}
			w.crash(simdisk.PowerLoss)
			c.afterExport(w)
			w.crash(simdisk.PowerLoss)
			if _, exists := w.readFile(segment.CleanerFile); !exists {
				t.Fatalf("the directory lacks %s", segment.CleanerFile)
			}
			w.machine.Rewrite("data/t-2/00000000000000000000.log", func(p []byte) []byte {
				return p[:mustParseHeader(p).Length]
			})
			w.requestRebuild()

			rebuilt := w.mustOpen().Find(l.TopicID, l.Partition)
			loss := fmt.Sprintf("lost: offsets 1 to %d of t-2", cleanEnd-1)
			if got := slices.Contains(w.losses, loss); got != c.isLost {
				t.Errorf("%q is among the losses %q: got %t, want %t", loss, w.losses, got, c.isLost)
			}
			if rebuilt.compaction.offsetMapEnd == 0 {
				t.Error("the rebuilt log does not record that it was compacted")
			}
		})
	}
}

// This broker has compacted a segment that has Apache Kafka's gaps. The checkpoint lists only the
// output, but the input has not been deleted yet.
func TestRebuildAcceptsTheGapsOfAReplacedFile(t *testing.T) {
	const input = "data/t-2/00000000000000000000.log"
	for _, isOutputDamaged := range []bool{false, true} {
		w := newRebuildWorkload(0)
		defer w.kernel.End()
		l := w.logs[compactedPartition]
		w.step(func() { w.produce(l, 0, 20) })
		w.checkpoint()
		w.crashAndReplaceJournal(nil)
		batch := func(base record.Offset, key string) []byte {
			b := record.NewBuilder(nil, 0, 0)
			b.Append(1, []byte(key), []byte("value"))
			p := b.Finish(0)
			record.Patch(p, base, 0)
			return p
		}
		withGaps := slices.Concat(batch(0, "a"), batch(3, "b"), batch(6, "c"))
		for path, content := range map[string][]byte{
			input:                               withGaps,
			"data/t-2/00000000000000000010.log": slices.Concat(batch(10, "b"), batch(11, "d"), batch(12, "e"), batch(13, "f")),
			"data/t-2/00000000000000000014.log": batch(14, "g"),
			"data/" + segment.CleanerFile:       []byte("0\n1\nt 2 10\n"),
		} {
			w.replaceFile(path, content)
		}
		imported := w.mustOpen().Find(l.TopicID, l.Partition)
		refusal := refuse(w.harness, simdisk.OpRename, input, env.ErrPermission)
		w.step(func() {
			imported.Configure(l.config)
			imported.AdvanceHighWatermark(imported.End())
		})
		w.advance(time.Second)
		w.checkpoint()
		if imported.segments.mayHaveGaps() {
			t.Fatal("compaction has not replaced the segment with gaps")
		}
		output := imported.dir.segmentPath(imported.segments[0])
		w.crash(simdisk.PowerLoss)
		refusal.Until = w.kernel.Now()
		if isOutputDamaged {
			content, _ := w.machine.Bytes(output)
			w.machine.Flip(output, int64(bytes.Index(content, batch(6, "c"))+record.HeaderBytes))
		}
		w.requestRebuild()

		rebuilt := w.mustOpen().Find(l.TopicID, l.Partition)
		isLoss := func(line string) bool { return strings.HasPrefix(line, "lost:") }
		if slices.ContainsFunc(w.losses, isLoss) || !isOutputDamaged && len(w.losses) > 0 {
			t.Errorf("damaged output: %t: got the losses %q, want none", isOutputDamaged, w.losses)
		}
		if !bytes.Contains(readLogBytes(w.harness, rebuilt), batch(6, "c")) {
			t.Errorf("damaged output: %t: the log lacks offset 6", isOutputDamaged)
		}
	}
}

// An imported segment may end with a gap, so only its size shows that it was truncated.
func TestRebuildReportsATruncatedImportedSegment(t *testing.T) {
	const path = "data/t-2/00000000000000000000.log"
	batch := func(base record.Offset) []byte { return newBatch(base, 1, 0, "value") }
	for keptBatches, want := range map[int][]string{3: nil, 2: {"lost: offsets 4 to 9 of t-2"}} {
		w := newRebuildWorkload(0)
		defer w.kernel.End()
		w.step(func() { w.produce(w.logs[compactedPartition], 0, 20) })
		w.checkpoint()
		w.crashAndReplaceJournal(nil)
		w.replaceFile("data/"+segment.CleanerFile, []byte("0\n1\nt 2 10\n"))
		w.replaceFile(path, slices.Concat(batch(0), batch(3), batch(6)))
		w.replaceFile("data/t-2/00000000000000000010.log", batch(10))
		w.mustOpen()
		w.checkpoint()
		w.crash(simdisk.PowerLoss)
		w.machine.Rewrite(path, func(p []byte) []byte { return p[:keptBatches*len(batch(0))] })
		w.requestRebuild()
		w.mustOpen()
		if !slices.Equal(w.losses, want) {
			t.Errorf("%d of 3 batches: got the losses %q, want %q", keptBatches, w.losses, want)
		}
	}
}
