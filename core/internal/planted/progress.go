package planted

import "barnabas/core/mutant"

// Mutants that stall or slow a broker.
var (
	HungDiskUnnoticed = declare(mutant.Entry{
		Name:   "hung-disk-unnoticed",
		Origin: "a broker whose disk hangs sends ordinary heartbeats, and keeps its leaderships",
		Claim:  "C6", Invariant: "NotInTime", Package: "core", Profile: "scenarios",
	})
	FencedLeaderKeepsClients = declare(mutant.Entry{
		Name:   "fenced-leader-keeps-clients",
		Origin: "a broker that cannot reach the controller keeps the clients of its former partitions",
		Claim:  "C6", Invariant: "NotInTime", Package: "core", Profile: "scenarios",
	})
	ShutdownHangs = declare(mutant.Entry{
		Name:   "shutdown-hangs",
		Origin: "a clean shutdown never ends, so the process must be killed",
		Claim:  "C6", Invariant: "ShutdownFailed", Package: "core", Profile: "single",
	})
	IOUnscheduled = declare(mutant.Entry{
		Name:   "io-unscheduled",
		Origin: "background I/O fills the device's queue, and commits wait behind it (rule A12)",
		Claim:  "C11", Invariant: "ProduceLatencyExceeded", Package: "core/storage/internal/iosched",
		Test: "sim TestBacklogReadersFindMutants",
	})
	BacklogEvicted = declare(mutant.Entry{
		Name:   "backlog-evicted",
		Origin: "large appends push batches that await writeback out of the arena (rule A2)",
		Claim:  "C11", Invariant: "CostsTooMuch", Package: "core/storage/internal/journal", Profile: "scenarios",
	})
)
