package ledger

import (
	"slices"
	"testing"
)

// The records have the timestamps 10, 30, 20, 40.
func TestTimestampLookupsAreChecked(t *testing.T) {
	for _, test := range []struct {
		name                      string
		stamp, offset, got, start int64
		wrong                     bool
	}{
		{"exact match", 30, 1, 30, 0, false},
		{"first record at or after the time", 15, 1, 30, 0, false},
		{"record too old", 30, 2, 20, 0, true},
		{"not the first match", 15, 2, 20, 0, true},
		{"wrong timestamp in the response", 30, 1, 31, 0, true},
		{"no match", 50, -1, -1, 0, false},
		{"no match returned although one exists", 40, -1, -1, 0, true},
		{"first match may be deleted", 15, 2, 20, 2, false},
	} {
		var got []string
		l := New(func(invariant, _ string) { got = append(got, invariant) }, func() int64 { return 100 })
		p := l.AddProducer(ProducerClass{Partition: testPartition, DurableAcks: true})
		for i, stamp := range []int64{10, 30, 20, 40} {
			l.Ack([]Value{l.Issue(p, stamp)}, int64(i))
		}
		l.CheckTimestampLookup(testPartition, test.stamp, test.offset, test.got, test.start)
		if wrong := slices.Equal(got, []string{"OffsetOfTimestamp"}); wrong != test.wrong || !wrong && len(got) > 0 {
			t.Errorf("%s: %v", test.name, got)
		}
	}
}

func TestTimestampBelongsToAnExistingRecord(t *testing.T) {
	l := New(func(string, string) {}, func() int64 { return 100 })
	if _, ok := l.SampleTimestamp(testPartition, 3); ok {
		t.Error("got a timestamp for an empty partition")
	}
	p := l.AddProducer(ProducerClass{Partition: testPartition, DurableAcks: true})
	for i, stamp := range []int64{10, 30, 20} {
		l.Ack([]Value{l.Issue(p, stamp)}, int64(i))
	}
	l.RequestDeleteRecords(testPartition, 1)
	l.CheckLogStart(testPartition, 1)
	seen := map[int64]bool{}
	for draw := range uint64(10) {
		stamp, ok := l.SampleTimestamp(testPartition, draw)
		seen[stamp] = ok
	}
	if len(seen) != 2 || !seen[30] || !seen[20] {
		t.Error(seen)
	}
}
