package raft

import (
	"testing"

	"barnabas/fuzz/explore"
)

// voteTwice reports whether a voter grants its vote to each of two candidates in the same epoch.
func voteTwice() (first, second bool) {
	voter := &newModel(&modelConfig{maxEpoch: 3}, eventBudget{}, bootstrappedDisks()).voters[2].Node
	ask := func(candidate int32) bool {
		return voter.HandleVote(Vote{Epoch: 2, Candidate: candidate, LastEpoch: 1, End: 1}).Granted
	}
	return ask(explore.A), ask(explore.B)
}

func TestAVoterVotesOnceInAnEpoch(t *testing.T) {
	if first, second := voteTwice(); !first || second {
		t.Errorf("the first candidate gets the vote: %t, the second: %t", first, second)
	}
}

func TestOnlyAnEpochWonByAnotherProcessIsForeign(t *testing.T) {
	voter := &newModel(&modelConfig{maxEpoch: 3}, eventBudget{}, bootstrappedDisks()).voters[2].Node
	self := voter.options.ID
	voter.state.Epoch, voter.state.VotedID = 2, self
	for _, c := range []struct{ epoch, want int32 }{{1, 0}, {2, 0}, {3, 3}} {
		if voter.HandleEpochResponse(Response{Epoch: c.epoch, Leader: self}); voter.ForeignEpoch() != c.want {
			t.Errorf("foreign epoch after hearing of epoch %d: got %d, want %d", c.epoch, voter.ForeignEpoch(), c.want)
		}
	}
}

// The node may have led that epoch itself, so the response does not show that it was replaced.
func TestEarlierEpochIsNotForeign(t *testing.T) {
	n := newFollower(t)
	n.HandleEpochResponse(Response{Epoch: 2, Leader: n.options.ID})
	if got := n.ForeignEpoch(); got != 0 {
		t.Errorf("foreign epoch: got %d, want 0", got)
	}
}
