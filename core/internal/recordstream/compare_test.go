package recordstream

import (
	"bytes"
	"testing"

	"barnabas/core/compress"
	"barnabas/core/record"
)

type comparedRecord struct {
	timestamp  int64
	key, value []byte
	headers    []record.RecordHeader
}

// compactedBatch returns a batch of the records, of which those with a bit in kept remain. Its base
// timestamp is changed too, as for a delete horizon.
func compactedBatch(t *testing.T, records []comparedRecord, kept uint, codec compress.Codec) []byte {
	b := record.NewBuilder(nil, 0, 0)
	for _, r := range records {
		b.AppendWith(r.timestamp, r.key, r.value, r.headers)
	}
	batch := b.Finish(0)
	h, _ := record.ParseHeader(batch)
	var r Reader
	var plain []byte
	r.Open(new(compress.Decoder), batch, &h)
	h.Count, h.BaseTimestamp, h.Attributes = 0, h.BaseTimestamp+int64(kept), record.Attributes(codec)
	for head := (Head{}); r.Next(&head); {
		if kept&(1<<head.OffsetDelta) != 0 {
			h.Count++
			head.TimestampDelta -= int64(kept)
			plain = append(head.Append(plain, head.End-head.KeyAt), batch[record.HeaderBytes:][head.KeyAt:head.End]...)
		}
	}
	if codec == 0 {
		return h.Append(nil, plain)
	}
	encoded, err := new(compress.Encoder).Append(nil, codec, 3, bytes.NewReader(plain), int64(len(plain)), 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	return h.Append(nil, encoded)
}

func TestCompareSharedSeesEachPartOfARecord(t *testing.T) {
	withMiddle := func(change func(*comparedRecord)) []comparedRecord {
		r := comparedRecord{1000, []byte("key"), []byte{}, []record.RecordHeader{{Key: "h", Value: []byte("v")}}}
		changed := r
		change(&changed)
		return []comparedRecord{r, changed, r}
	}
	original := withMiddle(func(*comparedRecord) {})
	for name, other := range map[string][]comparedRecord{
		"nothing":   original,
		"timestamp": withMiddle(func(r *comparedRecord) { r.timestamp++ }),
		"key":       withMiddle(func(r *comparedRecord) { r.key = []byte("KEY") }),
		"tombstone": withMiddle(func(r *comparedRecord) { r.value = nil }),
		"boundary":  withMiddle(func(r *comparedRecord) { r.key, r.value = []byte("ke"), []byte("y") }),
		"header":    withMiddle(func(r *comparedRecord) { r.headers = []record.RecordHeader{{Key: "h"}} }),
	} {
		for subsets := range uint(64) {
			ours, theirs := subsets&7, subsets>>3
			shares, differs := CompareShared(compactedBatch(t, original, ours, 0), compactedBatch(t, other, theirs, compress.Zstd))
			if shares != (ours&theirs != 0) || differs != (name != "nothing" && ours&theirs&2 != 0) {
				t.Errorf("changed %s, records %03b and %03b: got shares %t and differs %t", name, ours, theirs, shares, differs)
			}
		}
	}
}

func TestCompareSharedFindsNothingInAnUndecodableBatch(t *testing.T) {
	batch := compactedBatch(t, []comparedRecord{{key: []byte("key")}}, 1, compress.Zstd)
	h, _ := record.ParseHeader(batch)
	if shares, differs := CompareShared(batch, h.Append(nil, []byte("not zstd"))); shares || differs {
		t.Errorf("got shares %t and differs %t, want neither", shares, differs)
	}
}
