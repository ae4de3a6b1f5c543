package planted

import "barnabas/core/mutant"

// Mutants of a new history.
var (
	RecoveryKeepsProducers = declare(mutant.Entry{
		Name: "recovery-keeps-producers", Claim: "C18", Invariant: "OldHistoryContinued", Package: "core/api",
		Origin: "a transactional ID keeps its producer ID after a recovery, and commits aborted records (rule S50)",
	})
	ReadyBeforeOldTransactions = declare(mutant.Entry{
		Name: "ready-before-old-transactions", Claim: "C18", Invariant: "OldHistoryContinued", Package: "core",
		Origin: "a broker is ready while a transaction from before a recovery hides committed records (rule S56)",
	})
)
