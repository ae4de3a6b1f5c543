package ledger

import (
	"slices"
	"testing"
)

// ackTwo acknowledges testValue(0) and testValue(1) at offsets 0 and 1.
func ackTwo(l *Ledger) {
	producer := l.AddProducer(ProducerClass{Partition: testPartition, DurableAcks: true})
	l.Ack([]Value{l.Issue(producer, 0), l.Issue(producer, 0)}, 0)
}

func diskWithValues(values ...Value) DiskContents {
	log := &Log{Name: testPartition.String(), End: int64(len(values))}
	for offset, v := range values {
		log.Runs = append(log.Runs, Run{int64(offset), v, 1})
	}
	return DiskContents{Logs: map[uint64]*Log{1: log}}
}

func TestUncleanElectionKeepsTheCommonPrefix(t *testing.T) {
	for name, c := range map[string]struct {
		elected DiskContents
		want    int64
	}{
		"new disk":  {DiskContents{}, 0},
		"shorter":   {diskWithValues(testValue(0)), 1},
		"divergent": {diskWithValues(testValue(0), testValue(7), testValue(8)), 1},
		"complete":  {diskWithValues(testValue(0), testValue(1)), 2},
	} {
		violationsOf(func(l *Ledger) {
			ackTwo(l)
			if got := l.AdoptLog(testPartition, c.elected); got != c.want {
				t.Errorf("%s: first lost offset: got %d, want %d", name, got, c.want)
			}
		})
	}
}

func TestLostRecordsMustBeSetAside(t *testing.T) {
	for name, c := range map[string]struct {
		disk      fakeDir
		deletedTo int64
		want      []string
	}{
		"removed":        {want: []string{"LastCopyRemoved"}},
		"another record": {disk: fakeDir{"quarantine-1": buildBatch(1, payload(testValue(0)))}, want: []string{"LastCopyRemoved"}},
		"quarantined":    {disk: fakeDir{"quarantine-1": buildBatch(1, payload(testValue(1)))}},
		"deleted":        {deletedTo: 2},
	} {
		got := violationsOf(func(l *Ledger) {
			ackTwo(l)
			lost := l.RequiredFrom(testPartition, 1, diskWithValues(testValue(0), testValue(1)))
			l.ForgetFrom(testPartition, 1)
			l.RequestDeleteRecords(testPartition, c.deletedTo)
			NewCopies(l, nil, slices.Values([]*Object{})).CheckSetAside(lost, c.disk.image(), "broker 1")
		})
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

func TestCorruptionReleasesOnlyTheRecordsThatItHit(t *testing.T) {
	const segment = "t-0/00000000000000000000.log"
	first := buildBatch(0, payload(testValue(0)))
	before := slices.Concat(first, buildBatch(1, payload(testValue(1))))
	after := slices.Clone(before)
	after[len(first)-2] ^= 1
	for _, isRemoved := range []bool{false, true} {
		disk := fakeDir{segment: after}
		if isRemoved {
			disk = fakeDir{}
		}
		got := violationsOf(func(l *Ledger) {
			ackTwo(l)
			copies := NewCopies(l, slices.Values([]Image{disk.image()}), slices.Values([]*Object{}))
			copies.ReleaseCorrupted(before, after)
			copies.CheckAll("now")
		})
		if (len(got) > 0) != isRemoved {
			t.Errorf("file removed: %t; got violations %v", isRemoved, got)
		}
	}
}

func TestUncleanLeaderThatMissedADeletionOwesOnlyItsLocalRecords(t *testing.T) {
	violationsOf(func(l *Ledger) {
		ackTwo(l)
		p, elected := l.stateOf(testPartition), diskWithValues(testValue(0), testValue(1))
		p.start, elected.Logs[1].LocalStart = 2, 1
		l.AdoptLog(testPartition, elected)
		if p.start != 1 {
			t.Errorf("first required offset: got %d, want 1", p.start)
		}
	})
}
