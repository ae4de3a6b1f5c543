package planted

import "barnabas/core/mutant"

// Mutants of the metadata log.
var (
	FetchEpochUnchecked = declare(mutant.Entry{
		Name: "fetch-epoch-unchecked", Claim: "C16", Invariant: "UnjustifiedQuorumStep", Package: "core/raft",
		Profile: "cluster", Origin: "a leader accepts a fetch whose last epoch it lacks, if an earlier one ends late enough",
	})
	OnlyNewestSnapshotKept = declare(mutant.Entry{
		Name: "only-newest-snapshot-kept", Claim: "C16", Invariant: "UnjustifiedQuorumStep", Package: "core/quorum",
		Profile: "cluster", Origin: "the metadata log is deleted up to the newest snapshot, which has no fallback (rule S17)",
	})
)
