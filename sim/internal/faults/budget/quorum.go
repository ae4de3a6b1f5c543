package budget

import (
	"slices"

	"barnabas/sim/internal/checks/view"
)

// Raft does not tolerate a voter that forgets its log or its votes while they still matter
// (docs/CLAIMS.md).

// needsVoter reports whether the quorum could not continue without the broker. A voter that has a
// zombie is a replacement, which may not have replicated the metadata yet.
func (u *Budget) needsVoter(e Effect) bool {
	isAway := func(v *view.Broker) bool { return !v.Up || u.ZombieOf(v.ID) != nil }
	return u.IsVoter(e.Broker.ID) && (len(u.Voters()) < 3 || slices.ContainsFunc(u.Voters(), isAway))
}

// losesMajority reports whether too few voters can vote if the broker's disk is lost now. Another
// disk may have been lost since the broker was taken out of service.
func (u *Budget) losesMajority(e Effect) bool {
	others := slices.DeleteFunc(u.Voters(), func(v *view.Broker) bool { return v == e.Broker || !u.IsCurrentVoter(v) })
	return u.IsVoter(e.Broker.ID) && len(others) <= len(u.Voters())/2
}

// needsVotes reports whether the quorum still depends on the log or the votes of the broker. All
// other nodes must be running.
func (u *Budget) needsVotes(e Effect) bool {
	b, voters := e.Broker, u.Voters()
	if isVoter := u.IsVoter(b.ID) || e.has(DamagesDirectory) && u.IsRecentVoter(b.ID); !isVoter {
		return false
	}
	if len(voters) < 3 || !u.hasFixedVoters() || u.DurableEnd(b, view.MetadataKey) > u.Image.End {
		return true
	}
	if !b.Up { // the others must have all that it may have acknowledged
		voters = slices.DeleteFunc(voters, func(v *view.Broker) bool { return v == b })
	}
	return slices.ContainsFunc(voters, func(v *view.Broker) bool {
		log, q := v.Log(view.MetadataKey), v.Process.Quorum()
		isCurrent := log.End() == u.Image.End && log.DurableEnd() == u.Image.End
		return !isCurrent || q.Leader() < 0 || q.Epoch() != voters[0].Process.Quorum().Epoch()
	})
}

// hasFixedVoters reports whether all voters can vote, and the plan never changes them.
func (u *Budget) hasFixedVoters() bool { return u.AllVotersCurrent() && u.Planned&ChangesVoters == 0 }
