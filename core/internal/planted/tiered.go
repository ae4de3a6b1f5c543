package planted

import "barnabas/core/mutant"

// Mutants of tiered storage.
var (
	StoreIgnoredAtElection = declare(mutant.Entry{
		Name:   "store-ignored-at-election",
		Origin: "an uncleanly elected leader reuses the offsets of uploaded records (rule R12)",
		Claim:  "C23", Invariant: "UnlikeModel", Package: "core/replica", Profile: "tiered",
	})
)
