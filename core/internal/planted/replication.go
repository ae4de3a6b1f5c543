package planted

import "barnabas/core/mutant"

// Mutants of replication, repair and the connections between nodes.
var (
	PurgeUnrecorded = declare(mutant.Entry{
		Name: "purge-unrecorded", Claim: "C12", Invariant: "ReplicasDisagree", Package: "core/storage",
		Profile: "scenarios",
		Origin:  "a replica that was away continues its log, although its leader has removed a tombstone or marker that it lacks",
	})
	PurgeNotInherited = declare(mutant.Entry{
		Name: "purge-not-inherited", Claim: "C12", Invariant: "ReplicasDisagree", Package: "core/replica",
		Profile: "scenarios",
		Origin:  "a replica that has copied a compacted log does not know that tombstones and markers are missing from it",
	})
	EqualEpochsTrusted = declare(mutant.Entry{
		Name: "equal-epochs-trusted", Claim: "C5", Invariant: "ReplicasDisagree", Package: "core/replica",
		Profile: "scenarios",
		Origin:  "a follower compares only leader epochs, which a restored controller has given to two leaders",
	})
	WrongNodeKept = declare(mutant.Entry{
		Name:   "wrong-node-kept",
		Origin: "a node keeps a connection that has reached another node through a stale name",
		Claim:  "C6", Invariant: "Liveness", Package: "core/wire", Profile: "cluster",
	})
	LossDecidedPerReplica = declare(mutant.Entry{
		Name:   "loss-decided-per-replica",
		Origin: "a replica gives up its whole corrupt range, although another corrupt replica has most of it",
		Claim:  "C10", Invariant: "UnlikeModel", Package: "core/storage", Profile: "scenarios",
	})
)
