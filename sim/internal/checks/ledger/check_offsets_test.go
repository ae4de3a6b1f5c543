package ledger

import (
	"slices"
	"testing"
)

// The records have the timestamps 10, 30, 20, 40, and the first was deleted.
func TestTimestampResponsesAreCheckedByWhatWasKnown(t *testing.T) {
	for _, test := range []struct {
		name                     string
		time, offset, got, start int64
		end                      int64 // the known end before the request
		wrong                    bool
	}{
		{"max timestamp", maxTimestampQuery, 3, 40, 1, 4, false},
		{"not the max timestamp", maxTimestampQuery, 1, 30, 1, 4, true},
		{"max timestamp known before the request", maxTimestampQuery, 1, 30, 1, 3, false},
		{"larger timestamps may be deleted", maxTimestampQuery, 2, 20, 2, 3, false},
		{"first record at or after the time", 15, 1, 30, 1, 4, false},
		{"not the first match", 15, 2, 20, 1, 4, true},
		{"log start unknown", 15, 2, 20, 1 << 62, 4, false},
		{"deleted", 5, 0, 10, 1, 4, true},
		{"wrong timestamp in the response", maxTimestampQuery, 3, 41, 1, 4, true},
	} {
		var got []string
		l := New(func(invariant, _ string) { got = append(got, invariant) }, func() int64 { return 100 })
		p := l.AddProducer(ProducerClass{Partition: testPartition, DurableAcks: true})
		for i, stamp := range []int64{10, 30, 20, 40} {
			l.Ack([]Value{l.Issue(p, stamp)}, int64(i))
		}
		l.RequestDeleteRecords(testPartition, 1)
		l.ConfirmDeleteRecords(testPartition, 1)
		before := l.Bounds(testPartition)
		before.End = test.end
		l.CheckTimestampQuery(testPartition, test.time, test.offset, test.got, before, test.start)
		if wrong := slices.Equal(got, []string{"OffsetOfTimestamp"}); wrong != test.wrong || !wrong && len(got) > 0 {
			t.Errorf("%s: %v", test.name, got)
		}
	}
}

// Until the result of deleting all records is known, any log start is valid.
func TestEverythingMayBeDeleted(t *testing.T) {
	var got []string
	l := New(func(invariant, _ string) { got = append(got, invariant) }, func() int64 { return 100 })
	p := l.AddProducer(ProducerClass{Partition: testPartition, DurableAcks: true})
	for i := range int64(5) {
		l.Ack([]Value{l.Issue(p, 90)}, i)
	}
	ended := l.RequestDeleteAllRecords(testPartition)
	l.CheckLogStart(testPartition, 2)
	ended(3)
	l.CheckLogStart(testPartition, 3)
	if len(got) > 0 {
		t.Error(got)
	}
	if l.CheckLogStart(testPartition, 4); !slices.Equal(got, []string{"StartWithoutReason"}) {
		t.Error(got)
	}
}
