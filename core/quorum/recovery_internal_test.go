package quorum

import (
	"testing"

	"barnabas/core/metadata"
	"barnabas/core/record"
)

func TestLongestLog(t *testing.T) {
	log := func(epoch record.LeaderEpoch, end, committed record.Offset) *Survivor {
		return &Survivor{LastEpoch: epoch, Image: metadata.Image{End: end}, Committed: committed}
	}
	for _, c := range []struct {
		name          string
		loser, winner *Survivor
	}{
		{"a stale controller with a later epoch", log(9, 20, 20), log(2, 50, 48)},
		{"a deposed leader's uncommitted suffix", log(2, 90, 40), log(3, 50, 40)},
		{"a lagging follower", log(3, 45, 40), log(3, 50, 30)},
		{"logs that are corrupt below the committed offset", log(3, 10, 50), log(3, 30, 40)},
	} {
		if got := LongestLog([]*Survivor{c.loser, c.winner}); got != c.winner {
			t.Errorf("%s: got the log that ends at %d, want %d", c.name, got.Image.End, c.winner.Image.End)
		}
	}
}
