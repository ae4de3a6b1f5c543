package ledger

import (
	"slices"
	"testing"
	"time"
)

// Records 0 to 9 have the timestamps 0, 100, 200 and so on, and record 8 is one second old. A
// second partition has four records, of which the second and the last are new.
func TestALogStartNeedsAReason(t *testing.T) {
	const now = 1800
	young := Partition{Topic: "young"}
	for _, test := range []struct {
		name    string
		happens func(l *Ledger)
		want    []string
	}{
		{"unchanged", func(l *Ledger) { l.CheckLogStart(testPartition, 0) }, nil},
		{"advances without a reason", func(l *Ledger) { l.CheckLogStart(testPartition, 1) }, []string{"StartWithoutReason"}},
		{"all records expired", func(l *Ledger) {
			l.SetRetention(testPartition, Retention{Age: time.Second, Bytes: -1})
			l.CheckLogStart(testPartition, 9)
		}, nil},
		{"one record not expired", func(l *Ledger) {
			l.SetRetention(testPartition, Retention{Age: time.Second, Bytes: -1})
			l.CheckLogStart(testPartition, 10)
		}, []string{"StartWithoutReason"}},
		{"enough bytes remain", func(l *Ledger) {
			l.SetRetention(testPartition, Retention{Age: -1, Bytes: 700})
			l.CheckLogStart(testPartition, 10)
		}, nil},
		{"too few bytes remain", func(l *Ledger) {
			l.SetRetention(testPartition, Retention{Age: -1, Bytes: 800})
			l.CheckLogStart(testPartition, 10)
		}, []string{"StartWithoutReason"}},
		{"deleted by size, then by age", func(l *Ledger) {
			l.SetRetention(young, Retention{Age: time.Second, Bytes: 940})
			l.CheckLogStart(young, 3)
		}, nil},
		{"deleted too early by size, although later records expired", func(l *Ledger) {
			l.SetRetention(young, Retention{Age: time.Second, Bytes: 941})
			l.CheckLogStart(young, 3)
		}, []string{"StartWithoutReason"}},
		{"requested by DeleteRecords", func(l *Ledger) {
			l.RequestDeleteRecords(testPartition, 4)
			l.CheckLogStart(testPartition, 4)
		}, nil},
		{"more deleted than requested", func(l *Ledger) {
			l.RequestDeleteRecords(testPartition, 4)
			l.CheckLogStart(testPartition, 5)
		}, []string{"StartWithoutReason"}},
		{"deleted records reappear", func(l *Ledger) {
			l.RequestDeleteRecords(testPartition, 4)
			l.ConfirmDeleteRecords(testPartition, 4)
			l.BeginFinalRead()
			l.CheckFinalRead(func(p Partition) (from, to int64) {
				if p == young {
					return 0, 4
				}
				return 3, 10
			})
		}, []string{"DeletedRecordsBack"}},
		{"records deleted during the final read", func(l *Ledger) {
			l.BeginFinalRead()
			l.RequestDeleteRecords(testPartition, 4)
			l.ConfirmDeleteRecords(testPartition, 4)
			l.CheckFinalRead(func(p Partition) (from, to int64) {
				if p == young {
					return 0, 4
				}
				return 3, 10
			})
		}, nil},
		{"a deleted topic is exempt", func(l *Ledger) {
			l.MarkPartitionDeleted(testPartition)
			l.CheckLogStart(testPartition, 10)
		}, nil},
	} {
		t.Run(test.name, func(t *testing.T) {
			var got []string
			l := New(func(invariant, _ string) { got = append(got, invariant) }, func() int64 { return now })
			p := l.AddProducer(ProducerClass{Partition: testPartition, Idempotent: true, DurableAcks: true})
			for i := range int64(10) { // 10 batches of 30 bytes, each sent twice, then 700 bytes at an unknown offset
				v := []Value{l.Issue(p, i*100)}
				l.Ack(v, i)
				l.Sent(testPartition, v, 30)
				l.Sent(testPartition, v, 30)
			}
			l.Sent(testPartition, []Value{l.Issue(p, 0)}, 700)
			q := l.AddProducer(ProducerClass{Partition: young, DurableAcks: true})
			for i, stamp := range []int64{0, now, 0, now} {
				v := []Value{l.Issue(q, stamp)}
				l.Ack(v, int64(i))
				l.Sent(young, v, 30)
			}
			l.Sent(young, []Value{l.Issue(q, 0)}, 880)
			test.happens(l)
			if !slices.Equal(got, test.want) {
				t.Errorf("got violations %v, want %v", got, test.want)
			}
		})
	}
}

// Clients choose offsets by Start, so a check that black-box runs omit would change the digest if it
// moved Start.
func TestCheckLogStartAdvanceLeavesTheStart(t *testing.T) {
	l := New(func(invariant, detail string) { t.Errorf("%s: %s", invariant, detail) }, func() int64 { return 0 })
	p := l.AddProducer(ProducerClass{Partition: testPartition, DurableAcks: true})
	l.Ack([]Value{l.Issue(p, 0)}, 0)
	l.RequestDeleteRecords(testPartition, 1)
	if isJustified := l.CheckLogStartAdvance(testPartition, 1); !isJustified || l.Start(testPartition) != 0 {
		t.Errorf("got justified %t and start %d, want true and 0", isJustified, l.Start(testPartition))
	}
}
