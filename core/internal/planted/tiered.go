package planted

import "barnabas/core/mutant"

// Mutants of tiered storage.
var (
	RecoveryComparesOffsets = declare(mutant.Entry{
		Name:   "recovery-compares-offsets",
		Origin: "a recovering leader compares its log with the store by end offset, and ignores leader epochs (rule R12)",
		Claim:  "C23", Invariant: "UnjustifiedBootstrap", Package: "core/tier", Profile: "compound-faults",
	})
	StoreIgnoredAtElection = declare(mutant.Entry{
		Name:   "store-ignored-at-election",
		Origin: "an uncleanly elected leader reuses the offsets of uploaded records (rule R12)",
		Claim:  "C23", Invariant: "UnlikeModel", Package: "core/replica", Profile: "tiered",
	})
	ClaimReused = declare(mutant.Entry{
		Name:   "claim-reused",
		Origin: "a process's first claim covers all its later uploads, so a backup of it cannot tell that it is stale (rule R9)",
		Claim:  "C23", Invariant: "StoredWithoutClaim", Package: "core/tier", Profile: "tiered",
	})
)
