package storage

import (
	"testing"

	"barnabas/core/storage/internal/producers"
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
		s, found := &logSegment{end: 8, size: 500}, abandonedBatch{batchInfo: marker}
		found.position = c.position
		x := &logRebuilder{
			journaled: &journaledLog{batches: c.entries, end: 13}, knownEnd: 13,
			rest: map[*logSegment][]abandonedBatch{s: {found}},
		}
		if got := len(x.confirmedRest(s, 13)); got != c.want {
			t.Errorf("%s: confirmed batches: got %d, want %d", name, got, c.want)
		}
	}
}
