package ledger

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestLastCopy(t *testing.T) {
	const segment = "t-0/00000000000000000000.log"
	batch := buildBatch(0, payload(testValue(0)))
	corrupt := slices.Clone(batch)
	corrupt[len(corrupt)-2] ^= 1
	journal := func(isTruncated bool) fakeDir {
		j := newJournalBuilder()
		j.create(1, "t-0")
		if j.append(1, 0, testValue(0)); isTruncated {
			j.commit(entryTruncate, 1, 0, 0, "", nil)
		}
		return j.fakeDir
	}
	retain := func(age time.Duration) func(*Ledger) {
		return func(l *Ledger) { l.SetRetention(testPartition, Retention{Age: age, Bytes: -1}) }
	}
	saved := slices.Concat([]byte{byte(len(segment))}, []byte(segment), make([]byte, 16), batch, make([]byte, blockBytes-len(batch)))
	saved = append(binary.BigEndian.AppendUint32(nil, checksum(saved)), saved...)
	runs := []Run{{First: testValue(0), Count: 1}}
	for name, c := range map[string]struct {
		disk    fakeDir
		objects []*Object
		release func(*Ledger)
		isLost  bool
	}{
		"nowhere":               {isLost: true},
		"segment":               {disk: fakeDir{segment: batch}},
		"corrupt":               {disk: fakeDir{segment: corrupt}, isLost: true},
		"after a corrupt batch": {disk: fakeDir{segment: slices.Concat(corrupt, batch)}},
		"other offset":          {disk: fakeDir{segment: buildBatch(1, payload(testValue(0)))}, isLost: true},
		"other record":          {disk: fakeDir{segment: buildBatch(0, payload(testValue(1)))}, isLost: true},
		"torn by a repair":      {disk: fakeDir{segment: corrupt, "repair-blocks": saved}},
		"quarantine":            {disk: fakeDir{"quarantine-1": batch}},
		"stray":                 {disk: fakeDir{"t-0.1-stray/00000000000000000000.log": batch}},
		"journal":               {disk: journal(false)},
		"truncated in journal":  {disk: journal(true), isLost: true},
		"store":                 {objects: []*Object{{Runs: runs}}},
		"deleted records":       {release: func(l *Ledger) { l.RequestDeleteRecords(testPartition, 1) }},
		"deleted topic":         {release: func(l *Ledger) { l.MarkPartitionDeleted(testPartition) }},
		"blackout":              {release: func(l *Ledger) { l.ForgetFrom(testPartition, 0) }},
		"expired":               {release: retain(time.Second)},
		"not expired":           {release: retain(time.Hour), isLost: true},
	} {
		got := violationsOf(func(l *Ledger) {
			producer := l.AddProducer(ProducerClass{Partition: testPartition, DurableAcks: true})
			if l.Ack([]Value{l.Issue(producer, 0)}, 0); c.release != nil {
				c.release(l)
			}
			copies := NewCopies(l, slices.Values([]Image{fakeDir{}.image(), c.disk.image()}), slices.Values(c.objects))
			copies.CheckAll("now")
			copies.CheckRemoved(runs, "", "now")
		})
		var want []string
		if c.isLost {
			want = []string{"LastCopyRemoved", "LastCopyRemoved"}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

func TestRemovingManySegmentsTakesLinearReads(t *testing.T) {
	const segments, lost = 1000, 700
	name := func(i int) string { return fmt.Sprintf("t-0/%020d.log", i) }
	disk, reads := fakeDir{}, 0
	violationsOf(func(l *Ledger) {
		producer := l.AddProducer(ProducerClass{Partition: testPartition, DurableAcks: true})
		var runs []Run
		for i := range segments {
			value := l.Issue(producer, 0)
			l.Ack([]Value{value}, int64(i))
			disk[name(i)] = buildBatch(int64(i), payload(value))
			runs = append(runs, Run{Base: int64(i), First: value, Count: 1})
		}
		image := disk.image()
		read := image.Read
		image.Read = func(name string) ([]byte, bool) { reads++; return read(name) }
		copies := NewCopies(l, slices.Values([]Image{fakeDir{}.image(), image}), slices.Values([]*Object{}))
		for i := range segments {
			if i == lost { // the remembered listing still has the file
				delete(disk, name(i))
			}
			if hasCopy := copies.CheckRemoved(runs[i:i+1], "t-0", "now"); hasCopy != (i != lost) {
				t.Errorf("segment %d has a copy: got %v", i, hasCopy)
			}
		}
	})
	if reads > 100*segments {
		t.Errorf("reads: got %d, want at most %d", reads, 100*segments)
	}
}

func TestATruncationDoesNotHideLaterAppends(t *testing.T) {
	j := newJournalBuilder()
	j.create(1, "t-0")
	j.append(1, 0, testValue(0))
	j.commit(entryTruncate, 1, 1, 1, "", nil)
	j.append(1, 1, testValue(1))
	got := violationsOf(func(l *Ledger) {
		producer := l.AddProducer(ProducerClass{Partition: testPartition, DurableAcks: true})
		l.Ack([]Value{l.Issue(producer, 0), l.Issue(producer, 0)}, 0)
		NewCopies(l, slices.Values([]Image{j.image()}), slices.Values([]*Object{})).CheckAll("now")
	})
	if len(got) > 0 {
		t.Errorf("got %v, want no violation", got)
	}
}
