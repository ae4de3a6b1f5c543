package mutant

// Mutants that trust a restored or cloned data directory.
const (
	CrashedReplicaTrusted ID = iota + 2250
	CloneEvictsBroker
)

func restoreMutants() []Entry {
	return []Entry{
		{
			ID: CrashedReplicaTrusted, Name: "crashed-replica-trusted",
			Origin: "a replica that was restored from a snapshot, or lost its page cache, is elected as if it had only crashed",
			Claim:  "C4", Invariant: "InSyncHasCommitted", Package: "core/controller", Loss: true,
		},
		{
			ID: CloneEvictsBroker, Name: "clone-evicts-broker",
			Origin: "a copy of a data directory is registered while the original broker is running",
			Claim:  "C7", Invariant: "CloneRegistered", Package: "core", Profile: "cluster",
			Test: "sim TestPlansFindTheirMutants",
		},
	}
}
