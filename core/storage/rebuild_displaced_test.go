package storage

import (
	"bytes"
	"slices"
	"testing"

	"barnabas/core/record"
	"barnabas/sim/simdisk"
)

// The first segment is overwritten with another log's batches, which have the same leader epoch.
func TestRebuildSetsAsideWhatForeignBatchesDisplace(t *testing.T) {
	aligned := func(l *writtenLog) (p []byte) {
		for _, b := range l.batches {
			p = append(p, newBatch(b.BaseOffset, int(b.Count), 0, "foreign")...)
		}
		return p
	}
	for name, c := range map[string]struct {
		foreign      func(l *writtenLog) []byte
		keepsJournal bool
	}{
		"with the same offsets": {foreign: aligned},
		"with the same offsets, but fewer records and other attributes": {foreign: func(l *writtenLog) (p []byte) {
			for _, b := range l.batches {
				h := mustParseHeader(newBatch(b.BaseOffset, 1, 0, "foreign"))
				h.LastOffsetDelta, h.Attributes = b.LastOffsetDelta, record.DeleteHorizon
				p = h.Append(p, newBatch(b.BaseOffset, 1, 0, "foreign")[record.HeaderBytes:])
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
			w := newRebuildWorkload(0)
			defer w.kernel.End()
			l := w.logs[recreatedPartition]
			w.step(func() {
				for range 8 {
					w.produce(l, 0, 3500)
				}
			})
			w.checkpoint()
			w.crash(simdisk.PowerLoss)
			for path := range w.contentsOf("data/journal-") {
				if !c.keepsJournal {
					w.machine.Remove(path)
				}
			}
			w.machine.Rewrite("data/t-3/00000000000000000000.log", func([]byte) []byte { return c.foreign(l) })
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

// The foreign batch claims offsets 0 to 8, and a later batch of the same file has 8 and 9.
func TestQuarantineItemDoesNotBeginWithinADisplacedBatch(t *testing.T) {
	w := newRebuildWorkload(0)
	defer w.kernel.End()
	l := w.logs[recreatedPartition]
	w.step(func() {
		for range 8 {
			w.produce(l, 0, 1000)
		}
	})
	w.checkpoint()
	w.crash(simdisk.PowerLoss)
	for path := range w.contentsOf("data/journal-") {
		w.machine.Remove(path)
	}
	w.machine.Rewrite("data/t-3/00000000000000000000.log", func(p []byte) []byte {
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
