package mutant

// Mutants of request splitting between nodes and of replication backpressure.
const (
	AlterPartitionUnsplit ID = iota + 2050
	FetchUnsplit
	MarkersUnsplit
	NoBackpressure
	CatchUpUnpaced
)

func replicationMutants() []Entry {
	return []Entry{
		{
			ID: AlterPartitionUnsplit, Name: "alter-partition-unsplit", Claim: "C6", Invariant: "NotInTime", Package: "core/replica",
			Origin: "a leader puts all ISR changes into one AlterPartition request, which the controller rejects forever",
		},
		{
			ID: FetchUnsplit, Name: "fetch-unsplit", Claim: "C6", Invariant: "NotInTime", Package: "core/replica",
			Origin: "a follower puts all partitions into one Fetch request, which the leader rejects forever",
		},
		{
			ID: MarkersUnsplit, Name: "markers-unsplit", Claim: "C18", Invariant: "NotInTime", Package: "core/api",
			Origin: "a coordinator puts all markers for a broker into one request, which that broker rejects forever",
		},
		{
			ID: NoBackpressure, Name: "no-backpressure", Claim: "C6", Invariant: "UnlikeModel", Package: "core/replica",
			Origin: "pipelined acks=all requests keep healthy followers behind the log end until they leave the ISR",
		},
		{
			ID: CatchUpUnpaced, Name: "catch-up-unpaced", Claim: "C6", Invariant: "NotInTime", Package: "core/replica",
			Origin: "producers write as fast as a lagging follower fetches, so it never rejoins the ISR",
		},
	}
}
