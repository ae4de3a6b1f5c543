package state

import (
	"math"
	"testing"
)

func TestSkipLostIDs(t *testing.T) {
	var budget Budget
	s := New(budget)
	s.Reserve(ID{":.exhausted:", math.MaxInt32})
	for _, c := range []struct{ assigned, clock, want int32 }{
		{7, 60_000_005, 60_000_005},
		{60_000_009, 60_000_005, 60_000_005}, // the same recovery
		{60_000_010, 60_000_100, 61_000_100},
		{900_000_000, 3, 901_000_003},
	} {
		s.Reserve(ID{DefaultContext, c.assigned})
		for _, r := range s.SkipLostIDs(c.clock) {
			if err := s.Apply(r, NoOffset); err != nil {
				t.Fatal(err)
			}
		}
		if got := s.HighestID(globalContext); got != c.want {
			t.Errorf("id %d, clock %d: got the retired id %d, want %d", c.assigned, c.clock, got, c.want)
		}
	}
}
