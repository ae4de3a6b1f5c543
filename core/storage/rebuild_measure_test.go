package storage

import (
	"fmt"
	"testing"

	"barnabas/core/record"
	"barnabas/core/storage/internal/locate"
	"barnabas/core/storage/internal/producers"
	"barnabas/core/storage/internal/segment"
)

// No checksum covers a base offset, and all markers have the same size. The file is intact up to offset
// 8 and position 500, and later has a commit marker of producer 4 that claims offset 12.
func TestRebuildDoesNotConfirmACorruptBaseOffset(t *testing.T) {
	marker := batchInfo{base: 12, end: 13, bytes: 78, producerID: 4}
	otherProducer, abort := marker, marker
	otherProducer.producerID, abort.attributes = 3, producers.AbortMarker
	for name, c := range map[string]struct {
		entries  logTail
		position uint32
		want     int
	}{
		"its entry matches":              {logTail{marker}, 900, 1},
		"it ends the log":                {nil, 900, 1},
		"the entry has another producer": {logTail{otherProducer}, 900, 0},
		"the entry is an abort":          {logTail{abort}, 900, 0},
		"it directly follows offset 7":   {nil, 500, 0},
	} {
		content := append(make([]byte, c.position), record.AppendMarker(nil, record.Marker{Committed: true}, 4, 0, 0)...)
		record.Patch(content[c.position:], 12, 0)
		x := &logRebuilder{journaled: &journaledLog{batches: c.entries, end: 13}}
		f := &locate.File{Size: int64(len(content)), End: 13, Read: func(p []byte, at int64) error {
			copy(p, content[at:])
			return nil
		}}
		f.Known = x.knownIn(f)
		got := 0
		err := f.Walk(locate.Cursor{Position: 500, Offset: 8}, func(s *locate.Span) bool {
			if s.Kind == locate.Confirmed {
				got++
			}
			return true
		})
		if got != c.want || err != nil {
			t.Errorf("%s: confirmed batches: got %d and error %v, want %d", name, got, err, c.want)
		}
	}
}

// Apache Kafka has compacted both files of the log. The second one begins at offset 600.
func TestRebuildTakesNoCorruptBaseOffsetForAGap(t *testing.T) {
	for name, c := range map[string]struct {
		bases         []record.Offset // as the first file has them
		missingBytes  int             // at the end of that file
		cleanerOffset int
		want          string
	}{
		"it overlaps a damaged batch":     {[]record.Offset{0, 599, 2}, 1, 601, "1 to 599"},
		"it overlaps the next file":       {[]record.Offset{0, 1, 600}, 0, 601, "2 to 599"},
		"a gap precedes a damaged batch":  {[]record.Offset{0, 2, 3}, 1, 601, "3 to 599"},
		"a gap precedes a partial offset": {[]record.Offset{0, 510, 511}, record.HeaderBytes - 7, 601, "511 to 599"},
		"the cleaner's offset lags":       {[]record.Offset{0, 1, 599}, 0, 5, "2 to 598"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newRebuildWorkload(0)
			w.step(func() { w.produce(w.logs[recreatedPartition], 0, 20) })
			w.checkpoint()
			w.crashAndReplaceJournal(nil)
			var first []byte
			for _, base := range c.bases {
				first = append(first, record.Empty(base, base+1, 0)...)
			}
			for path, content := range map[string][]byte{
				"t-3/00000000000000000000.log": first[:len(first)-c.missingBytes],
				"t-3/00000000000000000600.log": record.Empty(600, 601, 0),
				segment.CleanerFile:            fmt.Appendf(nil, "0\n1\nt 3 %d\n", c.cleanerOffset),
			} {
				w.machine.Remove("data/" + path)
				_ = w.machine.Create("data/"+path, content) // the name is free
			}
			w.mustOpen()
			w.checkLossListed(t, "lost: offsets "+c.want)
		})
	}
}
