// Command majority studies a change of the replication protocol: a leader commits a record once a
// majority of the replicas has it, instead of the whole ISR. That lowers the commit latency, but a
// member of the ISR can now lack committed records. The variants differ in how they elect a leader.
//
// docs/RESEARCH.md walks through it.
package main

import (
	"barnabas/cmd/barnabas/research"
	"barnabas/sim"
	"barnabas/sim/scenario"
	"cmp"
	"slices"
)

// givesUp has the invariants that assume complete ISR members, or elections in one step.
// LeaderHasCommitted still applies, as does everything that clients observe.
var givesUp = []string{
	"InSyncHasCommitted", "AckedOnDisk", "UnjustifiedReplicaStep", "IllegalReplicationStep", "ISRNotLinearizable",
	"UnjustifiedMetadataChange", "UnjustifiedISROrLeaderChange",
}

func main() {
	research.Main(sim.Extensions{
		Variants: []sim.Variant{{
			Name: "majority", Doc: "commit at a majority, and keep the standard election",
			Commit: commitAtMajority, InSync: keepUnlessLagging, GivesUp: givesUp,
		}, {
			Name: "longest", Doc: "commit at a majority, and elect the longest log at once",
			Commit: commitAtMajority, InSync: keepUnlessLagging, GivesUp: givesUp,
			Elect: electLongest,
		}, {
			Name: "vote", Doc: "commit at a majority, and elect by the vote of a fenced majority",
			Commit: commitAtMajority, InSync: keepUnlessLagging,
			Elect: electByVote, ElectsAlways: true,
			// With one broker down, the other two may be too few to vote.
			GivesUp: append([]string{"AvailableDuringOutage"}, givesUp...),
		}},
		Scenarios: []scenario.Scenario{failover, doubleFailure},
	})
}

// commitAtMajority returns the highest offset that a majority of the replicas has, and at least
// min.insync.replicas. A reassignment changes what a majority is, so it keeps the standard rule.
func commitAtMajority(c sim.Commit) int64 {
	var ends []int64
	for i, end := range c.DurableEnds {
		if c.HasEpoch[i] { // otherwise a stale log could outrank this one in an election
			ends = append(ends, end)
		}
	}
	needed := max(len(c.Replicas)/2+1, c.MinISR)
	canCommit := len(c.ISR)-len(c.Joining) >= needed && len(ends) >= needed && c.HasEpoch[slices.Index(c.ISR, c.Leader)]
	if !canCommit || len(c.Adding)+len(c.Removing) > 0 {
		return c.Standard
	}
	slices.Sort(ends)
	return ends[len(ends)-needed]
}

// keepUnlessLagging keeps a follower in the ISR although it lacks committed records. The standard
// protocol would remove it at once, but now the slowest follower usually lacks some.
func keepUnlessLagging(f sim.Follower) bool { return f.Lag <= f.MaxLag }

// compareLogs orders logs from the least to the most complete. Every log has reached epoch 0.
func compareLogs(a, b sim.Candidate) int {
	return cmp.Or(cmp.Compare(max(a.CaughtUpEpoch, 0), max(b.CaughtUpEpoch, 0)), cmp.Compare(a.LogEnd, b.LogEnd))
}

// electLongest is wrong if the replicas that have a record are all unavailable.
func electLongest(e sim.Election) int32 {
	eligible := slices.DeleteFunc(e.Candidates, func(c sim.Candidate) bool { return !c.Eligible })
	if len(eligible) == 0 {
		return e.Standard
	}
	return slices.MaxFunc(eligible, compareLogs).Broker
}

// electByVote elects a replica whose log is at least as complete as those of a majority, as Raft does.
// That majority overlaps with each one that has committed a record.
func electByVote(e sim.Election) int32 {
	replicas := len(e.Replicas) - len(e.Adding)
	switch {
	case replicas < 3: // a majority is the whole ISR
		return e.Standard
	case e.Previous != sim.NoLeader:
		// The old leader can still commit, so logs can still grow. An epoch without a leader fences it.
		return sim.NoLeader
	case e.Standard == sim.NoLeader: // no member is verified; wait for the log comparison
		return sim.NoLeader
	}
	// Only a replica that knows this epoch has stopped fetching.
	voters := slices.DeleteFunc(e.Candidates, func(c sim.Candidate) bool { return c.LeaderEpoch != e.LeaderEpoch })
	winner := sim.NoLeader
	for _, c := range voters {
		if wins(c, voters, e, replicas/2+1) && (winner == sim.NoLeader || c.Broker == e.Standard) {
			winner = c.Broker
		}
	}
	return winner
}

// wins reports whether a candidate has enough votes. A replica that is not verified may have lost
// records, so its vote counts only if all replicas agree.
func wins(c sim.Candidate, voters []sim.Candidate, e sim.Election, majority int) bool {
	all, verified := 0, 0
	for _, voter := range voters {
		if compareLogs(c, voter) < 0 {
			continue
		}
		all++
		if voter.Verified {
			verified++
		}
	}
	return c.Verified && verified >= majority || all == len(e.Replicas)
}
