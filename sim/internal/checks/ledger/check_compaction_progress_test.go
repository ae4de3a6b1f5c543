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
		{written, "key a is still at offset 0, although superseded at 2"},
		{written[1:], "the tombstone of key c is still at offset 3"},
	} {
		if got := k.FindUncompacted(x.read, 2, 4); got != x.want {
			t.Errorf("records %+v: got %q, want %q", x.read, got, x.want)
		}
	}
}
