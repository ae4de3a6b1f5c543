package client

import (
	"testing"

	"barnabas/core/protocol"
)

// countViolations runs check on a consumer at position and returns the number of violations
// reported.
func countViolations(position int64, check func(c *Consumer)) (violations int) {
	hooks := Hooks{Violate: func(string, string) { violations++ }, Probe: func(string) {}}
	check(&Consumer{client: &Client{options: Options{Hooks: hooks}}, position: position})
	return violations
}

func TestOnlyAFormerLeaderMayLackWhatAConsumerHasRead(t *testing.T) {
	for leads, want := range map[bool]int{false: 0, true: 1} {
		if got := countViolations(63, func(c *Consumer) { c.checkPositionBeyondEnd(0, leads) }); got != want {
			t.Errorf("leader: %v: %d violations, want %d", leads, got, want)
		}
	}
}

func TestNoLeaderMayRejectAnOffsetUpToItsHighWatermark(t *testing.T) {
	for _, c := range []struct {
		name                  string
		position, start, high int64
		want                  int
	}{
		{"below the start", 4, 5, 9, 0},
		{"at the start", 5, 5, 9, 1},
		{"at the high watermark", 9, 5, 9, 1},
		{"above the high watermark", 10, 5, 9, 0},
		{"the start is not told", 5, -1, 9, 0},
	} {
		row := &protocol.FetchPartitionData{LogStartOffset: c.start, HighWatermark: c.high}
		if got := countViolations(c.position, func(consumer *Consumer) { consumer.checkOutOfRange(row) }); got != c.want {
			t.Errorf("%s: %d violations, want %d", c.name, got, c.want)
		}
	}
}
