package planted

import "barnabas/core/mutant"

// Mutants that keep what must be deleted.
var (
	DeletedDirectoryKept = declare(mutant.Entry{
		Name:   "deleted-directory-kept",
		Origin: "the directory of a deleted or reassigned partition is renamed, but never removed",
		Claim:  "C17", Invariant: "GarbageRetained", Package: "core/storage", Profile: "swarm",
	})
)
