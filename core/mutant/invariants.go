package mutant

// Blunt mutants for the safety invariants that no other mutant violates within a few seeds.
// sim/testdata/campaign/invariant-mutants.txt pairs each safety invariant with a mutant.
const (
	LeaderlessEpochReset ID = iota + 2650
	WatermarkUnderMinISR
	WatermarkFollowsLaggard
	FollowerWatermarkUncapped
	LeaderTruncates
	FollowersAssumedCurrent
	TruncatedOffsetDurable
	CleanShutdownMissed
	StartErrorVague
	CompactionClearsValues
	DeletionWrittenTwice
	AssignmentDropped
	EvictedMemberCommits
	AbortedOffsetsApplied
	FencedCommitConfirmed
	ReleaseUncounted
	RedeliveryCountJumps
	EndOffsetAcknowledged
	LatestOffByOne
	EndReportedAsStart
	BatchesRepeated
	BatchOmitted
	FetchedByteFlipped
	ValuesShuffled
	MetadataRolledBack
)

func invariantMutants() []Entry {
	return []Entry{
		{
			ID: LeaderlessEpochReset, Name: "leaderless-epoch-reset", Claim: "C7", Invariant: "EpochMonotone",
			Origin:  "a replica resets its leader epoch while the partition has no leader",
			Package: "core/replica", Profile: "replicas",
		},
		{
			ID: WatermarkUnderMinISR, Name: "watermark-under-min-isr", Claim: "C4", Invariant: "HighWatermarkBacked",
			Origin:  "the high watermark advances while the ISR is below min.insync.replicas (as before KIP-966)",
			Package: "core/replica", Profile: "strict-isr",
		},
		{
			ID: WatermarkFollowsLaggard, Name: "watermark-follows-laggard", Claim: "C4", Invariant: "HighWatermarkMonotone",
			Origin:  "the high watermark falls back to the fetch offset of an out-of-sync follower",
			Package: "core/replica", Profile: "replicas",
		},
		{
			ID: FollowerWatermarkUncapped, Name: "follower-watermark-uncapped", Claim: "C4", Invariant: "HighWatermarkStable",
			Origin:  "a follower adopts its leader's high watermark, even beyond its own durable end offset",
			Package: "core/replica", Profile: "replicas",
		},
		{
			ID: LeaderTruncates, Name: "leader-truncates", Claim: "C4", Invariant: "LeaderAppendOnly",
			Origin:  "a new leader truncates its log to its own high watermark",
			Package: "core/replica", Loss: true, Profile: "replicas",
		},
		{
			ID: FollowersAssumedCurrent, Name: "followers-assumed-current", Claim: "C4", Invariant: "FollowersAsTold",
			Origin:  "a new leader assumes that its followers have its whole log",
			Package: "core/replica", Profile: "replicas",
		},
		{
			ID: TruncatedOffsetDurable, Name: "truncated-offset-durable", Claim: "C4", Invariant: "EndsInOrder",
			Origin:  "a truncation leaves the durable end offset one past the log end",
			Package: "core/storage", Profile: "replicas",
		},
		{
			ID: CleanShutdownMissed, Name: "clean-shutdown-missed", Claim: "C2", Invariant: "CleanStop",
			Origin:  "recovery treats a clean shutdown as a crash",
			Package: "core/storage/internal/journal", Profile: "single",
		},
		{
			ID: StartErrorVague, Name: "start-error-vague", Claim: "C2", Invariant: "RefusalNamesPlace",
			Origin:  "a failed start reports a generic storage error instead of the corrupt file",
			Package: "core", Profile: "single",
		},
		{
			ID: CompactionClearsValues, Name: "compaction-clears-values", Claim: "C12", Invariant: "CompactedRecordChanged",
			Origin:  "compaction zeroes the values of the batches that it rewrites",
			Package: "core/storage", Profile: "compaction",
		},
		{
			ID: DeletionWrittenTwice, Name: "deletion-written-twice", Claim: "C16", Invariant: "Liveness",
			Origin:  "the controller writes a topic deletion twice, and ignores that the second cannot be applied",
			Package: "core/controller", Profile: "cluster",
		},
		{
			ID: AssignmentDropped, Name: "assignment-dropped", Claim: "C13", Invariant: "AssignmentLost",
			Origin:  "a coordinator drops the first member of the group leader's assignment",
			Package: "core/group", Profile: "groups",
		},
		{
			ID: EvictedMemberCommits, Name: "evicted-member-commits", Claim: "C13", Invariant: "FencedCommit",
			Origin:  "a classic group accepts offset commits from members that it has evicted",
			Package: "core/group", Profile: "groups",
		},
		{
			ID: AbortedOffsetsApplied, Name: "aborted-offsets-applied", Claim: "C18", Invariant: "input-skipped",
			Origin:  "the offsets of an aborted transaction take effect",
			Package: "core/group", Loss: true, Profile: "transactions",
		},
		{
			ID: FencedCommitConfirmed, Name: "fenced-commit-confirmed", Claim: "C18", Invariant: "zombie-commit",
			Origin:  "the EndTxn of a fenced producer succeeds",
			Package: "core/txn", Loss: true, Profile: "transactions",
		},
		{
			ID: ReleaseUncounted, Name: "release-uncounted", Claim: "C19", Invariant: "CountFell",
			Origin:  "releasing a record undoes the increment of its delivery count",
			Package: "core/share", Profile: "share-groups",
		},
		{
			ID: RedeliveryCountJumps, Name: "redelivery-count-jumps", Claim: "C19", Invariant: "TriedTooOften",
			Origin:  "a redelivery adds the delivery limit to the delivery count",
			Package: "core/share", Profile: "share-groups",
		},
		{
			ID: EndOffsetAcknowledged, Name: "end-offset-acknowledged", Claim: "C1", Invariant: "LostWrite",
			Origin:  "a Produce response has the batch's end offset instead of its base offset",
			Package: "core/api", Loss: true, Profile: "single",
		},
		{
			ID: LatestOffByOne, Name: "latest-off-by-one", Claim: "C15", Invariant: "read-before-write",
			Origin:  "ListOffsets returns a latest offset that is one too high",
			Package: "core/api", Profile: "single",
		},
		{
			ID: EndReportedAsStart, Name: "end-reported-as-start", Claim: "C15", Invariant: "StartAboveHighWatermark",
			Origin:  "a fetch response has the log end offset as its log start offset",
			Package: "core/api", Profile: "replicas",
		},
		{
			ID: BatchesRepeated, Name: "batches-repeated", Claim: "C5", Invariant: "int-nonmonotonic-poll",
			Origin:  "a fetch response contains its batches twice",
			Package: "core/api", Profile: "single",
		},
		{
			ID: BatchOmitted, Name: "batch-omitted", Claim: "C5", Invariant: "Skipped",
			Origin:  "a fetch response omits its second to last batch",
			Package: "core/api", Loss: true, Profile: "single",
		},
		{
			ID: FetchedByteFlipped, Name: "fetched-byte-flipped", Claim: "C5", Invariant: "CorruptBatch",
			Origin:  "a bit of a fetch response flips after its batches were verified",
			Package: "core/api", Loss: true, Profile: "single",
		},
		{
			ID: ValuesShuffled, Name: "values-shuffled", Claim: "C5", Invariant: "InconsistentOffset",
			Origin:  "the values of a fetched batch are reordered, and its CRC is recomputed",
			Package: "core/api", Loss: true, Profile: "single",
		},
		{
			ID: MetadataRolledBack, Name: "metadata-rolled-back", Claim: "C16", Invariant: "register-order",
			Origin:  "a single broker drops the second half of its metadata log when it restarts",
			Package: "core/quorum", Profile: "single",
		},
	}
}
