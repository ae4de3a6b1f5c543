package client

import (
	"math"
	"testing"
)

func TestSequencesWrapToZero(t *testing.T) {
	for _, x := range []struct{ sequence, count, want int32 }{
		{0, 0, 0},
		{5, 3, 8},
		{math.MaxInt32 - 1, 1, math.MaxInt32},
		{math.MaxInt32, 0, math.MaxInt32},
		{math.MaxInt32, 1, 0},
		{math.MaxInt32 - 1, 5, 3},
	} {
		if got := SequenceAfter(x.sequence, x.count); got != x.want {
			t.Errorf("sequence after %d records from %d: got %d, want %d", x.count, x.sequence, got, x.want)
		}
	}
}
