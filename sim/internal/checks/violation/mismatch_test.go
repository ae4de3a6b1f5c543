package violation

import (
	"testing"
	"time"
)

func TestMessages(t *testing.T) {
	type producer struct{ ID int64 }
	type partition struct {
		name     string
		leader   int32
		isr      []int32
		Producer *producer
		Lag      time.Duration
	}
	base := partition{name: "a", leader: 3, isr: []int32{2, 3}, Producer: &producer{7}}
	for _, c := range []struct{ got, want string }{
		{Mismatch(2, 3), "got 2, want 3"},
		{Mismatch([]int{1}, []int{1, 2}), "got [1], want [1 2]"},
		{
			Mismatch(partition{name: "a", leader: 2, isr: []int32{2}, Producer: &producer{7}}, base),
			"mismatch in leader: got 2, want 3; isr: got [2], want [2 3]",
		},
		{
			Mismatch(&partition{leader: 3, isr: base.isr, Producer: &producer{8}, Lag: time.Second}, &base),
			`mismatch in name: got "", want "a"; Producer.ID: got 8, want 7; Lag: got 1s, want 0s`,
		},
		{Mismatch(partition{isr: []int32{}}, partition{Producer: &producer{7}}), "mismatch in Producer: got none, want {ID:7}"},
		{Mismatch([]producer{{1}, {2}}, []producer{{3}}), "mismatch in [0].ID: got 1, want 3; [1]: got {ID:2}, want none"},
		{Mismatch(map[string]int{"b": 1, "c": 2}, map[string]int{"a": 1, "c": 2}), `mismatch in ["a"]: got none, want 1; ["b"]: got 1, want none`},
		{Mismatches("leader", int32(2), 3, "epoch", int32(5), 5), "mismatch in leader: got 2, want 3"},
		{
			Mismatches("a", 0, 1, "b", 0, 1, "c", 0, 1, "d", 0, 1, "e", 0, 1, "f", 0, 1, "g", 0, 1)[len(MismatchPrefix)+5*len("a: got 0, want 1; "):],
			"f: got 0, want 1; and 1 more",
		},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
}
