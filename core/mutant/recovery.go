package mutant

// Mutants of recovery paths that a real broker takes only with large batches or large state.
const (
	PaddingOverwritesBatch ID = iota + 2000
	CheckpointTooLargeToRead
)

func recoveryMutants() []Entry {
	return []Entry{
		{
			ID: PaddingOverwritesBatch, Name: "padding-overwrites-batch",
			Origin: "recovery pads a write-back with zeros, over the next batch, of which the file has the only copy",
			Claim:  "C2", Invariant: "AckedOnDisk", Package: "core/storage", Loss: true,
		},
		{
			ID: CheckpointTooLargeToRead, Name: "checkpoint-too-large-to-read",
			Origin: "the size of a checkpoint is limited on reading and not on writing, so the broker never starts again",
			Claim:  "C2", Invariant: "Liveness", Package: "core/storage/journal",
		},
	}
}
