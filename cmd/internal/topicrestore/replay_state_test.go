package topicrestore

import (
	"math"
	"reflect"
	"testing"
)

func TestStoredStateStaysReadable(t *testing.T) {
	const sample = "barnabas-copy-1 librdkafka gICAgICAgIAQgKDxwrE0B4QHAgACBQoUAwmAgICAgCCAgICAgCCBgICAgCAArAKUEJp3."
	want := &replayState{
		nonce: 1 << 60, began: 1800000000000, round: 7, records: 900, partitioner: "librdkafka",
		ranges: []sourceRange{{0, 2, 5, 10, 20}, {3, 9, 1 << 40, 1 << 40, 1<<40 + 1}}, bounds: []int64{0, 300},
	}
	if got := want.encode(); got != sample || len(got) > want.maxEncodedBytes() {
		t.Errorf("encoded: got %q, want %q, in at most %d bytes", got, sample, want.maxEncodedBytes())
	}
	if got, err := decodeState(sample + "the stale page of a longer state."); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("decoded: got %+v and %v, want %+v", got, err, want)
	}
	for i := range len(sample) - 1 {
		if _, err := decodeState(sample[:i]); err == nil {
			t.Errorf("the first %d bytes pass as a state", i)
		}
	}
}

func TestEachRoundHasItsOwnProducerEpoch(t *testing.T) {
	seen := map[[2]int64]bool{}
	for round := range int64(2*math.MaxInt16 + 2) {
		id, epoch := (&replayState{round: round}).producer()
		key := [2]int64{id, int64(epoch)}
		if seen[key] || epoch < 0 || !isRestoreProducer(id) {
			t.Fatalf("round %d: got producer %d and epoch %d, which are invalid or were used before", round, id, epoch)
		}
		seen[key] = true
	}
}
