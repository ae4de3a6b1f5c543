// Package mutant holds the switches for mutation testing: known bugs that can be put back. Each is
// a statement of its own, and deleting the statement leaves the correct code (core/architecture
// checks the form):
//
//	if mutant.On(mutant.X) { ... }
//	if mutant.On(mutant.X) && more { ... }
//
// Without the build tag `mutants`, On is constant false and the compiler removes every mutant. With
// the tag, the simulator can enable one mutant for the whole process before any broker runs. All
// returns the catalog, and docs/CLAIMS.md shows what each mutant breaks and how it is detected. New
// mutants are declared in core/internal/planted.
package mutant

import (
	"slices"

	"barnabas/core/internal/catalog"
)

// ID identifies a mutant. Each file's constants start at a different multiple of 50.
type ID uint16

// The first mutants. None means that no mutant is enabled.
const (
	None ID = iota
	AckBeforeSync
	TornCommitAccepted
	LostLongPollWakeup
	DuplicateAnsweredEarly
	FollowerReportsWrittenEnd
)

// Entry describes one mutant.
type Entry struct {
	ID        ID
	Name      string // the value for --mutant
	Origin    string // the historical bug or hazard that it models
	Claim     string // the claim in docs/CLAIMS.md that it violates
	Invariant string // the invariant that should detect it
	// Package is the module-relative path of the mutated package. The checker that detects the
	// mutant must be in another one.
	Package string
	// Loss means that acknowledged or consumed data can be lost or changed, so black-box checks
	// must detect the mutant.
	Loss bool
	// Test names the test that detects the mutant if the simulator triggers it too rarely, and is
	// otherwise empty.
	Test string
	// Profile is the simulator profile that triggers the mutant often enough, or "" for the
	// default.
	Profile string
}

// All returns all mutants in the order in which they were added.
func All() []Entry {
	return slices.Concat([]Entry{
		{
			ID: AckBeforeSync, Name: "ack-before-sync", Origin: "a write is acknowledged before it is synced, as by brokers that rely on a write-back cache",
			Claim: "C1", Invariant: "RecoveredCoversPromised", Package: "core/storage/internal/journal", Loss: true,
		},
		{
			ID: TornCommitAccepted, Name: "torn-commit-accepted", Origin: "recovery trusts a commit's header and skips the payload checksum",
			Claim: "C2", Invariant: "LogStructure", Package: "core/storage/internal/journal",
		},
		{
			ID: LostLongPollWakeup, Name: "lost-long-poll-wakeup", Origin: "a fetch that parks just as the high watermark advances is never woken",
			Claim: "C6", Invariant: "Liveness", Package: "core/replica",
		},
		{
			ID: DuplicateAnsweredEarly, Name: "duplicate-answered-early", Origin: "a duplicate in the five-batch window is acknowledged before the original is durable",
			Claim: "C3", Invariant: "AckedOnDisk", Package: "core/replica", Loss: true,
		},
		{
			ID: FollowerReportsWrittenEnd, Name: "follower-reports-written-end", Origin: "a follower fetches at its log end offset instead of its durable end offset",
			Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/replica", Loss: true,
		},
	}, storageMutants(), recoveryMutants(), speedMutants(), restoreMutants(), staleStateMutants(), guaranteeMutants(), servingMutants(), groupMutants(), compactionMutants(), clusterMutants(), requestMutants(), stallMutants(), budgetMutants(), transactionMutants(), membershipMutants(), maskedMutants(), shareGroupMutants(), aclMutants(), authenticationMutants(), rejectionMutants(), latencyMutants(), quotaMutants(), administrationMutants(), scenarioMutants(), replicationMutants(), authorizationMutants(), edgeCaseMutants(), invariantMutants(), tieredMutants(), ticketMutants(), pendingMutants(), configMutants(), catalog.All[Entry]())
}

// Find returns the mutant with the given name.
func Find(name string) (Entry, bool) {
	for _, e := range All() {
		if e.Name == name {
			return e, true
		}
	}
	return Entry{}, false
}
