package raft

import (
	"slices"

	"barnabas/core/mutant"
)

// A voter whose directory is a copy may have forgotten votes and records (rule S65). Whatever it has
// helped to commit is in another voter's log, so it takes part in an election only once it knows all
// those logs. Voters without a leader describe theirs in every pre-vote.

// copyDelay is how many election timeouts a copy then leaves to candidates that may be originals,
// because a copy that leads begins a new history.
const copyDelay = 4

// copyState is what a copy has learned about the other voters.
type copyState struct {
	requests []Vote // the latest of each candidate
	ticks    int    // since it has had one from each voter
}

func (n *Node) isCopy() bool {
	if mutant.On(mutant.CopyVotes) {
		return false
	}
	return n.options.IsCopy != nil && len(n.voters) > 1 && n.options.IsCopy()
}

// UnheardVoters returns the voters for which this node waits because its directory is a copy.
func (n *Node) UnheardVoters() (ids []int32) {
	if !n.isCopy() {
		return nil
	}
	for _, v := range n.voters {
		isHeard := slices.ContainsFunc(n.copy.requests, func(r Vote) bool { return r.Candidate == v.ID })
		if v.ID != n.options.ID && !isHeard {
			ids = append(ids, v.ID)
		}
	}
	return ids
}

func (n *Node) noteCandidate(v Vote) {
	if n.isCopy() {
		others := slices.DeleteFunc(n.copy.requests, func(r Vote) bool { return r.Candidate == v.Candidate })
		n.copy.requests = append(others, v)
	}
}

func (n *Node) tickCopy() {
	if n.isCopy() && len(n.UnheardVoters()) == 0 {
		n.copy.ticks++
	}
}

// maySupport reports whether this node is an original, or no voter has a newer log than the candidate.
func (n *Node) maySupport(candidate Vote) bool {
	isNewer := func(r Vote) bool {
		return r.LastEpoch > candidate.LastEpoch || r.LastEpoch == candidate.LastEpoch && r.End > candidate.End
	}
	return !n.isCopy() || len(n.UnheardVoters()) == 0 && !slices.ContainsFunc(n.copy.requests, isNewer)
}

// mayStartElection reports whether this node may act on a pre-vote that it has won.
func (n *Node) mayStartElection() bool {
	hasWaited := !n.isCopy() || n.copy.ticks >= copyDelay*n.options.ElectionTicks
	return hasWaited && n.maySupport(Vote{LastEpoch: n.log.LastEpoch(), End: n.log.End()})
}
