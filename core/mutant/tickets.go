package mutant

// Mutants that were planted from tickets of Kafka and Redpanda. docs/internals/TICKETS.md links the tickets,
// and says which of them the simulator misses.
const (
	EmptyEpochUnrecorded ID = iota + 2800
	WatermarkBeforeTruncation
	DeposedLeaderAcknowledges
	OldEpochCommitted
	NoCheckQuorum
	RemovedLeaderCounted
	VoterFetchesUnsynced
	RetentionAboveWatermark
	MarkerRemovedAcrossSegments
	MarkerTimestampIgnored
	DuplicateRejected
	TimestampAboveLSO
	MarkerErrorFatal
	LSOInclusive
	CommitRetryRejected
	StaticReplacedSilently
	StaticReplacementUnwritten
	OffsetsExpireInRebalance
)

func ticketMutants() []Entry {
	return []Entry{
		{
			ID: EmptyEpochUnrecorded, Name: "empty-epoch-unrecorded", Claim: "C4", Invariant: "InSyncHasCommitted",
			Origin:  "a new leader does not record its epoch until it writes a batch (KAFKA-7415)",
			Package: "core/replica",
		},
		{
			ID: WatermarkBeforeTruncation, Name: "watermark-before-truncation", Claim: "C4", Invariant: "HighWatermarkMonotone",
			Origin:  "a diverged follower adopts its leader's high watermark before it truncates (KAFKA-14704)",
			Package: "core/replica",
		},
		{
			ID: DeposedLeaderAcknowledges, Name: "deposed-leader-acknowledges", Claim: "C1", Invariant: "AckedOnDisk",
			Origin:  "a leader that steps down acknowledges its uncommitted batches (redpanda#3003)",
			Package: "core/replica", Loss: true,
		},
		{
			ID: OldEpochCommitted, Name: "old-epoch-committed", Claim: "C16", Invariant: "CommittedByMajority",
			Origin:  "a new controller commits earlier records before a majority has one of its own epoch (KAFKA-12619)",
			Package: "core/raft",
		},
		{
			ID: NoCheckQuorum, Name: "no-check-quorum", Claim: "C6", Invariant: "NotInTime",
			Origin:  "a controller keeps leading although no majority fetches from it (KAFKA-15489)",
			Package: "core/raft",
		},
		{
			ID: RemovedLeaderCounted, Name: "removed-leader-counted", Claim: "C16", Invariant: "CommittedByMajority",
			Origin:  "a controller that has left the voter set counts its own log toward a commit (KAFKA-16530)",
			Package: "core/raft",
		},
		{
			ID: VoterFetchesUnsynced, Name: "voter-fetches-unsynced", Claim: "C16", Invariant: "CommittedByMajority",
			Origin:  "a voter reports metadata records that it has not synced (KAFKA-10533)",
			Package: "core/raft",
		},
		{
			ID: RetentionAboveWatermark, Name: "retention-above-watermark", Claim: "C4", Invariant: "EndsInOrder",
			Origin:  "retention deletes segments above the high watermark (KAFKA-5634)",
			Package: "core/replica",
		},
		{
			ID: MarkerRemovedAcrossSegments, Name: "marker-removed-across-segments", Claim: "C18", Invariant: "UnlikeModel",
			Origin:  "compaction removes a marker whose transaction has records in an earlier segment (KAFKA-8351)",
			Package: "core/storage",
		},
		{
			ID: MarkerTimestampIgnored, Name: "marker-timestamp-ignored", Claim: "C18", Invariant: "UnlikeModel",
			Origin:  "producer state expires by its last batch alone, despite a later marker (KAFKA-9144)",
			Package: "core/storage/internal/producers",
		},
		{
			ID: DuplicateRejected, Name: "duplicate-rejected", Claim: "C3", Invariant: "UnlikeModel",
			Origin:  "the retry of a stored batch is rejected as out of order, so clients write it again (redpanda#3039)",
			Package: "core/storage/internal/producers",
		},
		{
			ID: TimestampAboveLSO, Name: "timestamp-above-lso", Claim: "C18", Invariant: "UnlikeModel",
			Origin:  "a read_committed lookup by timestamp finds records of open transactions (KAFKA-5522)",
			Package: "core/api",
		},
		{
			ID: MarkerErrorFatal, Name: "marker-error-fatal", Claim: "C18", Invariant: "Liveness",
			Origin:  "a marker is not sent again after KAFKA_STORAGE_ERROR, so its transaction never ends (KAFKA-9749)",
			Package: "core/api",
		},
		{
			ID: LSOInclusive, Name: "lso-inclusive", Claim: "C18", Invariant: "ReadAboveStableEnd",
			Origin:  "read_committed consumers also get the batch at the last stable offset (redpanda#3036)",
			Package: "core/api",
		},
		{
			ID: CommitRetryRejected, Name: "commit-retry-rejected", Claim: "C18", Invariant: "UnlikeModel",
			Origin:  "the retry of a successful commit gets INVALID_TXN_STATE, which means aborted (redpanda#3616)",
			Package: "core/txn",
		},
		{
			ID: StaticReplacedSilently, Name: "static-replaced-silently", Claim: "C13", Invariant: "UnlikeModel",
			Origin:  "a static member is replaced during a rebalance, and the other members are not told (KAFKA-9801)",
			Package: "core/group",
		},
		{
			ID: StaticReplacementUnwritten, Name: "static-replacement-unwritten", Claim: "C13", Invariant: "UnlikeModel",
			Origin:  "a static member's new ID is not written, so the next coordinator fences it (KAFKA-10284)",
			Package: "core/group",
		},
		{
			ID: OffsetsExpireInRebalance, Name: "offsets-expire-in-rebalance", Claim: "C14", Invariant: "UnlikeModel",
			Origin:  "during a rebalance, offsets expire by subscriptions that are out of date (KAFKA-13636)",
			Package: "core/group",
		},
	}
}
