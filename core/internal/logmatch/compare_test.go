package logmatch

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"barnabas/core/internal/recordstream"
	"barnabas/core/record"
	_ "barnabas/fuzz/seeded"
)

// testLog has the batch of each offset, or nil for a corrupt one.
type testLog struct {
	batches [][]byte
	reads   int
}

func (l *testLog) read(from, _ record.Offset) ([]byte, record.Offset, error) {
	l.reads++
	return l.batches[from], from + 1, nil
}

func (l *testLog) end() record.Offset { return record.Offset(len(l.batches)) }

func (l *testLog) skipCorrupt(offset record.Offset) record.Offset {
	for offset > 0 && l.batches[offset-1] == nil {
		offset--
	}
	return offset
}

// The states of a batch.
const (
	intact = iota
	rewritten
	emptied
	corrupt
)

func (l *testLog) add(count int, value string, state int) {
	b := record.NewBuilder(nil, 0, 1)
	for i := range count {
		b.Append(0, nil, fmt.Append(nil, value, i))
	}
	p := b.Finish(l.end())
	switch state {
	case rewritten:
		h, _ := record.ParseHeader(p)
		h.Attributes, h.MaxTimestamp = h.Attributes|record.DeleteHorizon, int64(l.reads)
		p = h.Append(nil, p[record.HeaderBytes:])
	case emptied:
		p = record.AppendEmpty(nil, l.end(), l.end()+record.Offset(count), 1)
	case corrupt:
		p = nil
	}
	for range count {
		l.batches = append(l.batches, p)
	}
}

// Compaction and corruption never look like a difference, and a difference is traced back to the last
// batch of which both logs have records.
func TestCompareFindsTheFork(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		own, other := &testLog{}, &testLog{reads: 1} // which gives rewritten batches different checksums
		size, state := rapid.IntRange(1, 4), rapid.IntRange(intact, corrupt)
		var want Result
		for range rapid.IntRange(0, 20).Draw(t, "common batches") {
			count, ours, theirs := size.Draw(t, "size"), state.Draw(t, "ours"), state.Draw(t, "theirs")
			own.add(count, "common", ours)
			other.add(count, "common", theirs)
			if ours <= rewritten && theirs <= rewritten {
				want.EqualEnd = own.end()
			}
		}
		for range rapid.IntRange(0, 5).Draw(t, "forked batches") {
			own.add(size.Draw(t, "size"), "own", rapid.IntRange(intact, rewritten).Draw(t, "ours"))
			want.Differs = true
		}
		for other.end() < own.end() {
			other.add(size.Draw(t, "size"), "other", intact)
		}
		got, err := Compare(own.read, other.read, 0, own.end(), own.skipCorrupt, recordstream.CompareShared)
		if err != nil || got.Differs != want.Differs || got.EqualEnd != want.EqualEnd {
			t.Fatalf("got %+v, %v, want %+v", got, err, want)
		}
	})
}

func TestCompareReadsOnlyTheSuffix(t *testing.T) {
	for _, c := range []struct {
		suffix   int
		state    int
		want     Result
		maxReads int
	}{
		{0, intact, Result{EqualEnd: 10_000}, 1},
		{10, intact, Result{EqualEnd: 10_000, Differs: true}, 40},
		{10, rewritten, Result{EqualEnd: 10_000, Differs: true}, 40},
		{10, emptied, Result{EqualEnd: 10_000, IsCompactedAway: true}, 40},
		{1000, emptied, Result{EqualEnd: 10_000, IsCompactedAway: true}, 1150},
		{10, corrupt, Result{EqualEnd: 10_000}, 140},
	} {
		own, other := &testLog{}, &testLog{}
		for range 1000 {
			own.add(10, "common", intact)
			other.add(10, "common", intact)
		}
		for range c.suffix {
			own.add(10, "own", intact)
			other.add(10, "other", c.state)
		}
		got, err := Compare(own.read, other.read, 0, own.end(), own.skipCorrupt, recordstream.CompareShared)
		if err != nil || got != c.want || other.reads > c.maxReads {
			t.Errorf("%+v: got %+v, %v after %d reads", c, got, err, other.reads)
		}
	}
}

func TestCompareReadsOneBatchBeforeACorruptSuffix(t *testing.T) {
	own, other := &testLog{}, &testLog{}
	for _, state := range []int{intact, corrupt} {
		for range 1000 {
			own.add(10, "common", state)
			other.add(10, "common", intact)
		}
	}
	got, err := Compare(own.read, other.read, 0, own.end(), own.skipCorrupt, recordstream.CompareShared)
	if want := (Result{EqualEnd: 10_000}); err != nil || got != want || other.reads != 1 {
		t.Errorf("got %+v, %v after %d reads, want %+v after 1", got, err, other.reads, want)
	}
}
