package planted

import "barnabas/core/mutant"

// Mutants of transactions.
var (
	LateEndAccepted = declare(mutant.Entry{
		Name: "late-end-accepted", Claim: "C18", Invariant: "UnlikeModel", Package: "core/txn", Profile: "scenarios",
		Origin: "a delayed EndTxn ends the producer's next transaction (KAFKA-17754)",
	})
)
