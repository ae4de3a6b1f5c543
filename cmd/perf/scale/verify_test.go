//go:build linux

package main

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/fuzz/harness"
)

func TestVerifierFindsLostRecords(t *testing.T) {
	batch := func(offset uint64, round, index int) []byte {
		b := appendStamped(nil, newBatch(harness.NoProducer, minBatchBytes), round, index)
		binary.BigEndian.PutUint64(b, offset)
		return b
	}
	corrupt := batch(1, 1, 0)
	corrupt[harness.RecordsAt+10] ^= 1
	for _, c := range []struct {
		name string
		log  [][]byte
		want string
	}{
		{"complete", [][]byte{batch(0, 0, 0), batch(1, 1, 0)}, "<nil>"},
		{"truncated", [][]byte{batch(0, 0, 0)}, "acknowledged batches: got 1, want 2"},
		{"reordered", [][]byte{batch(0, 1, 0), batch(1, 0, 0)}, "acknowledged batches: got 0, want 2"},
		{"gap", [][]byte{batch(1, 1, 0)}, "got offset 1 with round 1 of partition index 0"},
		{"other partition", [][]byte{batch(0, 0, 7)}, "got offset 0 with round 0 of partition index 7"},
		{"corrupt", [][]byte{batch(0, 0, 0), corrupt}, "corrupt batch"},
	} {
		v := &verifier{topics: &topics{run: &run{}, offsets: [][]int64{{0}, {1}}}, positions: []int64{0}, found: []int{0}}
		err := v.read(0, &kmsg.FetchResponseTopicPartition{RecordBatches: slices.Concat(c.log...), HighWatermark: int64(len(c.log))})
		if got := fmt.Sprint(err); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
