package mutant

// Mutants that keep state after what it describes has changed or ended.
const (
	FetcherKeepsAddress ID = iota + 2450
	TruncatedVotersKept
	ClosedResponsesCounted
)

func staleStateMutants() []Entry {
	return []Entry{
		{
			ID: FetcherKeepsAddress, Name: "fetcher-keeps-address",
			Origin: "a follower keeps dialing the old address of a leader that has restarted at another one",
			Claim:  "C6", Invariant: "Liveness", Package: "core/replica", Profile: "cluster",
		},
		{
			ID: TruncatedVotersKept, Name: "truncated-voters-kept",
			Origin: "a voter change stays in effect after its record is truncated from the metadata log",
			Claim:  "C16", Invariant: "MetadataAgree", Package: "core/quorum", Profile: "cluster",
		},
		{
			ID: ClosedResponsesCounted, Name: "closed-responses-counted",
			Origin: "the unsent responses of a closed connection keep counting toward queued.max.response.bytes",
			Claim:  "C17", Invariant: "KeptForNobody", Package: "core/wire",
		},
	}
}
