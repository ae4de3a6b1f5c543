package api_test

import "testing"

// A follower asks to leave the ISR by fetching one offset below its own high watermark, which can be
// ahead of a new leader's.
func TestRequestToLeaveTheISRAcknowledgesNothing(t *testing.T) {
	r := newScriptedHarness(t)
	r.request(produce("halted", 1, batch("a", "b", "c"), 12), 12)
	m := fetch("halted", 2, 18)
	asFollower(m, 2, 18)
	m.Topics[0].Partitions[0].HighWatermark = 3
	if row := firstFetchResult(r.request(m, 18)); row.HighWatermark != 0 {
		t.Errorf("high watermark: got %d, want 0; error %v", row.HighWatermark, row.ErrorCode)
	}
}
