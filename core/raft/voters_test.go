package raft

import (
	"testing"

	"barnabas/core/env"
	"barnabas/core/protocol"
)

// The node matched the previous voter set, and does not know that the current one is committed.
func TestOnlyRemovedVoterCampaignsFromOutside(t *testing.T) {
	others := []Voter{{ID: 2, Directory: protocol.UUID{2}}, {ID: 3, Directory: protocol.UUID{3}}}
	for _, c := range []struct {
		name   string
		voters []Voter
		want   bool
	}{
		{"being removed", others, true},
		{"new disk", append([]Voter{{ID: 1, Directory: protocol.UUID{1}}}, others...), false},
	} {
		n := New(Options{
			ID: 1, Directory: protocol.UUID{9}, Voters: c.voters, VotersEnd: 3, WasVoter: true,
			Random: env.NewRandom(1, 1), FetchTicks: 5, ElectionTicks: 5,
		}, Initial(), newCluster(t, 3, 1).members[0].node.log)
		campaigned := false
		for range 50 {
			n.Tick()
			campaigned = campaigned || n.Role() == Prospective
		}
		if campaigned != c.want {
			t.Errorf("%s: campaigned: got %v, want %v", c.name, campaigned, c.want)
		}
	}
}

func TestRemovedVoterAbandonsItsCampaign(t *testing.T) {
	n := newFollower(t)
	n.startPreVote()
	n.SetVoters([]Voter{{ID: 2}, {ID: 3}}, 0)
	if n.Role() != Unattached {
		t.Errorf("role: got %v, want %v", n.Role(), Unattached)
	}
}
