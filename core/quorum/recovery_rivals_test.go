package quorum

import (
	"slices"
	"testing"
)

func TestRivalQuorum(t *testing.T) {
	for name, c := range map[string]struct {
		voters [][]int32 // as nodes 1, 2, … know them
		chosen int32
		want   []int32
	}{
		"a current voter":         {[][]int32{{1, 2, 3}, {1, 2, 3}}, 3, nil},
		"a removed voter":         {[][]int32{{1, 2}, {1, 2}, {1, 2, 3}}, 3, []int32{1, 2}},
		"a new node":              {[][]int32{{1, 2, 3}, {1, 2, 3}}, 4, []int32{1, 2}},
		"two rival quorums":       {[][]int32{{1, 2}, {1, 2}, {3}}, 4, []int32{1, 2, 3}},
		"a minority survives":     {[][]int32{{1, 2, 3}}, 4, nil},
		"a voter has lost a disk": {[][]int32{{1, 2}, nil}, 3, nil},
	} {
		var r Recovery
		for i, voters := range c.voters {
			s := &Survivor{ownQuorum: voters}
			s.NodeID = int32(i + 1)
			r.Survivors = append(r.Survivors, s)
		}
		if got := r.RivalQuorum(c.chosen); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
