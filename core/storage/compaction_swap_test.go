package storage

import (
	"encoding/hex"
	"testing"

	"barnabas/core/storage/internal/journal"
)

// The entry is an on-disk format. These bytes must never change.
func TestTheEntryOfAReplacementIsFrozen(t *testing.T) {
	r := &replacement{
		cleanEnd: 0x11, offsetMapEnd: 0x22, replaced: []segmentKey{{0x33, 0}, {0x44, 5}},
		segment: &logSegment{
			base: 0x33, end: 0x66, generation: 7, size: 0x88, firstTimestamp: 0x99, maxTimestamp: 0xaa, maxTimestampOffset: 0xbb, replacedTimestamp: 0xcc,
			indexSums: indexSums{1, 2, 3, 4},
		},
	}
	e := r.entry()
	const want = "0000000000000011" + "0000000000000022" + "0002" +
		"0000000000000033" + "00000000" + "0000000000000044" + "00000005" +
		"00000007" + "00000088" + "0000000000000099" + "00000000000000aa" + "00000000000000bb" + "00000000000000cc" +
		"00000001" + "00000002" + "00000003" + "00000004"
	if got := hex.EncodeToString(e.Body); got != want || e.Kind != 13 || e.Base != 0x33 || e.End != 0x66 {
		t.Errorf("kind %d, [%d, %d), body\n%s, want\n%s", e.Kind, e.Base, e.End, got, want)
	}
	again, err := decodeReplacement(&e)
	if err != nil || hex.EncodeToString(again.entry().Body) != want || !again.segment.hasGenerationName || !again.segment.sealed {
		t.Errorf("decoded as %+v, %v", again, err)
	}
	for n := range e.Body {
		if _, err := decodeReplacement(&journal.Entry{Kind: journal.Replaced, Body: e.Body[:n]}); err == nil {
			t.Errorf("a %d-byte prefix was accepted as an entry", n)
		}
	}
	moved := (&replacement{cleanEnd: 1, offsetMapEnd: 2}).entry()
	if got := hex.EncodeToString(moved.Body); got != "0000000000000001"+"0000000000000002"+"0000" {
		t.Errorf("an entry that replaces nothing is %s", got)
	}
}
