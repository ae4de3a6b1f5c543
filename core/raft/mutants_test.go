//go:build mutants

package raft

import (
	"testing"

	"barnabas/core/mutant"
)

func TestVotesFindMutants(t *testing.T) {
	defer mutant.Switch(mutant.None)
	mutant.Switch(mutant.VotedTwice)
	if first, second := voteTwice(); !first || !second {
		t.Error("TestAVoterVotesOnceInAnEpoch does not notice a voter that votes twice")
	}
	mutant.Switch(mutant.LastVoterFollows)
	if soleVoterRole(t) == Candidate {
		t.Error("TestSoleVoterBecomesACandidate does not detect that the last voter stays a follower")
	}
}
