package mutant

// Mutants of replication.
var (
	LostLongPollWakeup = declare(Entry{
		Name: "lost-long-poll-wakeup", Claim: "C6", Invariant: "Liveness", Package: "core/replica",
		Origin: "a fetch that parks just as the high watermark advances is never woken",
	})
	DuplicateAnsweredEarly = declare(Entry{
		Name: "duplicate-answered-early", Claim: "C3", Invariant: "AckedOnDisk",
		Package: "core/replica", Loss: true,
		Origin: "a duplicate in the five-batch window is acknowledged before the original is durable",
	})
	FollowerReportsWrittenEnd = declare(Entry{
		Name: "follower-reports-written-end", Claim: "C4", Invariant: "InSyncHasCommitted",
		Package: "core/replica", Loss: true,
		Origin: "a follower fetches at its log end offset instead of its durable end offset",
	})
	ProducerLimitRejectsKnown = declare(Entry{
		Name: "producer-limit-rejects-known", Claim: "C3", Invariant: "UnlikeModel", Package: "core/replica",
		Origin: "at producer.state.max.entries, known producers are rejected too",
	})
	CorruptLogCleared = declare(Entry{
		Name: "corrupt-log-cleared", Claim: "C1", Invariant: "LastCopyRemoved",
		Package: "core/replica", Profile: "corruption",
		Origin: "a corrupt replica deletes its committed records instead of repairing them, and its followers do the same",
	})
	FetcherKeepsAddress = declare(Entry{
		Name: "fetcher-keeps-address", Claim: "C6", Invariant: "Liveness",
		Package: "core/replica", Profile: "cluster",
		Origin: "a follower keeps dialing the old address of a leader that has restarted at another one",
	})
	IdleFetcherSpins = declare(Entry{
		Name: "idle-fetcher-spins", Claim: "C6", Invariant: "OverBudget", Package: "core/replica",
		Origin: "a replica fetcher with nothing to fetch busy-loops (what the backoff of Kafka's fetcher threads prevents)",
	})
	DeletionShortOfEnd = declare(Entry{
		Name: "deletion-short-of-end", Claim: "C10", Invariant: "UnexpectedError", Package: "core/replica",
		Origin: "DeleteRecords rejects an offset equal to the high watermark",
	})
	ShrunkEarly = declare(Entry{
		Name: "shrunk-early", Claim: "C4", Invariant: "InSyncHasCommitted",
		Package: "core/replica", Loss: true, Profile: "cluster",
		Origin: "a leader uses a proposed ISR shrink before the controller has committed it (KAFKA-8836, KIP-497)",
	})
	WatermarkOfTooFew = declare(Entry{
		Name: "watermark-of-too-few", Claim: "C4", Invariant: "InSyncHasCommitted",
		Package: "core/replica", Loss: true, Profile: "cluster",
		Origin: "the high watermark waits for all in-sync replicas but one",
	})
	JoinsBehindEpochStart = declare(Entry{
		Name: "joins-behind-epoch-start", Claim: "C4", Invariant: "InSyncHasCommitted",
		Package: "core/replica", Loss: true, Profile: "cluster",
		Origin: "a replica rejoins the ISR when it reaches a new leader's stale high watermark (KAFKA-7128)",
	})
	CutToHighWatermark = declare(Entry{
		Name: "cut-to-high-watermark", Claim: "C1", Invariant: "InSyncHasCommitted",
		Package: "core/replica", Loss: true, Profile: "cluster",
		Origin: "a follower truncates to its own high watermark, which lags behind the leader's (KIP-101)",
	})
	UnansweredISRIsFinal = declare(Entry{
		Name: "unanswered-isr-is-final", Claim: "C6", Invariant: "Liveness",
		Package: "core/replica", Profile: "cluster",
		Origin: "an AlterPartition request without a response blocks all later ones",
	})
	LeadersEndAlone = declare(Entry{
		Name: "leaders-end-alone", Claim: "C6", Invariant: "Liveness", Package: "core/replica", Profile: "cluster",
		Origin: "a diverged follower truncates to the leader's epoch end offset, even if its own epoch ended earlier (KIP-279)",
	})
	JoiningForgotten = declare(Entry{
		Name: "joining-forgotten", Claim: "C4", Invariant: "InSyncHasCommitted",
		Package: "core/replica", Loss: true, Profile: "cluster",
		Origin: "after any error a leader drops a proposed ISR member, although the controller may have committed it (KIP-497)",
	})
	JoinTogether = declare(Entry{
		Name: "join-together", Claim: "C6", Invariant: "GoesOnWithout", Package: "core/replica",
		Origin: "replicas rejoin the ISR only together, so one that is permanently down keeps the others out",
	})
	RulesOfOpenLogsStay = declare(Entry{
		Name: "rules-of-open-logs-stay", Claim: "C15", Invariant: "WrongAnswer",
		Package: "core/replica", Profile: "topic-configs",
		Origin: "topic config changes do not apply to open logs until a restart",
	})
	DeletionOfLeaderAlone = declare(Entry{
		Name: "deletion-of-leader-alone", Claim: "C10", Invariant: "DeletedRecordsStay",
		Package: "core/replica", Profile: "replicas",
		Origin: "DeleteRecords is acknowledged once the leader has deleted them, and they reappear on the next leader (what the low watermark of KIP-107 prevents)",
	})
	StraysStay = declare(Entry{
		Name: "strays-stay", Claim: "C17", Invariant: "KeptForNobody", Package: "core/replica",
		Origin: "a broker keeps partitions that were deleted or reassigned while it was down (stray partitions, KAFKA-15605 class)",
	})
	AbsentWaitedFor = declare(Entry{
		Name: "absent-waited-for", Claim: "C6", Invariant: "Standstill",
		Package: "core/replica", Profile: "replicas",
		Origin: "a leader keeps waiting for replicas that have left the ISR",
	})
	ShrunkUnnoticed = declare(Entry{
		Name: "shrunk-unnoticed", Claim: "C6", Invariant: "Standstill",
		Package: "core/replica", Profile: "replicas",
		Origin: "an ISR shrink does not release the records that waited for the removed replica until the next append",
	})
	FormerProcessCounted = declare(Entry{
		Name: "former-process-counted", Claim: "C4", Invariant: "InSyncHasCommitted",
		Package: "core/replica", Loss: true, Profile: "cluster",
		Origin: "fetches from a stale broker incarnation are credited to its successor (KIP-903)",
		Test:   "core/blackbox TestAFormerProcessDoesNotCount",
	})
	ShrunkTimesOut = declare(Entry{
		Name: "shrunk-times-out", Claim: "C6", Invariant: "RefusedWithoutReason",
		Package: "core/replica", Profile: "cluster",
		Origin: "when the ISR shrinks, all pending produce requests time out",
	})
	UnheardNotCounted = declare(Entry{
		Name: "unheard-not-counted", Claim: "C6", Invariant: "RefusedWithoutReason",
		Package: "core/replica", Profile: "cluster",
		Origin: "a new leader rejects writes until its followers have fetched, although the ISR is large enough",
	})
	UnnamedIsSilent = declare(Entry{
		Name: "unnamed-is-silent", Claim: "C6", Invariant: "LostWithoutReason",
		Package: "core/replica", Profile: "cluster",
		Origin: "an idle partition that an incremental fetch omits is treated as not fetched, and the follower leaves the ISR",
	})
	CopyNeededForWrites = declare(Entry{
		Name: "copy-needed-for-writes", Claim: "C6", Invariant: "RefusedWithoutReason", Package: "core/replica",
		Origin: "min.insync.replicas counts replicas that a reassignment is still adding",
	})
	OnlyReplicaNotReread = declare(Entry{
		Name: "only-replica-not-reread", Claim: "C6", Invariant: "NotInTime",
		Package: "core/replica", Profile: "scenarios",
		Origin: "an only replica's records stay offline after its read errors have passed",
	})
	CleanupAwaitsAbsentFollower = declare(Entry{
		Name: "cleanup-awaits-absent-follower", Claim: "C6", Invariant: "NotInTime",
		Package: "core/replica", Profile: "scenarios",
		Origin: "a leader whose followers are offline neither compacts nor deletes",
	})
	FullFollowerIgnoresTrim = declare(Entry{
		Name: "full-follower-ignores-trim", Claim: "C6", Invariant: "NotInTime",
		Package: "core/replica", Profile: "scenarios",
		Origin: "a follower that cannot append ignores the leader's log start offset",
	})
	AlterPartitionUnsplit = declare(Entry{
		Name: "alter-partition-unsplit", Claim: "C6", Invariant: "NotInTime", Package: "core/replica",
		Origin: "a leader puts all ISR changes into one AlterPartition request, which the controller rejects forever",
	})
	FetchUnsplit = declare(Entry{
		Name: "fetch-unsplit", Claim: "C6", Invariant: "NotInTime", Package: "core/replica",
		Origin: "a follower puts all partitions into one Fetch request, which the leader rejects forever",
	})
	NoBackpressure = declare(Entry{
		Name: "no-backpressure", Claim: "C6", Invariant: "UnlikeModel", Package: "core/replica",
		Origin: "pipelined acks=all requests keep healthy followers behind the log end until they leave the ISR",
	})
	CatchUpUnpaced = declare(Entry{
		Name: "catch-up-unpaced", Claim: "C6", Invariant: "NotInTime", Package: "core/replica",
		Origin: "producers write as fast as a lagging follower fetches, so it never rejoins the ISR",
	})
	LeaderlessEpochReset = declare(Entry{
		Name: "leaderless-epoch-reset", Claim: "C7", Invariant: "EpochMonotone",
		Package: "core/replica", Profile: "replicas",
		Origin: "a replica resets its leader epoch while the partition has no leader",
	})
	WatermarkUnderMinISR = declare(Entry{
		Name: "watermark-under-min-isr", Claim: "C4", Invariant: "HighWatermarkBacked",
		Package: "core/replica", Profile: "strict-isr",
		Origin: "the high watermark advances while the ISR is below min.insync.replicas (as before KIP-966)",
	})
	WatermarkFollowsLaggard = declare(Entry{
		Name: "watermark-follows-laggard", Claim: "C4", Invariant: "HighWatermarkMonotone",
		Package: "core/replica", Profile: "replicas",
		Origin: "the high watermark falls back to the fetch offset of an out-of-sync follower",
	})
	FollowerWatermarkUncapped = declare(Entry{
		Name: "follower-watermark-uncapped", Claim: "C4", Invariant: "HighWatermarkStable",
		Package: "core/replica", Profile: "replicas",
		Origin: "a follower adopts its leader's high watermark, even beyond its own durable end offset",
	})
	LeaderTruncates = declare(Entry{
		Name: "leader-truncates", Claim: "C4", Invariant: "LeaderAppendOnly",
		Package: "core/replica", Loss: true, Profile: "replicas",
		Origin: "a new leader truncates its log to its own high watermark",
	})
	FollowersAssumedCurrent = declare(Entry{
		Name: "followers-assumed-current", Claim: "C4", Invariant: "FollowersAsTold",
		Package: "core/replica", Profile: "replicas",
		Origin: "a new leader assumes that its followers have its whole log",
	})
	EmptyEpochUnrecorded = declare(Entry{
		Name: "empty-epoch-unrecorded", Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/replica",
		Origin: "a new leader does not record its epoch until it writes a batch (KAFKA-7415)",
	})
	WatermarkBeforeTruncation = declare(Entry{
		Name: "watermark-before-truncation", Claim: "C4", Invariant: "HighWatermarkMonotone",
		Package: "core/replica",
		Origin:  "a diverged follower adopts its leader's high watermark before it truncates (KAFKA-14704)",
	})
	DeposedLeaderAcknowledges = declare(Entry{
		Name: "deposed-leader-acknowledges", Claim: "C1", Invariant: "AckedOnDisk",
		Package: "core/replica", Loss: true,
		Origin: "a leader that steps down acknowledges its uncommitted batches (redpanda#3003)",
	})
	RetentionAboveWatermark = declare(Entry{
		Name: "retention-above-watermark", Claim: "C4", Invariant: "EndsInOrder", Package: "core/replica",
		Origin: "retention deletes segments above the high watermark (KAFKA-5634)",
	})
	AcknowledgedByLeaderAlone = declare(Entry{
		Name: "acknowledged-by-leader-alone", Claim: "C4", Invariant: "UnjustifiedResponse",
		Package: "core/replica", Profile: "cluster",
		Origin: "a retried acks=all batch is acknowledged once the leader has it",
	})
	CommitsBeforeEpochStored = declare(Entry{
		Name: "commits-before-epoch-stored", Claim: "C4", Invariant: "UnjustifiedReplicaStep",
		Package: "core/replica", Profile: "cluster",
		Origin: "a leader counts a follower that has not stored its leader epoch (rule S27)",
	})
	EpochStoredEarly = declare(Entry{
		Name: "epoch-stored-early", Claim: "C4", Invariant: "UnjustifiedReplicaStep",
		Package: "core/replica", Profile: "cluster",
		Origin: "a follower stores a leader epoch whose start it has not reached (rule S27)",
	})
	ReassignedLogUnconfirmed = declare(Entry{
		Name: "reassigned-log-unconfirmed", Claim: "C4", Invariant: "UnjustifiedReplicaStep",
		Package: "core/replica", Profile: "cluster",
		Origin: "a broker that was down deletes a reassigned log without asking its replicas (rule S16)",
	})
	ReassignedLogNotRechecked = declare(Entry{
		Name: "reassigned-log-not-rechecked", Claim: "C2", Invariant: "JournalInconsistent",
		Package: "core/replica", Profile: "cluster",
		Origin: "a broker deletes a log that was assigned to it again while it waited for the replicas' confirmation (rule S16)",
	})
	CleanEndNotLowered = declare(Entry{
		Name: "clean-end-not-lowered", Claim: "C12", Invariant: "UnjustifiedReplicaStep", Package: "core/replica",
		Origin: "a copy keeps its clean end when it continues from a less compacted leader (rule S33)",
	})
	PurgeNotInherited = declare(Entry{
		Name: "purge-not-inherited", Claim: "C12", Invariant: "ReplicasDisagree",
		Package: "core/replica", Profile: "scenarios",
		Origin: "a replica that has copied a compacted log does not know that tombstones and markers are missing from it",
	})
	EqualEpochsTrusted = declare(Entry{
		Name: "equal-epochs-trusted", Claim: "C5", Invariant: "ReplicasDisagree",
		Package: "core/replica", Profile: "scenarios",
		Origin: "a follower compares only leader epochs, which a restored controller has given to two leaders",
	})
	EachReplicaAppliesRetention = declare(Entry{
		Name: "each-replica-applies-retention", Claim: "C5", Invariant: "ReplicasDisagree",
		Package: "core/replica", Profile: "cluster",
		Origin: "each replica applies retention.bytes to its own log, so one that has compacted less deletes live keys",
	})
	LeadersSizeDecides = declare(Entry{
		Name: "leaders-size-decides", Claim: "C10", Invariant: "UnlikeModel",
		Package: "core/replica", Profile: "scenarios",
		Origin: "a leader that has not compacted its log deletes live keys, although its followers are within retention.bytes",
	})
	AbsentReplicasSizeIgnored = declare(Entry{
		Name: "absent-replicas-size-ignored", Claim: "C10", Invariant: "UnlikeModel",
		Package: "core/replica", Profile: "scenarios",
		Origin: "a leader whose followers are offline counts segments that await compaction toward retention.bytes",
	})
	UncompactedBytesCounted = declare(Entry{
		Name: "uncompacted-bytes-counted", Claim: "C10", Invariant: "UnlikeModel",
		Package: "core/replica", Profile: "scenarios",
		Origin: "segments that await compaction count toward retention.bytes, so live keys are deleted",
	})
	CorruptionUnreported = declare(Entry{
		Name: "corruption-unreported", Claim: "C4", Invariant: "UnjustifiedReplicaStep",
		Package: "core/replica", Profile: "corruption",
		Origin: "heartbeats omit a corrupt replica, so the controller may prefer it to an intact one (rule S11)",
	})
	TruncatedAtCorruption = declare(Entry{
		Name: "truncated-at-corruption", Claim: "C4", Invariant: "UnjustifiedReplicaStep",
		Package: "core/replica", Profile: "corruption",
		Origin: "a follower truncates its log at a corrupt range instead of repairing it (rule S12)",
	})
	ProducerLimitExceeded = declare(Entry{
		Name: "producer-limit-exceeded", Claim: "C3", Invariant: "UnjustifiedReplicaStep",
		Package: "core/replica", Profile: "scenarios",
		Origin: "a leader admits one producer more than producer.state.max.entries (rule A6)",
	})
	StoreIgnoredAtElection = declare(Entry{
		Name: "store-ignored-at-election", Claim: "C23", Invariant: "UnlikeModel",
		Package: "core/replica", Profile: "tiered",
		Origin: "an uncleanly elected leader reuses the offsets of uploaded records (rule R12)",
	})
)
