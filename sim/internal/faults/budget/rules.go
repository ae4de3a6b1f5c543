package budget

import (
	"slices"

	"barnabas/core/metadata"
	"barnabas/sim/internal/checks/view"
	"barnabas/sim/internal/generate/planinfo"
)

// rule vetoes some harms while a condition holds.
type rule struct {
	reason Reason
	harm   Harm
	holds  func(*Budget, Effect) bool
}

const (
	// losesInSync has the harms in which a broker loses records without leaving any ISR first. The
	// log comparison of rule S10 must then find an intact member.
	losesInSync = FailsSync | RewindsLogs | DamagesDirectory
	// needsCalm has the harms that must not begin while another fault is in effect.
	needsCalm = losesInSync | DuplicatesNode
	// needsTrueISRs has the harms that rely on the ISRs to name only replicas that have the records.
	needsTrueISRs = DropsAllUnsynced | DamagesDirectory | RisksCommitted
	// needsAllVerified has the harms that could take what an unverified directory relies on.
	needsAllVerified = addsLoss | needsCalm | NeedsDirectories | RisksDisk | RisksCommitted | DropsCommitted
	destroysFenced   = DestroysTail | DestroysDisk
)

const operatorNeedsIt Reason = "the operator's action depends on what it would take"

var rulesOfAnyRun = []rule{
	{"a workload cannot forget records", DropsAllUnsynced, func(u *Budget, _ Effect) bool {
		return u.IsReplicated() && !u.ToleratesLostRecords
	}},
	{"a node is down or has lost data", NeedsDirectories, (*Budget).hasUndependableNode},
	{"a partition may have a single replica", NeedsPeers, (*Budget).mayHaveSoleReplica},
	{"a later mistake needs a second replica", MovesReplicas, func(u *Budget, e Effect) bool {
		return len(e.Replicas) == 1 && u.Planned&Misconfigures != 0
	}},
}

// A rule may assume that the earlier rules for its harm do not hold.
var rulesOfClusters = []rule{
	// Other faults.
	{"a directory that has lost records is not verified yet", needsAllVerified, func(u *Budget, _ Effect) bool {
		return u.Rewound != nil
	}},
	{"the unverified directory may lose more, or the plan is not compound", addsDisruption | EndsProcess, (*Budget).sparesRewound},
	{"a damaged directory is not whole yet", MovesReplicas, func(u *Budget, _ Effect) bool {
		return u.Rewound != nil && u.Rewound.Damage != nil
	}},
	{operatorNeedsIt, DropsUnsynced | RisksCommitted, func(u *Budget, _ Effect) bool {
		return u.Reserved&TakesDirectory == TakesDirectory
	}},
	{"the final outage has begun", needsCalm | ChangesVoters, func(u *Budget, _ Effect) bool { return u.InOutage }},
	{"another fault is in effect", needsCalm, (*Budget).isDisturbed},
	{"an unclean election is in progress", RisksCommitted | NeedsDirectories, func(u *Budget, e Effect) bool {
		return u.Now() < u.UncleanElectionUntil && (u.Plan.Compound || e.has(RisksCommitted))
	}},
	{"the broker is not ready", FailsSync | DamagesDirectory, func(_ *Budget, e Effect) bool {
		return !e.Broker.Formatted || e.has(FailsSync) && !e.Broker.Up
	}},

	// The metadata quorum.
	{"a voter change is pending", needsCalm | ChangesVoters | destroysFenced | NeedsDirectories, func(u *Budget, _ Effect) bool {
		return u.IsVoterChangePending()
	}},
	{"a voter cannot vote with its current disk", RemovesVoter | NeedsDirectories, func(u *Budget, _ Effect) bool {
		return !u.AllVotersCurrent()
	}},
	{"a voter is down", RemovesVoter, func(u *Budget, _ Effect) bool {
		return slices.ContainsFunc(u.Voters(), func(v *view.Broker) bool { return !v.Up })
	}},
	{"the other voters are too few or not all running", RisksDisk, (*Budget).needsVoter},
	{"the other voters would lack a majority", destroysFenced, (*Budget).losesMajority},
	{"the voter may have metadata or votes that the others lack", RewindsVotes | DamagesDirectory, (*Budget).needsVotes},
	{"two processes could vote as one voter", DuplicatesNode | LeavesZombie, func(u *Budget, e Effect) bool {
		return u.IsVoter(e.Broker.ID) && (e.has(DuplicatesNode) || !u.VotersHaveDirectoryIDs())
	}},
	{"the copy could legally replace the original", DuplicatesNode, func(u *Budget, e Effect) bool {
		return u.IsFenced(e.Broker.ID) || !planinfo.IsReliable(&u.Plan.Network)
	}},

	// The ISRs.
	{"an ISR could shrink to a replica that has lost records", MayFence | EndsProcess | needsTrueISRs | NeedsDirectories, (*Budget).mayShrinkToLoss},
	{"only former ISR members have a partition's records", DropsUnsynced | losesInSync | destroysFenced, func(u *Budget, _ Effect) bool {
		return u.dependsOnFormerMembers()
	}},
	{"another broker has lost records, or may", DropsUnsynced | RisksSynced, (*Budget).hasOtherLoss},
	{"no other replica is certain to keep the unsynced records", DropsUnsynced, func(u *Budget, e Effect) bool {
		return u.AnyPartition(func(p *metadata.Partition) bool { return !u.survivesLoss(e, p) })
	}},
	{"the node would return at once without data whose syncs were faked", DropsUnsynced, func(_ *Budget, e Effect) bool {
		return e.Broker.HasFalseSyncs() && !e.has(RisksDisk)
	}},
	{"a blackout has hit the other replicas", destroysFenced, func(_ *Budget, e Effect) bool { return e.FollowsBlackout }},
	{"the synced copies are unknown", DropsAllUnsynced, (*Budget).hasUnknownSyncedCopies},
	{"a partition has no other verified ISR member", losesInSync, func(u *Budget, e Effect) bool {
		return !u.HasOtherISRMembers(e.Broker)
	}},
	{"a new topic or a canceled reassignment would leave the broker alone in an ISR", FailsSync | DamagesDirectory, (*Budget).mayBeLeftAlone},
	{"the cluster has not moved on without the node", destroysFenced, (*Budget).stillNeedsNode},
	{"the records that the election loses are unknown", DropsCommitted, (*Budget).hasUnknownLoss},

	// Damaged batches.
	{"the broker may have the last intact copy of a batch", DropsUnsynced | FailsSync | RisksSynced | RisksDisk | RewindsLogs, func(u *Budget, e Effect) bool {
		return u.IsKeeper(e.Broker)
	}},
	{"the new replicas lack the last intact copy of a batch", MovesReplicas, (*Budget).removesKeeper},
	{"no other replica can keep the batches", DamagesBatches | DamagesDirectory, (*Budget).lacksKeeper},
}
