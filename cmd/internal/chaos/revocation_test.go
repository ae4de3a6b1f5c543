package chaos

import (
	"testing"

	"barnabas/cmd/internal/client"
)

func TestARevocationNeedsALiveMemberAndANewOwner(t *testing.T) {
	member := func(id string, partitions ...int32) client.Member {
		return client.Member{ID: id, Assignment: map[string][]int32{"in": partitions}}
	}
	before := groupMembers{"g": {member("a", 0, 1)}}
	for name, row := range map[string]struct {
		after groupMembers
		want  bool
	}{
		"moved":           {groupMembers{"g": {member("a", 0), member("b", 1)}}, true},
		"idle new member": {groupMembers{"g": {member("a", 0, 1), member("b")}}, false},
		"owner has left":  {groupMembers{"g": {member("b", 0), member("c", 1)}}, false},
		"rebalancing":     {groupMembers{"g": {member("a"), member("b")}}, false},
		"other group":     {groupMembers{"g": {member("a", 0, 1)}, "h": {member("b", 1)}}, false},
	} {
		if got := hasRevocation(before, row.after); got != row.want {
			t.Errorf("%s: got %t, want %t", name, got, row.want)
		}
	}
}
