package ledger

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// buildObject returns an object of one chunk with the offsets 5 and 6, whose name has epoch 0.
func buildObject(secondEpoch uint32) (name string, content []byte) {
	be := binary.BigEndian
	first, second := buildBatch(5, payload(Value{0, 0})), buildBatch(6, payload(Value{0, 1}))
	be.PutUint32(second[12:], secondEpoch)
	batches := slices.Concat(first, second)
	trailer := append(be.AppendUint16(nil, trailerVersion), make([]byte, 16+4)...) // topic ID and partition
	trailer = be.AppendUint64(be.AppendUint32(trailer, 1), 5)
	trailer = be.AppendUint32(append(trailer, make([]byte, 8+8)...), checksum(batches)) // position and timestamp
	trailer = append(trailer, make([]byte, 4+4)...)                                     // no aborts, no snapshot
	name = fmt.Sprintf("cluster/%s/0/%020d-5-0-0-%d-%08x-%08x", strings.Repeat("A", 22), 7, len(batches), be.Uint32(first[17:]), checksum(trailer))
	return name, append(batches, trailer...)
}

func TestParseObjectRejectsAnyChange(t *testing.T) {
	name, content := buildObject(0)
	o, err := ParseObject(name, content)
	if err != nil || o.Base != 5 || o.End != 7 || !slices.Equal(o.Runs, []Run{{5, Value{0, 0}, 2}}) {
		t.Fatalf("got %+v and %v", o, err)
	}
	for i := range content {
		changed := slices.Clone(content)
		changed[i] ^= 1
		if _, err := ParseObject(name, changed); err == nil {
			t.Errorf("a wrong bit in byte %d was accepted", i)
		}
	}
	for _, change := range [][2]string{{"7-5-", "8-5-"}, {"-5-0-", "-4-0-"}, {"-5-0-0-", "-5-0-1-"}, {"/0/", "/1/"}} {
		if _, err := ParseObject(strings.Replace(name, change[0], change[1], 1), content); err == nil {
			t.Errorf("a name with %s instead of %s was accepted", change[1], change[0])
		}
	}
	if _, err := ParseObject(buildObject(1)); err == nil {
		t.Error("batches of two leader epochs were accepted")
	}
}

func TestCoveredEndDependsOnTheLeaderEpoch(t *testing.T) {
	var s StoredPartition
	for _, o := range []*Object{
		{Name: "after a gap", Base: 40, End: 50, Epoch: 2},
		{Name: "overlapping", Base: 15, End: 30, Epoch: 2},
		{Name: "first", Base: 10, End: 20, Epoch: 2},
		{Name: "diverged", Base: 30, End: 40, Epoch: 1},
		{Name: "marker", End: 12, Epoch: 2, IsMarker: true},
	} {
		s.Add(o)
	}
	for epoch, want := range []int64{12, 12, 30, 0} {
		if got := s.CoveredEnd(0, int32(epoch)); got != want {
			t.Errorf("epoch %d: got %d, want %d", epoch, got, want)
		}
	}
	if s.Remove("first"); s.CoveredEnd(0, 2) != 12 {
		t.Errorf("without the first object: got %d, want 12", s.CoveredEnd(0, 2))
	}
}
