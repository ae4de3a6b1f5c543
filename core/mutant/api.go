package mutant

// Mutants of request handlers.
var (
	MetadataCacheStale = declare(Entry{
		Name: "metadata-cache-stale", Claim: "C15", Invariant: "UnlikeModel", Package: "core/api",
		Origin: "cached metadata survives a change of leader",
	})
	ReadPastHighWatermark = declare(Entry{
		Name: "read-past-high-watermark", Claim: "C4", Invariant: "ReadAboveHighWatermark",
		Package: "core/api", Loss: true,
		Origin: "a consumer receives records that are durable only on the leader (KIP-101)",
	})
	ProduceReusedEarly = declare(Entry{
		Name: "produce-reused-early", Claim: "C5", Invariant: "Duplicate", Package: "core/api", Loss: true,
		Origin: "a produce request's memory is reused before its response is encoded (the class of CVE-2026-35554, on the broker)",
	})
	HeldGoesOnTwice = declare(Entry{
		Name: "held-goes-on-twice", Claim: "C5", Invariant: "Order", Package: "core/api",
		Origin: "a request that waits for journal space is resumed again while it is yielding",
		Test:   "core/api TestBackpressureDoesNotResumeASuspendedRequest",
	})
	ExpiredFetchSpins = declare(Entry{
		Name: "expired-fetch-spins", Claim: "C6", Invariant: "OverBudget", Package: "core/api",
		Origin: "an expired fetch busy-loops instead of returning the available records",
	})
	DivergedFollowerCounted = declare(Entry{
		Name: "diverged-follower-counted", Claim: "C4", Invariant: "InSyncHasCommitted",
		Package: "core/api", Loss: true,
		Origin: "a follower's fetch offset is trusted before the divergence check (KIP-101, KIP-279)",
	})
	SessionKeepsOldOffset = declare(Entry{
		Name: "session-keeps-old-offset", Claim: "C6", Invariant: "Liveness", Package: "core/api",
		Origin: "a fetch session keeps using its initial offsets (KIP-227)",
	})
	DeletedRecordFound = declare(Entry{
		Name: "deleted-record-found", Claim: "C5", Invariant: "OffsetOfTimestamp", Package: "core/api",
		Origin: "a timestamp lookup returns the record just below a log start offset that is inside a batch",
	})
	JudgedAsSent = declare(Entry{
		Name: "judged-as-sent", Claim: "C15", Invariant: "WrongAnswer",
		Package: "core/api", Profile: "topic-configs",
		Origin: "a batch that the broker recompressed or timestamped is validated as if the producer had sent it that way (found by this simulator)",
	})
	TimeOfProducerFound = declare(Entry{
		Name: "time-of-producer-found", Claim: "C15", Invariant: "WrongAnswer",
		Package: "core/api", Profile: "topic-configs",
		Origin: "a timestamp lookup uses producer timestamps on a LogAppendTime topic (message.timestamp.type)",
	})
	CursorOfAllTopics = declare(Entry{
		Name: "cursor-of-all-topics", Claim: "C15", Invariant: "WrongAnswer",
		Package: "core/api", Profile: "topic-configs",
		Origin: "a pagination cursor within one topic also skips the first partitions of later topics",
	})
	TurnLeavesOut = declare(Entry{
		Name: "turn-leaves-out", Claim: "C1", Invariant: "LostWrite",
		Package: "core/api", Loss: true, Profile: "single",
		Origin: "a request with many partitions resumes one partition too late after yielding, and the skipped one is acknowledged but never written",
	})
	MarkerRepeatAnsweredEarly = declare(Entry{
		Name: "marker-repeat-answered-early", Claim: "C18", Invariant: "G1a",
		Package: "core/api", Profile: "transactions",
		Origin: "a retried marker is acknowledged before the original is committed, and the next leader lacks it",
		Test:   "core/api TestRepeatedMarkerIsNotAcknowledgedEarly",
	})
	FirstWriteNotVerified = declare(Entry{
		Name: "first-write-not-verified", Claim: "C18", Invariant: "RefusedWithoutReason",
		Package: "core/api", Profile: "transactions",
		Origin: "a late batch opens a hanging transaction (KIP-890)",
	})
	AbortedListShort = declare(Entry{
		Name: "aborted-list-short", Claim: "C18", Invariant: "G1a",
		Package: "core/api", Loss: true, Profile: "transactions",
		Origin: "the list of aborted transactions is read at a different time than the records (KAFKA-5376, KAFKA-9807)",
	})
	OldAnswerUnfit = declare(Entry{
		Name: "old-answer-unfit", Claim: "C15", Invariant: "ClosedWithoutReason", Package: "core/api",
		Origin: "a response sets a field that its old version lacks, and the broker crashes (found with old client tools)",
		Test:   "core/blackbox TestEveryRequestGetsAResponseInEveryVersion",
	})
	WatermarkWithRecords = declare(Entry{
		Name: "watermark-with-records", Claim: "C6", Invariant: "Liveness", Package: "core/api", Profile: "cluster",
		Origin: "followers learn the high watermark only with new records, so the last ones appear uncommitted (what KIP-1166 fixes)",
	})
	WokenReadsAll = declare(Entry{
		Name: "woken-reads-all", Claim: "C18", Invariant: "ReadAboveStableEnd",
		Package: "core/api", Loss: true, Profile: "transactions",
		Origin: "a parked fetch loses its read_committed isolation level",
	})
	BatchSentAgain = declare(Entry{
		Name: "batch-sent-again", Claim: "C6", Invariant: "OverBudget", Package: "core/api",
		Origin: "every fetch response repeats the last batch of the previous one, which the consumer skips",
		Test:   "sim TestCostsFindMutants",
	})
	FollowersWokenLate = declare(Entry{
		Name: "followers-woken-late", Claim: "C6", Invariant: "OverBudget", Package: "core/api",
		Origin: "a follower's parked fetch is woken slightly late",
		Test:   "sim TestCostsFindMutants",
	})
	QueueResetForgotten = declare(Entry{
		Name: "queue-reset-forgotten", Claim: "C19", Invariant: "QueueStands",
		Package: "core/api", Profile: "share-groups",
		Origin: "a leader keeps using a share partition's cached state after the group was reset (KAFKA-20910)",
	})
	QueueWriteAssumed = declare(Entry{
		Name: "queue-write-assumed", Claim: "C19", Invariant: "DoneAgain",
		Package: "core/api", Loss: true, Profile: "share-groups",
		Origin: "an acknowledgement is confirmed although its state write got no response",
	})
	QueueGapStands = declare(Entry{
		Name: "queue-gap-stands", Claim: "C19", Invariant: "QueueStands",
		Package: "core/api", Profile: "share-groups",
		Origin: "a share group waits for an acknowledgement of a transaction marker, which holds no record",
	})
	QueueNotWoken = declare(Entry{
		Name: "queue-not-woken", Claim: "C19", Invariant: "QueueStands",
		Package: "core/api", Profile: "share-groups",
		Origin: "released records do not wake waiting share fetches (KAFKA-19227)",
	})
	QueueReadsOpen = declare(Entry{
		Name: "queue-reads-open", Claim: "C19", Invariant: "GivenUncommitted",
		Package: "core/api", Profile: "share-groups",
		Origin: "a read_committed share group receives records of open transactions",
	})
	ShareStateAheadOfLog = declare(Entry{
		Name: "share-state-ahead-of-log", Claim: "C19", Invariant: "UnlikeModel", Package: "core/api",
		Origin: "a power loss truncates a log below a share group's start offset, and the group skips the next records",
	})
	AskedAtArrival = declare(Entry{
		Name: "asked-at-arrival", Claim: "C20", Invariant: "ForbiddenServed", Package: "core/api", Profile: "acls",
		Origin: "a parked fetch keeps the authorization that it had on arrival",
	})
	SessionOfAnother = declare(Entry{
		Name: "session-of-another", Claim: "C20", Invariant: "ForbiddenServed",
		Package: "core/api", Profile: "acls",
		Origin: "any client that knows a fetch session's ID can continue it",
	})
	ShrunkIsNotFound = declare(Entry{
		Name: "shrunk-is-not-found", Claim: "C15", Invariant: "RefusedWithoutReason",
		Package: "core/api", Profile: "cluster",
		Origin: "FindCoordinator fails while a replica of the coordinator's partition is out of sync",
	})
	EndedNotedLate = declare(Entry{
		Name: "ended-noted-late", Claim: "C15", Invariant: "RefusedWithoutReason",
		Package: "core/api", Profile: "transactions",
		Origin: "a coordinator records a transaction's completion slightly late, and rejects the next one until then",
	})
	ShareSessionsEndTogether = declare(Entry{
		Name: "share-sessions-end-together", Claim: "C15", Invariant: "RefusedWithoutReason",
		Package: "core/api", Profile: "share-groups",
		Origin: "when one share consumer disconnects, all other share sessions are closed too",
	})
	UnreadIsEmpty = declare(Entry{
		Name: "unread-is-empty", Claim: "C6", Invariant: "RecordsWithheld",
		Package: "core/api", Profile: "disk-faults",
		Origin: "a fetch that hits a disk read error returns no records and no error (swallowed IOExceptions)",
		Test:   "core/api TestFetchReportsReadErrors",
	})
	SessionsNotCounted = declare(Entry{
		Name: "sessions-not-counted", Claim: "C15", Invariant: "WrongAnswer", Package: "core/api",
		Origin: "bytes fetched through fetch sessions are missing from the metrics",
	})
	ForgottenStays = declare(Entry{
		Name: "forgotten-stays", Claim: "C15", Invariant: "WrongAnswer", Package: "core/api",
		Origin: "a fetch session keeps partitions that its consumer has removed",
	})
	LatestBeyondOpen = declare(Entry{
		Name: "latest-beyond-open", Claim: "C18", Invariant: "WrongAnswer", Package: "core/api",
		Origin: "the latest offset for read_committed consumers is past an open transaction",
	})
	MadeWithoutRight = declare(Entry{
		Name: "made-without-right", Claim: "C20", Invariant: "UnlikeModel",
		Package: "core/api", Profile: "scenarios",
		Origin: "a user with only Describe permission can auto-create a topic",
	})
	ClosedConnectionKept = declare(Entry{
		Name: "closed-connection-kept", Claim: "C17", Invariant: "CostsTooMuch",
		Package: "core/api", Profile: "scenarios",
		Origin: "a broker leaks state for every connection that had a share session",
	})
	MarkersUnsplit = declare(Entry{
		Name: "markers-unsplit", Claim: "C18", Invariant: "NotInTime", Package: "core/api",
		Origin: "a coordinator puts all markers for a broker into one request, which that broker rejects forever",
	})
	UnknownIDUnchecked = declare(Entry{
		Name: "unknown-id-unchecked", Claim: "C20", Invariant: "ForwardedUnauthorized",
		Package: "core/api", Profile: "scenarios",
		Origin: "the controller does not authorize a DeleteTopics by ID, which the broker could not resolve",
	})
	NodeUserAltered = declare(Entry{
		Name: "node-user-altered", Claim: "C21", Invariant: "IdentityConfused",
		Package: "core/api", Profile: "scenarios",
		Origin: "a password change of the nodes' JAAS user is acknowledged and has no effect",
	})
	VerifiedBeforeMarker = declare(Entry{
		Name: "verified-before-marker", Claim: "C18", Invariant: "Liveness",
		Package: "core/api", Profile: "transactions",
		Origin: "a transaction ends between the verification of a batch and its append (KAFKA-14884)",
		Test:   "core/api TestMarkerOvertakesBatchVerification",
	})
	UnreadHasNoTime = declare(Entry{
		Name: "unread-has-no-time", Claim: "C5", Invariant: "OffsetOfTimestamp",
		Package: "core/api", Profile: "disk-faults",
		Origin: "a timestamp lookup that hits a disk read error reports that no record matches",
		Test:   "core/api TestTimestampLookupReportsReadErrors",
	})
	ForgottenPartitionStays = declare(Entry{
		Name: "forgotten-partition-stays", Claim: "C19", Invariant: "UnlikeModel",
		Package: "core/api", Profile: "scenarios",
		Origin: "a share session cannot add a partition again that it has forgotten",
		Test:   "core/api TestForgottenSharePartitionCanBeAddedAgain",
	})
	EndOffsetAcknowledged = declare(Entry{
		Name: "end-offset-acknowledged", Claim: "C1", Invariant: "LostWrite",
		Package: "core/api", Loss: true, Profile: "single",
		Origin: "a Produce response has the batch's end offset instead of its base offset",
	})
	LatestOffByOne = declare(Entry{
		Name: "latest-off-by-one", Claim: "C15", Invariant: "read-before-write",
		Package: "core/api", Profile: "single",
		Origin: "ListOffsets returns a latest offset that is one too high",
	})
	EndReportedAsStart = declare(Entry{
		Name: "end-reported-as-start", Claim: "C15", Invariant: "StartAboveHighWatermark",
		Package: "core/api", Profile: "replicas",
		Origin: "a fetch response has the log end offset as its log start offset",
	})
	BatchesRepeated = declare(Entry{
		Name: "batches-repeated", Claim: "C5", Invariant: "int-nonmonotonic-poll",
		Package: "core/api", Profile: "single",
		Origin: "a fetch response contains its batches twice",
	})
	BatchOmitted = declare(Entry{
		Name: "batch-omitted", Claim: "C5", Invariant: "Skipped",
		Package: "core/api", Loss: true, Profile: "single",
		Origin: "a fetch response omits its second to last batch",
	})
	FetchedByteFlipped = declare(Entry{
		Name: "fetched-byte-flipped", Claim: "C5", Invariant: "CorruptBatch",
		Package: "core/api", Loss: true, Profile: "single",
		Origin: "a bit of a fetch response flips after its batches were verified",
	})
	ValuesShuffled = declare(Entry{
		Name: "values-shuffled", Claim: "C5", Invariant: "InconsistentOffset",
		Package: "core/api", Loss: true, Profile: "single",
		Origin: "the values of a fetched batch are reordered, and its CRC is recomputed",
	})
	AbortsOfLocalLog = declare(Entry{
		Name: "aborts-of-local-log", Claim: "C23", Invariant: "UnlikeModel",
		Package: "core/api", Loss: true, Profile: "tiered",
		Origin: "remote records are served with the local log's aborted transactions",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	FetchWaitsForStore = declare(Entry{
		Name: "fetch-waits-for-store", Claim: "C23", Invariant: "UnlikeModel",
		Package: "core/api", Profile: "tiered",
		Origin: "a fetch waits for a remote read although other partitions have records",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	SearchesLocalOnly = declare(Entry{
		Name: "searches-local-only", Claim: "C23", Invariant: "UnlikeModel", Package: "core/api", Profile: "tiered",
		Origin: "a search by timestamp ignores remote records",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	TimestampAboveLSO = declare(Entry{
		Name: "timestamp-above-lso", Claim: "C18", Invariant: "UnlikeModel", Package: "core/api",
		Origin: "a read_committed lookup by timestamp finds records of open transactions (KAFKA-5522)",
	})
	MarkerErrorFatal = declare(Entry{
		Name: "marker-error-fatal", Claim: "C18", Invariant: "Liveness", Package: "core/api",
		Origin: "a marker is not sent again after KAFKA_STORAGE_ERROR, so its transaction never ends (KAFKA-9749)",
	})
	LSOInclusive = declare(Entry{
		Name: "lso-inclusive", Claim: "C18", Invariant: "ReadAboveStableEnd", Package: "core/api",
		Origin: "read_committed consumers also get the batch at the last stable offset (redpanda#3036)",
	})
	TopicDeletionAlwaysOn = declare(Entry{
		Name: "topic-deletion-always-on", Claim: "C10", Invariant: "UnlikeModel",
		Package: "core/api", Profile: "scenarios",
		Origin: "delete.topic.enable=false is ignored",
	})
	InternalReplicasIgnored = declare(Entry{
		Name: "internal-replicas-ignored", Claim: "C15", Invariant: "UnlikeModel",
		Package: "core/api", Profile: "scenarios",
		Origin: "internal topics get one replica instead of their configured replication factor",
	})
	InternalMinISRIgnored = declare(Entry{
		Name: "internal-min-isr-ignored", Claim: "C15", Invariant: "UnlikeModel",
		Package: "core/api", Profile: "scenarios",
		Origin: "internal topics get the broker's min.insync.replicas instead of their own",
	})
	RecoveryKeepsProducers = declare(Entry{
		Name: "recovery-keeps-producers", Claim: "C18", Invariant: "OldHistoryContinued", Package: "core/api",
		Origin: "a transactional ID keeps its producer ID after a recovery, and commits aborted records (rule S50)",
	})
	RecoveryReusesOffsets = declare(Entry{
		Name: "recovery-reuses-offsets", Claim: "C18", Invariant: "UnlikeModel", Package: "core/storage", Profile: "scenarios",
		Origin: "new records get the offsets of lost ones, and a group that has kept its position skips them (rule S53)",
	})
	CopyContinuesHistory = declare(Entry{
		Name: "copy-continues-history", Claim: "C18", Invariant: "UnlikeModel", Package: "core", Profile: "scenarios",
		Origin: "a backup that starts without recover-directory reuses offsets, and keeps its producers (rule S64)",
	})
	CopyVotes = declare(Entry{
		Name: "copy-votes", Claim: "C16", Invariant: "CommittedMetadata", Package: "core/raft", Profile: "scenarios",
		Origin: "two restored voters elect each other, and committed metadata is lost (rule S65)",
	})
	IdempotentRetryNotCompared = declare(Entry{
		Name: "idempotent-retry-not-compared", Claim: "C8", Invariant: "UnlikeModel", Package: "core/api", Profile: "scenarios",
		Origin: "other records with the producer ID and sequence of a stored batch are acknowledged, but not stored (rule S57)",
	})
	MarkerConfirmedEarly = declare(Entry{
		Name: "marker-confirmed-early", Claim: "C18", Invariant: "UnjustifiedTransactionStep",
		Package: "core/api", Profile: "transactions",
		Origin: "a marker is confirmed once the leader has it, so its transaction completes without it",
	})
	ShareAckUnwritten = declare(Entry{
		Name: "share-ack-unwritten", Claim: "C19", Invariant: "UnjustifiedResponse",
		Package: "core/api", Profile: "share-groups",
		Origin: "an acknowledgement is confirmed together with the write that preceded it",
	})
	HoldSkipsUnloaded = declare(Entry{
		Name: "hold-skips-unloaded", Claim: "C18", Invariant: "UnjustifiedResponse",
		Package: "core/api", Profile: "transactions",
		Origin: "a broker reports no commit in progress while a coordinator loads (rule T20)",
	})
)
