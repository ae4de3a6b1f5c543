package planted

import "barnabas/core/mutant"

// Mutants that mishandle slow disks (rules S20 and T12).
var (
	TimeoutsNeverGrow = declare(mutant.Entry{
		Name: "timeouts-never-grow", Claim: "C6", Invariant: "NotInTime", Package: "core/internal/adaptive", Profile: "scenarios",
		Origin: "timeouts are fixed, so no controller is elected while two votes take longer than the election timeout",
	})
	SlowBrokerKept = declare(mutant.Entry{
		Name: "slow-broker-kept", Claim: "C6", Invariant: "NotInTime", Package: "core", Profile: "scenarios",
		Origin: "a broker whose disk is far slower than the others stays in the ISRs, and delays all writes",
	})
	SlowBrokerReturns = declare(mutant.Entry{
		Name: "slow-broker-returns", Claim: "C6", Invariant: "UnlikeModel", Package: "core/internal/health", Profile: "scenarios",
		Origin: "a slow broker returns after a fixed time, although its disk is still slow",
	})
	ReadsExcuseStall = declare(mutant.Entry{
		Name: "reads-excuse-stall", Claim: "C6", Invariant: "ProduceLatencyExceeded", Package: "core",
		Origin: "the scrub's or a consumer's reads pass for load, so a broker whose writes alone are slow never gives way",
	})
	LeaderMinISRIgnored = declare(mutant.Entry{
		Name: "leader-min-isr-ignored", Claim: "C6", Invariant: "GoesOnWithout", Package: "core",
		Origin: "a slow broker stays fenced by the controller's min.insync.replicas, although its leaders need it",
	})
	SlowPeersIgnored = declare(mutant.Entry{
		Name: "slow-peers-ignored", Claim: "C6", Invariant: "UnlikeModel", Package: "core", Profile: "scenarios",
		Origin: "a slow broker gives way to brokers that are just as slow",
		Test:   "core/blackbox TestUniformlySlowDisksMoveNothing",
	})
)
