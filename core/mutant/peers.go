package mutant

// Mutants of faults that leave a node running.
const (
	WrongNodeKept ID = iota + 4500
	HungDiskUnnoticed
	FencedLeaderKeepsClients
)

func peerMutants() []Entry {
	return []Entry{
		{
			ID: WrongNodeKept, Name: "wrong-node-kept",
			Origin: "a node keeps a connection that has reached another node through a stale name",
			Claim:  "C6", Invariant: "Liveness", Package: "core/wire", Profile: "cluster",
		},
		{
			ID: HungDiskUnnoticed, Name: "hung-disk-unnoticed",
			Origin: "a broker whose disk hangs sends ordinary heartbeats, and keeps its leaderships",
			Claim:  "C6", Invariant: "NotInTime", Package: "core", Profile: "cluster",
		},
		{
			ID: FencedLeaderKeepsClients, Name: "fenced-leader-keeps-clients",
			Origin: "a broker that cannot reach the controller keeps the clients of its former partitions",
			Claim:  "C6", Invariant: "NotInTime", Package: "core", Profile: "cluster",
		},
	}
}
