package recordstream

import (
	"bytes"
	"errors"
	"io"
	"testing"

	"pgregory.net/rapid"

	"barnabas/core/compress"
	"barnabas/core/record"
	"barnabas/core/record/recordtest"
	_ "barnabas/fuzz/seeded"
)

// drawBatch returns an uncompressed batch. Some of its fields exceed the reader's buffer.
func drawBatch(t *rapid.T) ([]byte, record.Header) {
	field := func() []byte {
		n := rapid.SampledFrom([]int{-1, 0, 1, 20, 1365, 3000}).Draw(t, "size")
		if n < 0 {
			return nil
		}
		return bytes.Repeat([]byte{1, 2, rapid.Byte().Draw(t, "byte")}, n)
	}
	b := record.NewBuilder(nil, 0, 0)
	for range rapid.IntRange(1, 6).Draw(t, "records") {
		headers := []record.RecordHeader{{Key: "h", Value: field()}}[:rapid.IntRange(0, 1).Draw(t, "headers")]
		b.AppendWith(rapid.Int64Range(0, 1<<41).Draw(t, "timestamp"), field(), field(), headers)
	}
	batch := b.Finish(0)
	h, _ := record.ParseHeader(batch)
	return batch, h
}

func TestReaderAgreesWithWalk(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		batch, h := drawBatch(t)
		var r Reader
		var head Head
		r.Open(new(compress.Decoder), batch, &h)
		_ = record.Walk(batch[record.HeaderBytes:], h.Count, func(want *record.Record) error {
			if !r.Next(&head) || head.OffsetDelta != want.OffsetDelta || head.TimestampDelta != want.TimestampDelta {
				t.Fatalf("head: got %+v and error %v, want that of record %d", head, r.Err(), want.OffsetDelta)
			}
			for _, field := range [][]byte{want.Key, want.Value}[:rapid.IntRange(0, 2).Draw(t, "fields")] {
				var got []byte
				isNull := r.Field(func(p []byte) { got = append(got, p...) })
				if isNull != (field == nil) || !bytes.Equal(got, field) {
					t.Fatalf("field: got %x, want %x", got, field)
				}
			}
			return nil
		})
		if r.Next(&head) || r.Err() != nil {
			t.Fatalf("got a further record, or the error %v", r.Err())
		}
	})
}

func TestSpliceAgreesWithRetainAndRebase(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		batch, h := drawBatch(t)
		kept, shift := rapid.SliceOfN(rapid.Bool(), 6, 6).Draw(t, "kept"), rapid.Int64Range(0, 1<<42).Draw(t, "shift")
		left, _ := recordtest.Retain(nil, batch[record.HeaderBytes:], &h, func(r *record.Record) bool { return kept[r.OffsetDelta] })
		want, _ := recordtest.Rebase(nil, left.Records, left.Count, shift)
		splice := func() ([]byte, error) {
			var r Reader
			r.Open(new(compress.Decoder), batch, &h)
			return io.ReadAll(r.Splice(func() (Piece, bool) {
				for head := (Head{}); r.Next(&head); {
					if kept[head.OffsetDelta] {
						head.TimestampDelta -= shift
						return Piece{head.Append(nil, head.End-head.KeyAt), head.KeyAt, head.End}, true
					}
				}
				return Piece{}, false
			}))
		}
		if got, err := splice(); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("got %x and error %v, want %x", got, err, want)
		}
		h.Length = rapid.IntRange(record.HeaderBytes, h.Length-1).Draw(t, "truncated length")
		if _, err := splice(); !errors.Is(err, record.ErrInvalid) {
			t.Fatalf("truncated batch: got %v, want %v", err, record.ErrInvalid)
		}
	})
}
