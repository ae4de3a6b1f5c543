package ledger

import (
	"slices"
	"testing"
)

// Offsets 0 to 3 hold a=1, b=1, a=2, and a tombstone for b that was written at time 30.
func TestCompactedLogIsChecked(t *testing.T) {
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
		"nothing compacted":                  {[]KeyedRecord{a1, b1, a2, noB}, 0, nil},
		"only the latest record of each key": {[]KeyedRecord{a2, noB}, 0, nil},
		"expired tombstone removed":          {[]KeyedRecord{a2}, 30, nil},
		"tombstone removed too early":        {[]KeyedRecord{a2}, 29, []string{"DeletionGoneEarly"}},
		"deleted record reappears":           {[]KeyedRecord{b1, a2}, 30, []string{"DeletedKeyBack"}},
		"latest record missing":              {[]KeyedRecord{a1, noB}, 0, []string{"CompactionLostKey"}},
		"record value changed":               {[]KeyedRecord{other, noB}, 0, []string{"CompactedRecordChanged"}},
		"records out of order":               {[]KeyedRecord{noB, a2}, 0, []string{"CompactedRecordChanged"}},
	} {
		var got []string
		right := k.Check(c.read, c.after, func(invariant, _ string) { got = append(got, invariant) })
		if !slices.Equal(got, c.want) || right != (len(c.want) == 0) {
			t.Errorf("%s: got violations %v, want %v", name, got, c.want)
		}
	}
}
