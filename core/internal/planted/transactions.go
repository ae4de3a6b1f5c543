package planted

import "barnabas/core/mutant"

// Mutants of transactions.
var (
	LateEndAccepted = declare(mutant.Entry{
		Name: "late-end-accepted", Claim: "C18", Invariant: "UnlikeModel", Package: "core/txn", Profile: "scenarios",
		Origin: "a delayed EndTxn ends the producer's next transaction (KAFKA-17754)",
	})
	HoldSkipsUnloaded = declare(mutant.Entry{
		Name: "hold-skips-unloaded", Claim: "C18", Invariant: "UnjustifiedResponse", Package: "core/api",
		Profile: "transactions", Origin: "a broker reports no commit in progress while a coordinator loads (rule T20)",
	})
	AbandonedRequestDelivered = declare(mutant.Entry{
		Name: "abandoned-request-delivered", Claim: "C18", Invariant: "G1a", Package: "core/wire", Profile: "transactions",
		Origin: "TCP delivers a marker that has timed out, and it ends the producer's next transaction (rule T11)",
	})
	AbandonedRequestUnfenced = declare(mutant.Entry{
		Name: "abandoned-request-unfenced", Claim: "C18", Invariant: "G1a", Package: "core/wire", Profile: "transactions",
		Origin: "a proxy delivers a marker after its sender has reset the connection (rule T11)",
	})
)
