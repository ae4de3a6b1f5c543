package ledger

import "testing"

// The group leader assigned both partitions to one member.
func TestMemberReceivesItsWholeAssignment(t *testing.T) {
	first, second := Partition{Topic: "t"}, Partition{Topic: "t", Index: 1}
	for _, c := range []struct {
		member   string
		assigned []Partition
		want     string
	}{
		{"one", []Partition{first, second}, ""},
		{"one", []Partition{second}, "AssignmentLost"},
		{"other", nil, ""},
	} {
		got := ""
		g := New(func(invariant, _ string) { got = invariant }, func() int64 { return 0 }).Group("g")
		g.persistent = true
		g.RecordAssignment(1, map[Partition]string{first: "one", second: "one"})
		g.CheckAssignment(g.Snapshot(), c.member, 1, c.assigned)
		if got != c.want {
			t.Errorf("%s received %v: got violation %q, want %q", c.member, c.assigned, got, c.want)
		}
	}
}
