package mutant

// Mutants of storage.
const (
	SyncErrorIgnored ID = iota + 50
	SyncRetried
	CorruptionTruncated
	LastCommitUnwitnessed
	FolderNotSynced
	RecoveryNotIdempotent
	RedoAfterRetention
	TruncateKeepsSynced
	UnsyncedTrusted
	ProducersForgotten
	WindowOffByOne
	IndexOffByOne
	TimestampOffByOne
	RecycledEarly
	FrameUsedAfterRelease
	DroppedLogRedone
	DeferredWritesTrusted
)

// Mutants of large appends, which are written to partition files before the journal. Most do
// harm only after a power loss between two writes to one file. The exhaustive crash tests of
// core/storage detect all of them.
const (
	FiledBeforeSync ID = iota + 450
	OlderNotSynced
	StableBeforeEntered
	CutWithoutEntering
	CheckpointWithoutEntering
	BlockNotCarried
	TornBlockLeft
	BlockForgottenAtCut
	WrittenTrusted   // recovery trusts batches that were journaled before their file was synced
	SyncedBeforeSync // the journal records a file's sync before it happens
	WrittenNotJudged // recovery does not verify unsynced writes after a power loss
)

func storageMutants() []Entry {
	const largeAppendTest = "core/storage TestLargeAppendsWithoutTheirRulesViolateGuarantees"
	return []Entry{
		{ID: SyncErrorIgnored, Name: "sync-error-ignored", Origin: "a failed fsync is treated as successful, as in PostgreSQL before 2018", Claim: "C1", Invariant: "RecoveredCoversPromised", Package: "core/storage", Loss: true},
		{ID: SyncRetried, Name: "sync-retried", Origin: "a failed fsync is retried, and the retry's success is trusted (fsyncgate)", Claim: "C1", Invariant: "RecoveredCoversPromised", Package: "core/storage", Loss: true},
		{ID: CorruptionTruncated, Name: "corruption-truncated", Origin: "recovery truncates at the first corrupt commit, whatever follows it (FAST'17)", Claim: "C2", Invariant: "RecoveredCoversPromised", Package: "core/storage/internal/journal", Loss: true},
		{ID: LastCommitUnwitnessed, Name: "last-commit-unwitnessed", Origin: "bit rot in the last commit of a burst is treated as a torn write", Claim: "C2", Invariant: "RecoveredCoversPromised", Package: "core/storage/internal/journal", Loss: true},
		{ID: FolderNotSynced, Name: "folder-not-synced", Origin: "the directory is not synced after a segment is created", Claim: "C1", Invariant: "RecoveredCoversPromised", Package: "core/storage", Loss: true},
		{ID: RecoveryNotIdempotent, Name: "recovery-not-idempotent", Origin: "a checkpoint written at startup records where redo began instead of where it ended", Claim: "C2", Invariant: "LogStructure", Package: "core/storage/internal/journal"},
		{ID: RedoAfterRetention, Name: "redo-after-retention", Origin: "a new log start offset is not redone, so recovery expects segments that retention deleted", Claim: "C2", Invariant: "LogStructure", Package: "core/storage"},
		{ID: TruncateKeepsSynced, Name: "truncate-keeps-synced", Origin: "a truncation does not lower the synced size of the files", Claim: "C2", Invariant: "AckedOnDisk", Package: "core/storage", Loss: true},
		{ID: UnsyncedTrusted, Name: "unsynced-trusted", Origin: "a segment that was written but not synced is trusted, and its journal is recycled", Claim: "C1", Invariant: "RecoveredCoversPromised", Package: "core/storage", Loss: true},
		{ID: ProducersForgotten, Name: "producers-forgotten", Origin: "producer state is missing from the checkpoint", Claim: "C3", Invariant: "Duplicate", Package: "core/storage/internal/producers"},
		{ID: WindowOffByOne, Name: "window-off-by-one", Origin: "only four batches per producer are cached, although a client has five in flight", Claim: "C3", Invariant: "Duplicate", Package: "core/storage/internal/producers"},
		{ID: IndexOffByOne, Name: "index-off-by-one", Origin: "an index entry names the batch after the one that it points to", Claim: "C5", Invariant: "Skipped", Package: "core/storage"},
		{ID: TimestampOffByOne, Name: "timestamp-off-by-one", Origin: "a timestamp lookup returns the record after the matching one", Claim: "C5", Invariant: "OffsetOfTimestamp", Package: "core/storage"},
		{ID: RecycledEarly, Name: "recycled-early", Origin: "the journal is recycled before the checkpoint is durable (rule J9)", Claim: "C1", Invariant: "RecoveredCoversPromised", Package: "core/storage/internal/journal", Loss: true},
		{ID: FrameUsedAfterRelease, Name: "frame-used-after-release", Origin: "a batch is copied from its pooled frame after the frame was released (rule T6)", Claim: "C5", Invariant: "UnexpectedError", Package: "core/storage"},
		{ID: DroppedLogRedone, Name: "dropped-log-redone", Origin: "redo looks up logs by name, so entries of a deleted topic reach its successor", Claim: "C2", Invariant: "LogStructure", Package: "core/storage"},
		{ID: DeferredWritesTrusted, Name: "deferred-writes-trusted", Origin: "a checkpoint relies on small writes without the file system sync that they wait for (rule J18)", Claim: "C1", Invariant: "AckedOnDisk", Package: "core/storage", Loss: true},
		{ID: FiledBeforeSync, Name: "filed-before-sync", Origin: "a large append is journaled before its file is synced (rule J13)", Claim: "C2", Invariant: "UnsyncedDataTrusted", Package: "core/storage"},
		{ID: OlderNotSynced, Name: "older-not-synced", Origin: "a large append is journaled although earlier writes to its log are not synced (rule J13)", Claim: "C2", Invariant: "UnsyncedDataTrusted", Package: "core/storage"},
		{ID: StableBeforeEntered, Name: "durable-before-journaled", Origin: "the durable end passes large appends that the journal does not record yet (rule S1)", Claim: "C2", Invariant: "DurableOffsetAheadOfDisk", Package: "core/storage"},
		{ID: CutWithoutEntering, Name: "truncation-overtakes-appends", Origin: "a truncation is journaled before the pending large appends of its log (rule S7)", Claim: "C2", Invariant: "JournalInconsistent", Package: "core/storage", Test: largeAppendTest},
		{ID: CheckpointWithoutEntering, Name: "checkpoint-ahead-of-journal", Origin: "a checkpoint includes large appends that the journal does not record yet (rule J13)", Claim: "C2", Invariant: "JournalInconsistent", Package: "core/storage"},
		{ID: BlockNotCarried, Name: "last-block-not-journaled", Origin: "the entry of a large append lacks the file's last block, which the next write can tear (rule J10)", Claim: "C2", Invariant: "NeededDataDestroyed", Package: "core/storage"},
		{ID: TornBlockLeft, Name: "torn-block-left", Origin: "a last block that a power loss has torn is not repaired before its copy is dropped (rule J10)", Claim: "C2", Invariant: "UnsyncedDataTrusted", Package: "core/storage", Test: largeAppendTest},
		{ID: BlockForgottenAtCut, Name: "truncation-drops-last-block", Origin: "a truncation drops the copy of the block in which the log then ends (rule J10)", Claim: "C2", Invariant: "NeededDataDestroyed", Package: "core/storage", Test: largeAppendTest},
		{ID: WrittenTrusted, Name: "written-trusted", Origin: "recovery trusts large appends that were journaled before their file was synced (rule J13)", Claim: "C2", Invariant: "UnsyncedDataTrusted", Package: "core/storage", Test: largeAppendTest},
		{ID: SyncedBeforeSync, Name: "synced-before-sync", Origin: "the journal records a file's sync before it happens (rule J13)", Claim: "C2", Invariant: "UnsyncedDataTrusted", Package: "core/storage"},
		{ID: WrittenNotJudged, Name: "written-not-verified", Origin: "recovery does not verify unsynced large appends after a power loss (rule S15)", Claim: "C2", Invariant: "UnsyncedDataTrusted", Package: "core/storage", Test: largeAppendTest},
	}
}
