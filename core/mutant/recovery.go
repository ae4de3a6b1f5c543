package mutant

// Mutants of recovery paths that a real broker takes only with large batches or large state.
const (
	PaddingOverwritesBatch ID = iota + 2000
	CheckpointTooLargeToRead
	IncrementInOneFile
	IncrementOmitsProducers
	ProducerLimitRejectsKnown
	IndexPrefixKept
	ReleasedBlockRewritten
	WorkerSkipsChecksums
	CorruptLogCleared
)

func recoveryMutants() []Entry {
	return []Entry{
		{
			ID: PaddingOverwritesBatch, Name: "padding-overwrites-batch",
			Origin: "recovery pads a write-back with zeros, overwriting the only copy of the next batch",
			Claim:  "C2", Invariant: "AckedOnDisk", Package: "core/storage", Loss: true,
		},
		{
			ID: CheckpointTooLargeToRead, Name: "checkpoint-too-large-to-read",
			Origin: "a checkpoint's size is limited on read but not on write, so the broker cannot restart",
			Claim:  "C2", Invariant: "Liveness", Package: "core/storage/internal/journal",
		},
		{
			ID: IncrementInOneFile, Name: "increment-in-one-file",
			Origin: "a log's change is appended to only one of the two checkpoint files",
			Claim:  "C2", Invariant: "LogStructure", Package: "core/storage", Loss: true,
		},
		{
			ID: IncrementOmitsProducers, Name: "increment-omits-producers",
			Origin: "an incremental checkpoint omits the producers that have changed",
			Claim:  "C3", Invariant: "UnlikeModel", Package: "core/storage/internal/producers",
		},
		{
			ID: ProducerLimitRejectsKnown, Name: "producer-limit-rejects-known",
			Origin: "at producer.state.max.entries, known producers are rejected too",
			Claim:  "C3", Invariant: "UnlikeModel", Package: "core/replica",
		},
		{
			ID: IndexPrefixKept, Name: "index-prefix-kept",
			Origin: "the saved index prefix survives a truncation below its end (rule J19)",
			Claim:  "C5", Invariant: "FalseCorruption", Package: "core/storage", Test: "core/storage TestRecoveryMutantsAreFound",
		},
		{
			ID: ReleasedBlockRewritten, Name: "released-block-rewritten",
			Origin: "a released last block is rewritten before a checkpoint has it again (rule J10)",
			Claim:  "C2", Invariant: "AckedOnDisk", Package: "core/storage", Test: "core/storage TestRecoveryMutantsAreFound",
		},
		{
			ID: WorkerSkipsChecksums, Name: "worker-skips-checksums",
			Origin: "batches count as verified off the event loop although only their headers were parsed (rule A4)",
			Claim:  "C5", Invariant: "LogStructure", Package: "core/storage", Test: "core/storage TestRecoveryMutantsAreFound",
		},
		{
			ID: CorruptLogCleared, Name: "corrupt-log-cleared",
			Origin: "a corrupt replica deletes its committed records instead of repairing them, and its followers do the same",
			Claim:  "C1", Invariant: "LastCopyRemoved", Package: "core/replica", Profile: "corruption",
		},
	}
}
