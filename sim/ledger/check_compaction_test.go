package ledger

import (
	"slices"
	"testing"
)

// Offsets 0 to 3 hold a=1, b=1, a=2, and a tombstone for b that was written at time 30.
func TestACompactedLogIsJudged(t *testing.T) {
	a1, b1, a2 := KeyedRecord{Offset: 0, Key: "a", Value: "1"}, KeyedRecord{Offset: 1, Key: "b", Value: "1"}, KeyedRecord{Offset: 2, Key: "a", Value: "2"}
	noB := KeyedRecord{Offset: 3, Key: "b", Deletes: true}
	k := NewCompactionChecker()
	for i, r := range []KeyedRecord{a1, b1, a2, noB} {
		k.RecordWrite(r, int64(10*i))
	}
	other := KeyedRecord{Offset: 2, Key: "a", Value: "3"}
	for name, c := range map[string]struct {
		read  []KeyedRecord
		after int64
		want  []string
	}{
		"everything is there":            {[]KeyedRecord{a1, b1, a2, noB}, 0, nil},
		"only the newest of each key":    {[]KeyedRecord{a2, noB}, 0, nil},
		"the deletion was due to go":     {[]KeyedRecord{a2}, 30, nil},
		"the deletion went too early":    {[]KeyedRecord{a2}, 29, []string{"DeletionGoneEarly"}},
		"the deleted record is back":     {[]KeyedRecord{b1, a2}, 30, []string{"DeletedKeyBack"}},
		"the newest record is gone":      {[]KeyedRecord{a1, noB}, 0, []string{"CompactionLostKey"}},
		"a record has another value":     {[]KeyedRecord{other, noB}, 0, []string{"CompactedRecordChanged"}},
		"records are not in their order": {[]KeyedRecord{noB, a2}, 0, []string{"CompactedRecordChanged"}},
	} {
		var got []string
		right := k.Check(c.read, c.after, func(invariant, _ string) { got = append(got, invariant) })
		if !slices.Equal(got, c.want) || right != (len(c.want) == 0) {
			t.Errorf("%s: %v is reported, want %v", name, got, c.want)
		}
	}
}
