package metadata

import (
	"os"
	"testing"

	"barnabas/core/internal/history"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// The sample is the snapshot that recover-directory of 0.8 wrote for a broker with the tiered topic
// "events", after an earlier rebuild had lost the journal. It must never be rewritten, because later
// releases must find its facts.
func TestNewHistorySampleLoads(t *testing.T) {
	rest, err := os.ReadFile("testdata/new-history.checkpoint")
	if err != nil {
		t.Fatal(err)
	}
	var batches [][]byte
	for len(rest) > 0 {
		h, err := record.ParseHeader(rest)
		if err != nil {
			t.Fatal(err)
		}
		batches, rest = append(batches, rest[:h.Length]), rest[h.Length:]
	}
	i := &Image{}
	if err := i.Restore(batches, 35); err != nil {
		t.Fatal(err)
	}
	for fact, want := range map[history.Fact]int64{
		history.Clock:           63167399,
		history.FirstProducerID: 8288066930640,
		history.UnevenBelow:     4144033301480,
		history.ClaimShift:      66235818573790,
		history.CleanupHold:     1,
		history.StoreHold:       1,
	} {
		if got := fact.Of(i); got != want {
			t.Errorf("%s: got %d, want %d", fact, got, want)
		}
	}
	const firstClaim = 66235818573824
	if !i.HasRegistered(protocol.UUID{}, firstClaim-1) || i.HasRegistered(protocol.UUID{}, firstClaim) {
		t.Error("the adopted claims do not end at the first claim of the new history")
	}
	if !i.Topics.At("events").Partitions.At(0).Recovering {
		t.Error("the tiered partition does not wait for the object store")
	}
}
