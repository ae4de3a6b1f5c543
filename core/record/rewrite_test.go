package record_test

import (
	"bytes"
	"testing"

	"pgregory.net/rapid"

	"barnabas/core/record"
	"barnabas/core/record/recordtest"
)

// Retained records keep their offsets, timestamps, keys and values.
func TestWhatIsRetainedStaysAsItWas(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		b := record.NewBuilder(nil, 0, 3)
		b.SetProducer(7, 1, 100)
		count := rapid.IntRange(1, 9).Draw(t, "count")
		type row struct {
			offset     record.Offset
			time       int64
			key, value string
			deletes    bool
		}
		var rows []row
		for i := range count {
			r := row{record.Offset(40 + i), rapid.Int64Range(0, 1<<41).Draw(t, "time"), rapid.StringN(0, 5, -1).Draw(t, "key"), rapid.StringN(0, 300, -1).Draw(t, "value"), rapid.Bool().Draw(t, "deletes")}
			value := []byte(r.value)
			if r.deletes {
				value, r.value = nil, ""
			}
			b.Append(r.time, []byte(r.key), value)
			rows = append(rows, r)
		}
		p := b.Finish(40)
		h, err := record.Check(p)
		if err != nil {
			t.Fatal(err)
		}
		kept := rapid.SliceOfN(rapid.Bool(), count, count).Draw(t, "kept")
		var want []row
		greatest := record.NoTimestamp
		for i, r := range rows {
			if kept[i] {
				want = append(want, r)
				greatest = max(greatest, r.time)
			}
		}
		left, err := recordtest.Retain(nil, p[record.HeaderBytes:], &h, func(r *record.Record) bool { return kept[r.OffsetDelta] })
		if err != nil || int(left.Count) != len(want) || left.MaxTimestamp != greatest {
			t.Fatalf("%d records up to time %d, %v; want %d up to %d", left.Count, left.MaxTimestamp, err, len(want), greatest)
		}
		horizon := rapid.Int64Range(0, 1<<42).Draw(t, "horizon")
		moved, err := recordtest.Rebase(nil, left.Records, left.Count, horizon-h.BaseTimestamp)
		if err != nil {
			t.Fatal(err)
		}
		h.BaseTimestamp, h.MaxTimestamp, h.Count, h.Attributes = horizon, left.MaxTimestamp, left.Count, record.DeleteHorizon
		q := h.Append([]byte("before"), moved)[len("before"):]
		if h, err = record.Check(q); err != nil {
			t.Fatal(err)
		}
		if h.ProducerID != 7 || h.BaseSequence != 100 || h.EndOffset() != record.Offset(40+count) || h.LeaderEpoch != 3 || !h.Attributes.HasDeleteHorizon() {
			t.Errorf("the header is %+v", h)
		}
		var got []row
		if err := record.Walk(q[record.HeaderBytes:], h.Count, func(r *record.Record) error {
			got = append(got, row{h.BaseOffset + record.Offset(r.OffsetDelta), h.BaseTimestamp + r.TimestampDelta, string(r.Key), string(r.Value), r.Value == nil})
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		if len(got) != len(want) {
			t.Fatalf("%v, want %v", got, want)
		}
		for i := range got {
			if got[i] != want[i] {
				t.Errorf("%v, want %v", got[i], want[i])
			}
		}
	})
}

// Rewriting a batch from its own header and records yields the same bytes.
func TestAHeaderWritesItsBatchAgain(t *testing.T) {
	b := record.NewBuilder(nil, 8, 5)
	b.SetProducer(1<<40, 3, 17)
	b.Append(99, []byte("k"), []byte("v"))
	b.Append(98, nil, nil)
	p := b.Finish(1 << 33)
	h, err := record.Check(p)
	if err != nil {
		t.Fatal(err)
	}
	if again := h.Append(nil, p[record.HeaderBytes:]); !bytes.Equal(p, again) {
		t.Errorf("%x\n%x", p, again)
	}
}

func TestEmptyBatchesCoverEveryOffset(t *testing.T) {
	for _, end := range []record.Offset{11, 10 + 1<<31, 10 + 1<<33} {
		at := record.Offset(10)
		for p := record.AppendEmpty(nil, 10, end, 4); len(p) > 0; {
			h, err := record.Check(p)
			if err != nil || h.BaseOffset != at || h.Count != 0 || h.LeaderEpoch != 4 || h.ProducerID != record.NoProducer {
				t.Fatalf("%+v, %v, at %d", h, err, at)
			}
			at, p = h.EndOffset(), p[h.Length:]
		}
		if at != end {
			t.Errorf("end offset: got %d, want %d", at, end)
		}
	}
}
