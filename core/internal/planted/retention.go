package planted

import "barnabas/core/mutant"

// Mutants that let one replica's size decide what retention deletes (rule S28).
var (
	EachReplicaAppliesRetention = declare(mutant.Entry{
		Name: "each-replica-applies-retention", Claim: "C5", Invariant: "ReplicasDisagree", Package: "core/replica",
		Profile: "cluster",
		Origin:  "each replica applies retention.bytes to its own log, so one that has compacted less deletes live keys",
	})
	LeadersSizeDecides = declare(mutant.Entry{
		Name: "leaders-size-decides", Claim: "C10", Invariant: "UnlikeModel", Package: "core/replica",
		Profile: "scenarios",
		Origin:  "a leader that has not compacted its log deletes live keys, although its followers are within retention.bytes",
	})
	AbsentReplicasSizeIgnored = declare(mutant.Entry{
		Name: "absent-replicas-size-ignored", Claim: "C10", Invariant: "UnlikeModel", Package: "core/replica",
		Profile: "scenarios",
		Origin:  "a leader whose followers are offline counts segments that await compaction toward retention.bytes",
	})
	UncommittedBytesCounted = declare(mutant.Entry{
		Name: "uncommitted-bytes-counted", Claim: "C10", Invariant: "UnjustifiedReplicaStep", Package: "core/storage",
		Profile: "cluster",
		Origin:  "segments with uncommitted records count toward retention.bytes while a replica is out of sync",
	})
)
