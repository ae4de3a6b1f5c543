package ledger

import (
	"encoding/binary"
	"maps"
	"slices"
	"testing"
)

func TestOnlyUndeclaredCorruptionMayLoseRecords(t *testing.T) {
	const corruptSequence = 3
	for name, c := range map[string]struct {
		isCorrupt bool
		declared  uint64 // what the last commit declares synced
		wantEnds  []int64
	}{
		"intact":     {false, 0, nil},
		"undeclared": {true, corruptSequence - 1, []int64{1}},
		"declared":   {true, corruptSequence, nil},
	} {
		t.Run(name, func(t *testing.T) {
			m := newJournalBuilder()
			m.create(1, "orders-0")
			m.append(1, 0, testValue(0))
			payloadAt := m.append(1, 1, testValue(1))
			m.append(1, 2, testValue(2))
			last := m.fakeDir[segmentName(1)][m.append(1, 3, testValue(3))-commitHeaderBytes:]
			binary.BigEndian.PutUint64(last[80:], c.declared)
			binary.BigEndian.PutUint32(last[124:], checksum(last[:124]))

			stored := maps.Clone(m.fakeDir)
			if c.isCorrupt {
				stored[segmentName(1)] = slices.Clone(stored[segmentName(1)])
				stored[segmentName(1)][payloadAt] ^= 1
			}
			var ends []int64
			for _, log := range LostToUndeclaredCorruption(stored.image(), m.image()) {
				ends = append(ends, log.End)
			}
			if !slices.Equal(ends, c.wantEnds) {
				t.Errorf("ends of the shortened logs: got %v, want %v", ends, c.wantEnds)
			}
		})
	}
}
