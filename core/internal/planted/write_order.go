package planted

import "barnabas/core/mutant"

// Mutants that take an irreversible step on the disk too early. Each does harm only after further faults.
var (
	RenamedBeforeEntry = declare(mutant.Entry{
		Name: "renamed-before-entry", Claim: "C2", Invariant: "NeededDataDestroyed", Package: "core/storage",
		Origin: "a segment's files are renamed before the entry that deletes them is durable (rules J10, J12)",
	})
	OlderCheckpointForgotten = declare(mutant.Entry{
		Name: "older-checkpoint-forgotten", Claim: "C2", Invariant: "NeededDataDestroyed", Package: "core/storage/internal/journal",
		Origin: "the journal reuses segments that the older checkpoint needs (rule J9)",
	})
	CommitMarkSkipped = declare(mutant.Entry{
		Name: "commit-mark-skipped", Claim: "C2", Invariant: "NeededDataDestroyed", Package: "core/storage", Profile: "compaction",
		Origin: "compacted files are deleted although durable-commit would still accept an older journal (rule J42)",
	})
	RepairBlocksUnsaved = declare(mutant.Entry{
		Name: "repair-blocks-unsaved", Claim: "C2", Invariant: "NeededDataDestroyed", Package: "core/storage", Profile: "corruption",
		Origin: "a repair writes into a segment without a copy of the blocks that intact batches share (rule J22)",
	})
	SetAsideUnsynced = declare(mutant.Entry{
		Name: "set-aside-unsynced", Claim: "C1", Invariant: "TruncatedWithoutCopy", Package: "core/storage", Profile: "cluster",
		Origin: "a follower truncates before its quarantine file is synced (rule S26)",
	})
	SyncTimerLost = declare(mutant.Entry{
		Name: "sync-timer-lost", Claim: "C1", Invariant: "CommitUnprotected", Package: "core/storage/internal/journal",
		Origin: "under durability=replicated, the journal is not synced every second (rule J6)",
	})
	KafkaVersionKept = declare(mutant.Entry{
		Name: "kafka-version-kept", Claim: "C2", Invariant: "UnsyncedDataTrusted", Package: "core/storage",
		Origin: "after a clean stop, the next process leaves meta.properties at the version that Kafka accepts (rule K1)",
	})
)
