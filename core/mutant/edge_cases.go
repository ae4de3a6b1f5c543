package mutant

// Mutants that need a rare order of events, or whose effect clients cannot tell from that of a
// fault. Dedicated tests detect them.
const (
	MarkersGivenUp ID = iota + 2600
	LateMarkersTaken
	VerifiedBeforeMarker
	LoadingRefusesAll
	DownloadIsSilence
	UnreadHasNoTime
	ForgottenPartitionStays
)

func edgeCaseMutants() []Entry {
	return []Entry{
		{
			ID: MarkersGivenUp, Name: "markers-given-up", Claim: "C18", Invariant: "Liveness",
			Origin:  "a transaction's outcome commits after its response has timed out, and no markers are sent",
			Package: "core/coordinator", Profile: "transactions", Test: "core/api TestCommitCallbackOutlastsTheTimeout",
		},
		{
			ID: LateMarkersTaken, Name: "late-markers-taken", Claim: "C18", Invariant: "G1a",
			Origin:  "a delayed copy of a marker ends the producer's next transaction (KAFKA-19446)",
			Package: "core/storage/internal/producers", Profile: "transactions", Test: "core/api TestDelayedMarkerIsRejected",
		},
		{
			ID: VerifiedBeforeMarker, Name: "verified-before-marker", Claim: "C18", Invariant: "Liveness",
			Origin:  "a transaction ends between the verification of a batch and its append (KAFKA-14884)",
			Package: "core/api", Profile: "transactions", Test: "core/api TestMarkerOvertakesBatchVerification",
		},
		{
			ID: LoadingRefusesAll, Name: "loading-refuses-all", Claim: "C6", Invariant: "RefusedWithoutReason",
			Origin:  "while a coordinator loads one partition, it rejects the groups of all its partitions",
			Package: "core/coordinator", Profile: "groups", Test: "core/api TestLoadingShardDoesNotBlockOthers",
		},
		{
			ID: DownloadIsSilence, Name: "download-is-silence", Claim: "C6", Invariant: "Liveness",
			Origin:  "the chunks of a metadata snapshot do not reset the fetch timeout of the node that downloads it",
			Package: "core/quorum", Profile: "cluster", Test: "core/quorum TestSlowSnapshotDownloadKeepsTheLeader",
		},
		{
			ID: UnreadHasNoTime, Name: "unread-has-no-time", Claim: "C5", Invariant: "OffsetOfTimestamp",
			Origin:  "a timestamp lookup that hits a disk read error reports that no record matches",
			Package: "core/api", Profile: "disk-faults", Test: "core/api TestTimestampLookupReportsReadErrors",
		},
		{
			ID: ForgottenPartitionStays, Name: "forgotten-partition-stays", Claim: "C19", Invariant: "UnlikeModel",
			Origin:  "a share session cannot add a partition again that it has forgotten",
			Package: "core/api", Profile: "scenarios", Test: "core/api TestForgottenSharePartitionCanBeAddedAgain",
		},
	}
}
