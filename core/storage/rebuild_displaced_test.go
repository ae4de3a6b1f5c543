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
