package planted

import "barnabas/core/mutant"

// Mutants of a new history.
var (
	RecoveryKeepsProducers = declare(mutant.Entry{
		Name: "recovery-keeps-producers", Claim: "C18", Invariant: "OldHistoryContinued", Package: "core/api",
		Origin: "a transactional ID keeps its producer ID after a recovery, and commits aborted records (rule S50)",
	})
)
