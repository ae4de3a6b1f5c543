package storage

import (
	"bytes"
	"encoding/binary"
	"slices"
	"testing"

	"barnabas/core/record"
	"barnabas/sim/simdisk"
)

const overwrittenSegment = "data/t-3/00000000000000000000.log"

// crashedWithEightBatches returns a log whose batches have two records each.
func crashedWithEightBatches(t *testing.T, valueBytes int, keepsJournal bool) (*rebuildWorkload, *writtenLog) {
	w := newRebuildWorkload(0)
	t.Cleanup(w.kernel.End)
	l := w.logs[recreatedPartition]
	w.step(func() {
		for range 8 {
			w.produce(l, 0, valueBytes)
		}
	})
	w.checkpoint()
	w.crash(simdisk.PowerLoss)
	for path := range w.contentsOf("data/journal-") {
		if !keepsJournal {
			w.machine.Remove(path)
		}
	}
	return w, l
}

// The first segment is overwritten with another log's batches, which have the same leader epoch.
func TestRebuildSetsAsideWhatForeignBatchesDisplace(t *testing.T) {
	aligned := func(l *writtenLog) (p []byte) {
		for _, b := range l.batches {
			p = append(p, newBatch(b.BaseOffset, int(b.Count), 0, "foreign")...)
		}
		return p
	}
	thinned := func(l *writtenLog) (p []byte) {
		for _, b := range l.batches {
			foreign := newBatch(b.BaseOffset, 1, 0, "foreign")
			h := mustParseHeader(foreign)
			h.LastOffsetDelta, h.Attributes = b.LastOffsetDelta, record.DeleteHorizon
			p = h.Append(p, foreign[record.HeaderBytes:])
		}
		return p
	}
	for name, c := range map[string]struct {
		foreign      func(l *writtenLog) []byte
		keepsJournal bool
		isCompacted  bool // the batches are in the output of a compaction, whose input still exists
	}{
		"with the same offsets": {foreign: aligned},
		"with the same offsets, but fewer records and other attributes": {foreign: thinned},
		"with fewer records, in a compacted file":                       {foreign: thinned, isCompacted: true},
		"without records, in a compacted file": {isCompacted: true, foreign: func(l *writtenLog) (p []byte) {
			for offset := range l.End() {
				p = record.AppendEmpty(p, offset, offset+1, 0)
			}
			return p
		}},
		"with other offsets": {foreign: func(l *writtenLog) []byte {
			return slices.Concat(newBatch(0, 5, 0, "foreign"), newBatch(5, 6, 0, "foreign"), newBatch(11, 2, 0, "foreign"))
		}},
		"without records": {foreign: func(l *writtenLog) []byte {
			return slices.Concat(newBatch(0, 1, 0, "foreign"), record.Empty(1, l.End(), 0))
		}},
		"with copies in the journal": {foreign: aligned, keepsJournal: true},
	} {
		t.Run(name, func(t *testing.T) {
			w, l := crashedWithEightBatches(t, 3500, c.keepsJournal)
			if c.isCompacted {
				_ = w.machine.Create(overwrittenSegment+".1", c.foreign(l)) // the name is free
			} else {
				w.machine.Rewrite(overwrittenSegment, func([]byte) []byte { return c.foreign(l) })
			}
			damaged := w.contentsOf("")
			w.requestRebuild()
			w.mustOpen()

			served, setAside := readLogBytes(w.harness, w.directory.Find(l.TopicID, l.Partition)), w.contentsOf("quarantine-")
			displaced := 0
			for _, b := range l.batches {
				isServed, isSetAside := bytes.Contains(served, b.content), anyHas(setAside, b.content)
				if anyHas(damaged, b.content) && isServed == isSetAside {
					t.Errorf("offset %d: served %t, set aside %t; losses: %q", b.BaseOffset, isServed, isSetAside, w.losses)
				}
				if isSetAside {
					displaced++
				}
			}
			if displaced == 0 {
				t.Error("no batch is set aside")
			}
		})
	}
}

// A compaction has removed the first batch, and the first record of each other one. Its input still exists.
func TestRebuildDropsWhatCompactionHasRemoved(t *testing.T) {
	w, l := crashedWithEightBatches(t, 1000, false)
	output := record.Empty(0, l.batches[1].BaseOffset, 0)
	for _, b := range l.batches[1:] {
		records := b.content[record.HeaderBytes:]
		size, n := binary.Varint(records)
		b.Count = 1
		output = b.Append(output, records[n+int(size):])
	}
	_ = w.machine.Create(overwrittenSegment+".1", output) // the name is free
	w.requestRebuild()
	w.mustOpen()
	if served := readLogBytes(w.harness, w.directory.Find(l.TopicID, l.Partition)); !bytes.Equal(served, output) {
		t.Errorf("served bytes: got %d, want the %d of the output", len(served), len(output))
	}
	if len(w.contentsOf("quarantine-")) > 0 {
		t.Errorf("batches are set aside: %q", w.losses)
	}
}

// The foreign batch claims offsets 0 to 8, and a later batch of the same file has 8 and 9.
func TestQuarantineItemDoesNotBeginWithinADisplacedBatch(t *testing.T) {
	w, l := crashedWithEightBatches(t, 1000, false)
	w.machine.Rewrite(overwrittenSegment, func(p []byte) []byte {
		return slices.Concat(newBatch(0, 9, 0, "foreign"), p[len(l.batches[0].content):])
	})
	w.requestRebuild()
	w.mustOpen()
	items := w.contentsOf("quarantine-")
	if !anyHas(items, l.batches[1].content) {
		t.Fatalf("the second batch is not set aside; losses: %q", w.losses)
	}
	for path := range items {
		if item, _ := ParseQuarantineName(path[len("data/"):]); item.Base > 8 {
			t.Errorf("%s: got base offset %d, want at most 8", path, item.Base)
		}
	}
}
