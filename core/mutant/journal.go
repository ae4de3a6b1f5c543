package mutant

// Mutants of the journal.
var (
	AckBeforeSync = declare(Entry{
		Name: "ack-before-sync", Claim: "C1", Invariant: "RecoveredCoversPromised",
		Package: "core/storage/internal/journal", Loss: true,
		Origin: "a write is acknowledged before it is synced, as by brokers that rely on a write-back cache",
	})
	TornCommitAccepted = declare(Entry{
		Name: "torn-commit-accepted", Claim: "C2", Invariant: "LogStructure",
		Package: "core/storage/internal/journal",
		Origin:  "recovery trusts a commit's header and skips the payload checksum",
	})
	CorruptionTruncated = declare(Entry{
		Name: "corruption-truncated", Claim: "C2", Invariant: "RecoveredCoversPromised",
		Package: "core/storage/internal/journal", Loss: true,
		Origin: "recovery truncates at the first corrupt commit, whatever follows it (FAST'17)",
	})
	LastCommitUnwitnessed = declare(Entry{
		Name: "last-commit-unwitnessed", Claim: "C2", Invariant: "RecoveredCoversPromised",
		Package: "core/storage/internal/journal", Loss: true,
		Origin: "bit rot in the last commit of a burst is treated as a torn write",
	})
	RecoveryNotIdempotent = declare(Entry{
		Name: "recovery-not-idempotent", Claim: "C2", Invariant: "LogStructure",
		Package: "core/storage/internal/journal",
		Origin:  "a checkpoint written at startup records where redo began instead of where it ended",
	})
	RecycledEarly = declare(Entry{
		Name: "recycled-early", Claim: "C1", Invariant: "RecoveredCoversPromised",
		Package: "core/storage/internal/journal", Loss: true,
		Origin: "the journal is recycled before the checkpoint is durable (rule J9)",
	})
	CheckpointTooLargeToRead = declare(Entry{
		Name: "checkpoint-too-large-to-read", Claim: "C2", Invariant: "Liveness",
		Package: "core/storage/internal/journal",
		Origin:  "a checkpoint's size is limited on read but not on write, so the broker cannot restart",
	})
	EvictedTailServed = declare(Entry{
		Name: "evicted-tail-served", Claim: "C5", Invariant: "CorruptBatch",
		Package: "core/storage/internal/journal",
		Origin:  "reads still find a chunk whose memory the arena has returned (rule A1)",
	})
	CheckpointInCache = declare(Entry{
		Name: "checkpoint-in-cache", Claim: "C1", Invariant: "AckedOnDisk",
		Package: "core/storage/internal/journal", Loss: true,
		Origin: "a checkpoint found in the page cache is treated as durable, and the other one is overwritten",
	})
	OneCheckpointTooFew = declare(Entry{
		Name: "one-checkpoint-too-few", Claim: "C2", Invariant: "RefusedRecoverable",
		Package: "core/storage/internal/journal", Profile: "single",
		Origin: "startup fails when one of the two checkpoints is unreadable, although the other is sufficient",
	})
	CopyOfTableIgnored = declare(Entry{
		Name: "copy-of-table-ignored", Claim: "C2", Invariant: "RefusedRecoverable",
		Package: "core/storage/internal/journal", Profile: "repairable-corruption",
		Origin: "startup fails on a corrupt commit table, although the next commit has a copy of it",
	})
	SyncCoversLaterWrites = declare(Entry{
		Name: "sync-covers-later-writes", Claim: "C2", Invariant: "DurableWhenSaid",
		Package: "core/storage/internal/journal",
		Origin:  "a journal sync is credited to commits that were written after it began",
	})
	CleanShutdownMissed = declare(Entry{
		Name: "clean-shutdown-missed", Claim: "C2", Invariant: "CleanStop",
		Package: "core/storage/internal/journal", Profile: "single",
		Origin: "recovery treats a clean shutdown as a crash",
	})
	BacklogEvicted = declare(Entry{
		Name: "backlog-evicted", Claim: "C11", Invariant: "CostsTooMuch",
		Package: "core/storage/internal/journal", Profile: "scenarios",
		Origin: "large appends push batches that await writeback out of the arena (rule A2)",
	})
	OlderCheckpointForgotten = declare(Entry{
		Name: "older-checkpoint-forgotten", Claim: "C2", Invariant: "NeededDataDestroyed",
		Package: "core/storage/internal/journal",
		Origin:  "the journal reuses segments that the older checkpoint needs (rule J9)",
	})
	SyncTimerLost = declare(Entry{
		Name: "sync-timer-lost", Claim: "C1", Invariant: "CommitUnprotected",
		Package: "core/storage/internal/journal",
		Origin:  "under durability=replicated, the journal is not synced every second (rule J6)",
	})
)
