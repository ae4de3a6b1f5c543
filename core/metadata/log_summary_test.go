package metadata

import (
	"reflect"
	"testing"

	"barnabas/core/protocol"
)

func TestLogSummariesRoundTripAndRejectTruncatedInput(t *testing.T) {
	want := []LogSummary{{
		TopicID: protocol.UUID{1, 15: 2}, Partition: 3, LeaderEpoch: 9, Start: 5, End: 1 << 40, Corrupt: true,
		Epochs: []EpochStart{{Epoch: 2, Start: 5}, {Epoch: 8, Start: 77}},
	}}
	p := EncodeLogSummaries(want)
	if got, err := DecodeLogSummaries(p); err != nil || !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, %v; want %+v", got, err, want)
	}
	for n := 1; n < len(p); n++ {
		if got, err := DecodeLogSummaries(p[:n]); err == nil {
			t.Errorf("%d of %d bytes decode to %+v", n, len(p), got)
		}
	}
}

func TestLogRanksRoundTrip(t *testing.T) {
	want := []LogSummary{{CaughtUpEpoch: -1}, {CaughtUpEpoch: 7, CorruptEnd: 1 << 40}}
	want[1].HighWatermark = 9
	p, got := EncodeLogRanks(want), make([]LogSummary, 2)
	if err := DecodeLogRanks(p, got); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	if DecodeLogRanks(p[:len(p)-1], got) == nil {
		t.Error("truncated ranks were accepted")
	}
}
