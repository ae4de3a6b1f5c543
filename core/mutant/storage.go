package mutant

// Mutants of partition logs and the data directory.
var (
	SyncErrorIgnored = declare(Entry{
		Name: "sync-error-ignored", Claim: "C1", Invariant: "RecoveredCoversPromised",
		Package: "core/storage", Loss: true,
		Origin: "a failed fsync is treated as successful, as in PostgreSQL before 2018",
	})
	SyncRetried = declare(Entry{
		Name: "sync-retried", Claim: "C1", Invariant: "RecoveredCoversPromised",
		Package: "core/storage", Loss: true,
		Origin: "a failed fsync is retried, and the retry's success is trusted (fsyncgate)",
	})
	FolderNotSynced = declare(Entry{
		Name: "folder-not-synced", Claim: "C1", Invariant: "RecoveredCoversPromised",
		Package: "core/storage", Loss: true,
		Origin: "the directory is not synced after a segment is created",
	})
	RedoAfterRetention = declare(Entry{
		Name: "redo-after-retention", Claim: "C2", Invariant: "LogStructure", Package: "core/storage",
		Origin: "a new log start offset is not redone, so recovery expects segments that retention deleted",
	})
	TruncateKeepsSynced = declare(Entry{
		Name: "truncate-keeps-synced", Claim: "C2", Invariant: "AckedOnDisk", Package: "core/storage", Loss: true,
		Origin: "a truncation does not lower the synced size of the files",
	})
	UnsyncedTrusted = declare(Entry{
		Name: "unsynced-trusted", Claim: "C1", Invariant: "RecoveredCoversPromised",
		Package: "core/storage", Loss: true,
		Origin: "a segment that was written but not synced is trusted, and its journal is recycled",
	})
	ProducersForgotten = declare(Entry{
		Name: "producers-forgotten", Claim: "C3", Invariant: "Duplicate",
		Package: "core/storage/internal/producers",
		Origin:  "producer state is missing from the checkpoint",
	})
	WindowOffByOne = declare(Entry{
		Name: "window-off-by-one", Claim: "C3", Invariant: "Duplicate", Package: "core/storage/internal/producers",
		Origin: "only four batches per producer are cached, although a client has five in flight",
	})
	IndexOffByOne = declare(Entry{
		Name: "index-off-by-one", Claim: "C5", Invariant: "Skipped", Package: "core/storage",
		Origin: "an index entry names the batch after the one that it points to",
	})
	TimestampOffByOne = declare(Entry{
		Name: "timestamp-off-by-one", Claim: "C5", Invariant: "OffsetOfTimestamp", Package: "core/storage",
		Origin: "a timestamp lookup returns the record after the matching one",
	})
	FrameUsedAfterRelease = declare(Entry{
		Name: "frame-used-after-release", Claim: "C5", Invariant: "UnexpectedError", Package: "core/storage",
		Origin: "a batch is copied from its pooled frame after the frame was released (rule T6)",
	})
	DroppedLogRedone = declare(Entry{
		Name: "dropped-log-redone", Claim: "C2", Invariant: "LogStructure", Package: "core/storage",
		Origin: "redo looks up logs by name, so entries of a deleted topic reach its successor",
	})
	DeferredWritesTrusted = declare(Entry{
		Name: "deferred-writes-trusted", Claim: "C1", Invariant: "AckedOnDisk", Package: "core/storage", Loss: true,
		Origin: "a checkpoint relies on small writes without the file system sync that they wait for (rule J18)",
	})
	FiledBeforeSync = declare(Entry{
		Name: "filed-before-sync", Claim: "C2", Invariant: "UnsyncedDataTrusted", Package: "core/storage",
		Origin: "a large append is journaled before its file is synced (rule J13)",
	})
	OlderNotSynced = declare(Entry{
		Name: "older-not-synced", Claim: "C2", Invariant: "UnsyncedDataTrusted", Package: "core/storage",
		Origin: "a large append is journaled although earlier writes to its log are not synced (rule J13)",
	})
	StableBeforeEntered = declare(Entry{
		Name: "durable-before-journaled", Claim: "C2", Invariant: "DurableOffsetAheadOfDisk",
		Package: "core/storage",
		Origin:  "the durable end passes large appends that the journal does not record yet (rule S1)",
	})
	CutWithoutEntering = declare(Entry{
		Name: "truncation-overtakes-appends", Claim: "C2", Invariant: "JournalInconsistent",
		Package: "core/storage",
		Origin:  "a truncation is journaled before the pending large appends of its log (rule S7)",
		Test:    "core/storage TestLargeAppendsWithoutTheirRulesViolateGuarantees",
	})
	CheckpointWithoutEntering = declare(Entry{
		Name: "checkpoint-ahead-of-journal", Claim: "C2", Invariant: "JournalInconsistent", Package: "core/storage",
		Origin: "a checkpoint includes large appends that the journal does not record yet (rule J13)",
	})
	BlockNotCarried = declare(Entry{
		Name: "last-block-not-journaled", Claim: "C2", Invariant: "NeededDataDestroyed", Package: "core/storage",
		Origin: "the entry of a large append lacks the file's last block, which the next write can tear (rule J10)",
	})
	TornBlockLeft = declare(Entry{
		Name: "torn-block-left", Claim: "C2", Invariant: "UnsyncedDataTrusted", Package: "core/storage",
		Origin: "a last block that a power loss has torn is not repaired before its copy is dropped (rule J10)",
		Test:   "core/storage TestLargeAppendsWithoutTheirRulesViolateGuarantees",
	})
	BlockForgottenAtCut = declare(Entry{
		Name: "truncation-drops-last-block", Claim: "C2", Invariant: "NeededDataDestroyed", Package: "core/storage",
		Origin: "a truncation drops the copy of the block in which the log then ends (rule J10)",
		Test:   "core/storage TestLargeAppendsWithoutTheirRulesViolateGuarantees",
	})
	WrittenTrusted = declare(Entry{
		Name: "written-trusted", Claim: "C2", Invariant: "UnsyncedDataTrusted", Package: "core/storage",
		Origin: "recovery trusts large appends that were journaled before their file was synced (rule J13)",
		Test:   "core/storage TestLargeAppendsWithoutTheirRulesViolateGuarantees",
	})
	SyncedBeforeSync = declare(Entry{
		Name: "synced-before-sync", Claim: "C2", Invariant: "UnsyncedDataTrusted", Package: "core/storage",
		Origin: "the journal records a file's sync before it happens (rule J13)",
	})
	WrittenNotJudged = declare(Entry{
		Name: "written-not-verified", Claim: "C2", Invariant: "UnsyncedDataTrusted", Package: "core/storage",
		Origin: "recovery does not verify unsynced large appends after a power loss (rule S15)",
		Test:   "core/storage TestLargeAppendsWithoutTheirRulesViolateGuarantees",
	})
	PaddingOverwritesBatch = declare(Entry{
		Name: "padding-overwrites-batch", Claim: "C2", Invariant: "AckedOnDisk",
		Package: "core/storage", Loss: true,
		Origin: "recovery pads a write-back with zeros, overwriting the only copy of the next batch",
	})
	IncrementInOneFile = declare(Entry{
		Name: "increment-in-one-file", Claim: "C2", Invariant: "LogStructure", Package: "core/storage", Loss: true,
		Origin: "a log's change is appended to only one of the two checkpoint files",
	})
	IncrementOmitsProducers = declare(Entry{
		Name: "increment-omits-producers", Claim: "C3", Invariant: "UnlikeModel",
		Package: "core/storage/internal/producers",
		Origin:  "an incremental checkpoint omits the producers that have changed",
	})
	IndexPrefixKept = declare(Entry{
		Name: "index-prefix-kept", Claim: "C5", Invariant: "FalseCorruption", Package: "core/storage",
		Origin: "the saved index prefix survives a truncation below its end (rule J19)",
		Test:   "core/storage TestRecoveryMutantsAreFound",
	})
	ReleasedBlockRewritten = declare(Entry{
		Name: "released-block-rewritten", Claim: "C2", Invariant: "AckedOnDisk", Package: "core/storage",
		Origin: "a released last block is rewritten before a checkpoint has it again (rule J10)",
		Test:   "core/storage TestRecoveryMutantsAreFound",
	})
	WorkerSkipsChecksums = declare(Entry{
		Name: "worker-skips-checksums", Claim: "C5", Invariant: "LogStructure", Package: "core/storage",
		Origin: "batches count as verified off the event loop although only their headers were parsed (rule A4)",
		Test:   "core/storage TestRecoveryMutantsAreFound",
	})
	HotGroupAcknowledged = declare(Entry{
		Name: "hot-group-acknowledged", Claim: "C2", Invariant: "AckedOnDisk", Package: "core/storage",
		Origin: "the batches of a hot log are acknowledged while their group waits for more (rule J13)",
	})
	SequenceGapAccepted = declare(Entry{
		Name: "sequence-gap-accepted", Claim: "C5", Invariant: "Order", Package: "core/storage/internal/producers",
		Origin: "a batch that overtakes its predecessor is accepted (KAFKA-5494 class; more than one request in flight)",
	})
	RetentionTooEager = declare(Entry{
		Name: "retention-too-eager", Claim: "C10", Invariant: "StartWithoutReason", Package: "core/storage",
		Origin: "size-based retention deletes one segment too many",
	})
	StartNotJournalled = declare(Entry{
		Name: "start-not-journalled", Claim: "C10", Invariant: "DeletedRecordsBack", Package: "core/storage",
		Origin: "a new log start offset is not journaled, so deleted records reappear (KAFKA-6188 class)",
	})
	RedoFromTheEnd = declare(Entry{
		Name: "redo-from-the-end", Claim: "C1", Invariant: "AckedOnDisk", Package: "core/storage", Loss: true,
		Origin: "redo starts where the checkpoint ended instead of where it began (the fuzzy checkpoints of ARIES)",
	})
	SequencesEndEarly = declare(Entry{
		Name: "sequences-end-early", Claim: "C6", Invariant: "Liveness", Package: "core/storage/internal/producers",
		Origin: "sequence numbers wrap one too early, so a producer is rejected after 2^31 records",
	})
	GreatestIsLast = declare(Entry{
		Name: "greatest-is-last", Claim: "C5", Invariant: "OffsetOfTimestamp", Package: "core/storage",
		Origin: "the max timestamp lookup searches only the last segment",
	})
	TombstoneTooEarly = declare(Entry{
		Name: "tombstone-too-early", Claim: "C12", Invariant: "DeletionGoneEarly",
		Package: "core/storage", Profile: "single",
		Origin: "a tombstone is removed in the first pass, so a slow consumer keeps the deleted key (KAFKA-4529)",
	})
	ReplacedOutOfOrder = declare(Entry{
		Name: "replaced-out-of-order", Claim: "C12", Invariant: "DeletedKeyBack",
		Package: "core/storage", Profile: "compaction",
		Origin: "segments are replaced from newest to oldest, and a crash leaves an old value without its tombstone",
	})
	KeysShareHash = declare(Entry{
		Name: "keys-share-hash", Claim: "C12", Invariant: "CompactionLostKey",
		Package: "core/storage", Profile: "compaction",
		Origin: "keys are compared by a four-bit hash, so one replaces another (why Kafka's offset map uses MD5)",
	})
	DeletionsStay = declare(Entry{
		Name: "deletions-stay", Claim: "C12", Invariant: "CompactionUndone",
		Package: "core/storage", Profile: "compaction",
		Origin: "a tombstone's delete horizon is never set, so it is retained forever (KAFKA-8522 class)",
	})
	ProducersLastRemoved = declare(Entry{
		Name: "producers-last-removed", Claim: "C3", Invariant: "UnlikeModel", Package: "core/storage",
		Origin: "compaction removes a producer's last batch, so a new replica lacks its sequence number (KAFKA-5490)",
	})
	ReplacedGoesEarly = declare(Entry{
		Name: "replaced-deleted-early", Claim: "C2", Invariant: "NeededDataDestroyed",
		Package: "core/storage", Profile: "compaction",
		Origin: "a compacted segment's old file is deleted before a checkpoint has the new one (rule J12)",
	})
	CompactionBuffersBatch = declare(Entry{
		Name: "compaction-buffers-batch", Claim: "C11", Invariant: "CostsTooMuch", Package: "core/storage",
		Origin: "compaction holds a whole decompressed batch in memory",
	})
	CompactionBuffersSegment = declare(Entry{
		Name: "compaction-buffers-segment", Claim: "C11", Invariant: "CostsTooMuch", Package: "core/storage",
		Origin: "compaction holds the output of a whole segment in memory",
	})
	NextTransactionInLast = declare(Entry{
		Name: "next-transaction-in-last", Claim: "C18", Invariant: "G1a",
		Package: "core/storage/internal/producers", Loss: true, Profile: "transactions",
		Origin: "a producer's next transaction starts before the previous marker arrives, and is committed by that marker",
	})
	OpenTransactionsShown = declare(Entry{
		Name: "open-transactions-shown", Claim: "C18", Invariant: "G1a",
		Package: "core/storage/internal/producers", Loss: true, Profile: "transactions",
		Origin: "read_committed consumers read up to the high watermark",
	})
	StableByProducer = declare(Entry{
		Name: "stable-by-producer", Claim: "C18", Invariant: "StableEndMonotone",
		Package: "core/storage/internal/producers", Loss: true, Profile: "transactions",
		Origin: "when a transaction ends, the last stable offset follows the next producer's open transaction instead of the oldest",
	})
	FullTableIsClean = declare(Entry{
		Name: "full-table-is-clean", Claim: "C12", Invariant: "CompactionUndone",
		Package: "core/storage", Profile: "compaction",
		Origin: "after its offset map fills up, compaction marks the whole log clean, including the part that it has not scanned",
	})
	TransactionInPageCache = declare(Entry{
		Name: "transaction-in-page-cache", Claim: "C18", Invariant: "UnlikeModel", Package: "core/storage",
		Origin: "a power loss drops a large append and the transaction after it, but the coordinator keeps the commit",
	})
	TransactionNotSynced = declare(Entry{
		Name: "transaction-not-synced", Claim: "C18", Invariant: "UnlikeModel", Package: "core/storage",
		Origin: "a commit is acknowledged before the journal is synced, and all brokers lose power",
	})
	UnreadableBatchZeroed = declare(Entry{
		Name: "unreadable-batch-zeroed", Claim: "C6", Invariant: "NotInTime",
		Package: "core/storage", Profile: "scenarios",
		Origin: "a batch that is only in the journal is given up after three seconds of read errors",
	})
	CompactionNeedsSpace = declare(Entry{
		Name: "compaction-needs-space", Claim: "C6", Invariant: "NotInTime",
		Package: "core/storage", Profile: "scenarios",
		Origin: "compaction cannot free a full disk, because it has no space for its output",
	})
	AcceptedLossStaysOffline = declare(Entry{
		Name: "accepted-loss-stays-offline", Claim: "C6", Invariant: "NotInTime",
		Package: "core/storage", Profile: "scenarios",
		Origin: "a corrupt batch without a copy blocks consumers and new replicas forever",
	})
	LateMarkersTaken = declare(Entry{
		Name: "late-markers-taken", Claim: "C18", Invariant: "G1a",
		Package: "core/storage/internal/producers", Profile: "transactions",
		Origin: "a delayed copy of a marker ends the producer's next transaction (KAFKA-19446)",
		Test:   "core/api TestDelayedMarkerIsRejected",
	})
	TruncatedOffsetDurable = declare(Entry{
		Name: "truncated-offset-durable", Claim: "C4", Invariant: "EndsInOrder",
		Package: "core/storage", Profile: "replicas",
		Origin: "a truncation leaves the durable end offset one past the log end",
	})
	CompactionClearsValues = declare(Entry{
		Name: "compaction-clears-values", Claim: "C12", Invariant: "CompactedRecordChanged",
		Package: "core/storage", Profile: "compaction",
		Origin: "compaction zeroes the values of the batches that it rewrites",
	})
	EvictionMovesStart = declare(Entry{
		Name: "eviction-moves-start", Claim: "C23", Invariant: "UnlikeModel",
		Package: "core/storage", Loss: true, Profile: "tiered",
		Origin: "eviction of local segments also advances the log start offset",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	ResetAtLocalStart = declare(Entry{
		Name: "reset-at-local-start", Claim: "C23", Invariant: "UnlikeModel",
		Package: "core/storage", Loss: true, Profile: "tiered",
		Origin: "a log that must be emptied restarts at its local start, which gives up its remote records",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	BootstrapInTwoEntries = declare(Entry{
		Name: "bootstrap-in-two-entries", Claim: "C23", Invariant: "UnlikeModel",
		Package: "core/storage", Loss: true, Profile: "tiered",
		Origin: "a new replica journals its start offsets and its producer state separately",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	FutureHoldsSegment = declare(Entry{
		Name: "future-holds-segment", Claim: "C23", Invariant: "NotInTime",
		Package: "core/storage", Profile: "tiered",
		Origin: "a timestamp in the future keeps an uploaded segment on disk",
		Test:   "sim TestTieredScenariosFindMutants",
	})
	MarkerRemovedAcrossSegments = declare(Entry{
		Name: "marker-removed-across-segments", Claim: "C18", Invariant: "UnlikeModel", Package: "core/storage",
		Origin: "compaction removes a marker whose transaction has records in an earlier segment (KAFKA-8351)",
	})
	MarkerTimestampIgnored = declare(Entry{
		Name: "marker-timestamp-ignored", Claim: "C18", Invariant: "UnlikeModel",
		Package: "core/storage/internal/producers",
		Origin:  "producer state expires by its last batch alone, despite a later marker (KAFKA-9144)",
	})
	ProducersAgeByTimestamp = declare(Entry{
		Name: "producers-age-by-timestamp", Claim: "C3", Invariant: "UnlikeModel",
		Package: "core/storage/internal/producers", Profile: "scenarios",
		Origin: "a producer whose records have old timestamps expires at once, so its retry is stored again",
	})
	DuplicateRejected = declare(Entry{
		Name: "duplicate-rejected", Claim: "C3", Invariant: "UnlikeModel",
		Package: "core/storage/internal/producers",
		Origin:  "the retry of a stored batch is rejected as out of order, so clients write it again (redpanda#3039)",
	})
	CompactionAboveWatermark = declare(Entry{
		Name: "compaction-above-watermark", Claim: "C12", Invariant: "EndsInOrder",
		Package: "core/storage", Profile: "scenarios",
		Origin: "compaction removes a committed record because of a newer one above the high watermark",
	})
	ProducersExpireEarly = declare(Entry{
		Name: "producers-expire-early", Claim: "C3", Invariant: "UnlikeModel",
		Package: "core/storage", Profile: "scenarios",
		Origin: "producer state expires after half of producer.id.expiration.ms",
	})
	ScrubberIdle = declare(Entry{
		Name: "scrubber-idle", Claim: "C2", Invariant: "NotInTime", Package: "core/storage", Profile: "scenarios",
		Origin: "the scrubber reads nothing, so corruption stays until the last intact copy is lost too",
	})
	CommittedSetAsideAsTail = declare(Entry{
		Name: "committed-set-aside-as-tail", Claim: "C1", Invariant: "LastCopyRemoved",
		Package: "core/storage", Profile: "scenarios",
		Origin: "committed records are set aside as an uncommitted tail, which is deleted after a day",
	})
	QuarantineLimitDiscards = declare(Entry{
		Name: "quarantine-limit-discards", Claim: "C1", Invariant: "NotInTime",
		Package: "core/storage", Profile: "scenarios",
		Origin: "at quarantine.max.bytes, committed records are truncated without a copy",
	})
	FullDiskEmptiesQuarantine = declare(Entry{
		Name: "full-disk-empties-quarantine", Claim: "C1", Invariant: "UnlikeModel",
		Package: "core/storage", Profile: "scenarios",
		Origin: "a full disk deletes the committed records that were set aside",
	})
	DeletedDirectoryKept = declare(Entry{
		Name: "deleted-directory-kept", Claim: "C17", Invariant: "GarbageRetained",
		Package: "core/storage", Profile: "swarm",
		Origin: "the directory of a deleted or reassigned partition is renamed, but never removed",
	})
	IOUnscheduled = declare(Entry{
		Name: "io-unscheduled", Claim: "C11", Invariant: "ProduceLatencyExceeded",
		Package: "core/storage/internal/iosched",
		Origin:  "background I/O fills the device's queue, and commits wait behind it (rule A12)",
		Test:    "sim TestBacklogReadersFindMutants",
	})
	PurgeUnrecorded = declare(Entry{
		Name: "purge-unrecorded", Claim: "C12", Invariant: "ReplicasDisagree",
		Package: "core/storage", Profile: "scenarios",
		Origin: "a replica that was away continues its log, although its leader has removed a tombstone or marker that it lacks",
	})
	LossDecidedPerReplica = declare(Entry{
		Name: "loss-decided-per-replica", Claim: "C10", Invariant: "UnlikeModel",
		Package: "core/storage", Profile: "scenarios",
		Origin: "a replica gives up its whole corrupt range, although another corrupt replica has most of it",
	})
	UncommittedBytesCounted = declare(Entry{
		Name: "uncommitted-bytes-counted", Claim: "C10", Invariant: "UnjustifiedReplicaStep",
		Package: "core/storage", Profile: "cluster",
		Origin: "segments with uncommitted records count toward retention.bytes while a replica is out of sync",
	})
	RepairUnwritten = declare(Entry{
		Name: "repair-unwritten", Claim: "C4", Invariant: "UnjustifiedReplicaStep",
		Package: "core/storage", Profile: "corruption",
		Origin: "a corrupt range comes online although no batch was written into it (rule S12)",
	})
	LossWithoutConsent = declare(Entry{
		Name: "loss-without-consent", Claim: "C10", Invariant: "UnjustifiedReplicaStep",
		Package: "core/storage", Profile: "corruption",
		Origin: "a replica gives up a corrupt range without an operator (rule S32)",
	})
	MisplacedBatchServed = declare(Entry{
		Name: "misplaced-batch-served", Claim: "C5", Invariant: "UnjustifiedResponse",
		Package: "core/storage", Profile: "corruption",
		Origin: "a batch with a valid CRC is served whatever its base offset and leader epoch (rule J43)",
	})
	PlacementUnchecked = declare(Entry{
		Name: "placement-unchecked", Claim: "C5", Invariant: "NeverWritten",
		Package: "core/storage", Profile: "corruption",
		Origin: "reads ignore the placement checksums, and serve another log's block (rule J44)",
	})
	DurabilityUnjournaled = declare(Entry{
		Name: "durability-unjournaled", Claim: "C4", Invariant: "JournalInconsistent", Package: "core/storage",
		Origin: "a start does not journal its durability, so the next one may overlook a loss (rule J17)",
	})
	IndexPrefixUncommitted = declare(Entry{
		Name: "index-prefix-uncommitted", Claim: "C5", Invariant: "JournalInconsistent",
		Package: "core/storage", Profile: "cluster",
		Origin: "a checkpoint saves index entries above the high watermark, which outlive a truncation (rule J19)",
	})
	FloorAboveWatermark = declare(Entry{
		Name: "floor-above-watermark", Claim: "C4", Invariant: "UnjustifiedReplicaStep",
		Package: "core/storage", Profile: "cluster",
		Origin: "a log journals its end as its floor, so a restart takes its tail for committed (rule J21)",
	})
	CaughtUpEpochUnjournaled = declare(Entry{
		Name: "caught-up-epoch-unjournaled", Claim: "C4", Invariant: "UnjustifiedReplicaStep",
		Package: "core/storage", Profile: "cluster",
		Origin: "only checkpoints store the caught-up epoch, so a crash lowers a replica's rank (rule J21)",
	})
	DamagedJournalRemoved = declare(Entry{
		Name: "damaged-journal-removed", Claim: "C1", Invariant: "RemainingCopyLost", Package: "core/storage",
		Origin: "a rebuild does not keep the damaged journal, so it cannot start over after a crash (rule J40)",
	})
	QuietLogUnwritten = declare(Entry{
		Name: "quiet-log-unwritten", Claim: "C1", Invariant: "CommitUnprotected", Package: "core/storage",
		Origin: "the records of a quiet broker stay only in its journal (rule J41)",
	})
	RenamedBeforeEntry = declare(Entry{
		Name: "renamed-before-entry", Claim: "C2", Invariant: "NeededDataDestroyed", Package: "core/storage",
		Origin: "a segment's files are renamed before the entry that deletes them is durable (rules J10, J12)",
	})
	CommitMarkSkipped = declare(Entry{
		Name: "commit-mark-skipped", Claim: "C2", Invariant: "NeededDataDestroyed",
		Package: "core/storage", Profile: "compaction",
		Origin: "compacted files are deleted although durable-commit would still accept an older journal (rule J42)",
	})
	RepairBlocksUnsaved = declare(Entry{
		Name: "repair-blocks-unsaved", Claim: "C2", Invariant: "NeededDataDestroyed",
		Package: "core/storage", Profile: "corruption",
		Origin: "a repair writes into a segment without a copy of the blocks that intact batches share (rule J22)",
	})
	SetAsideUnsynced = declare(Entry{
		Name: "set-aside-unsynced", Claim: "C1", Invariant: "TruncatedWithoutCopy",
		Package: "core/storage", Profile: "cluster",
		Origin: "a follower truncates before its quarantine file is synced (rule S26)",
	})
	KafkaVersionKept = declare(Entry{
		Name: "kafka-version-kept", Claim: "C2", Invariant: "UnsyncedDataTrusted", Package: "core/storage",
		Origin: "after a clean stop, the next process leaves meta.properties at the version that Kafka accepts (rule K1)",
	})
)

// CleanAboveCut shows only if a replica is truncated below its high watermark, which needs an unclean
// election. All omits it, and the tests of core/storage detect it.
var CleanAboveCut = declareUnlisted()
