package ledger

import "testing"

// Only the range that compaction has had time for is checked. Newer records and older tombstones
// are ignored.
func TestLeftNamesWhatCompactionShouldHaveRemoved(t *testing.T) {
	k := NewCompactionChecker()
	written := []KeyedRecord{
		{Offset: 0, Key: "a", Value: "1"},
		{Offset: 1, Key: "b", Deletes: true},
		{Offset: 2, Key: "a", Value: "2"},
		{Offset: 3, Key: "c", Deletes: true},
		{Offset: 4, Key: "a", Value: "3"},
	}
	for _, r := range written {
		k.RecordWrite(r, 0)
	}
	for _, x := range []struct {
		read []KeyedRecord
		want string
	}{
		{[]KeyedRecord{written[1], written[2], written[4]}, ""},
		{written, "a still stands at offset 0, and was replaced at 2"},
		{written[1:], "the deletion of c still stands at offset 3"},
	} {
		if got := k.FindUncompacted(x.read, 2, 4); got != x.want {
			t.Errorf("of %+v it says %q, want %q", x.read, got, x.want)
		}
	}
}
