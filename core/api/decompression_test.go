package api_test

import (
	"strings"
	"testing"

	"barnabas/core/config"
	"barnabas/core/protocol"
)

// The limit on incoming batches does not apply to stored ones, which may have been written under
// another limit or by Kafka.
func TestStoredBatchesAreSearchedHoweverMuchTheyHold(t *testing.T) {
	r := newHarness(t)
	r.createTopic("t", 1)
	r.mustProduce("t", compressed(batch(strings.Repeat("a", 9000), "b"), 4))
	r.crash(false)
	pairs := []config.Pair{{Name: "decompressed.max.bytes", Value: "1024"}}
	var err error
	if r.config, _, err = config.Parse(pairs); err != nil {
		t.Fatal(err)
	}
	r.start()
	row := r.request(listOffsets("t", 1010), 7).(*protocol.ListOffsetsResponse).Topics[0].Partitions[0]
	if row.ErrorCode != protocol.ErrNone || row.Offset != 1 || row.Timestamp != 1010 {
		t.Errorf("the second record: %+v", row)
	}
	rejected := firstProduceResult(r.request(produce("t", 1, compressed(batch(strings.Repeat("a", 9000)), 4), 12), 12))
	if rejected.ErrorCode != protocol.ErrMessageTooLarge || !strings.Contains(rejected.ErrorMessage.Value, "decompressed.max.bytes") {
		t.Errorf("a new batch: %+v", rejected)
	}
}

// Kafka limits the compressed size of a batch, not its decompressed size.
func TestMuchThatCompressesWellIsTaken(t *testing.T) {
	r := newHarness(t)
	r.createTopic("t", 1)
	text := strings.Repeat("some text that repeats itself, and again", 1_000_000)
	if base := r.mustProduce("t", compressed(batch(text), 4)); base != 0 {
		t.Errorf("base offset: got %d, want 0", base)
	}
}
