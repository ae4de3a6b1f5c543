// Package mutant holds the switches for mutation testing: known bugs that can be put back. Each is a
// statement of its own, and deleting the statement leaves the correct code (core/architecture checks
// the form):
//
//	if mutant.On(mutant.X) { ... }
//	if mutant.On(mutant.X) && more { ... }
//
// Without the build tag `mutants` On is the constant false, so the compiler removes every mutant from the broker. With
// the tag, one mutant at a time may be switched on for a whole process, by the simulator's front end before anything
// runs. The table below is the museum's catalogue; docs/CLAIMS.md says what each one breaks and how it is found.
package mutant

import "slices"

// ID names a mutant. The constants of each file begin at a multiple of 50 of their own.
type ID uint16

// The museum. None is no mutant.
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
	Name      string // what --mutant takes
	Origin    string // the historic bug, or the hazard that names it
	Claim     string // the claim of docs/CLAIMS.md that it breaks
	Invariant string // the invariant expected to notice
	// Package is the path of the package it changes, below the module: an oracle that finds it must stand elsewhere.
	Package string
	// Loss: what was acknowledged, or already read, may get lost or change, so clients alone must be able to notice.
	Loss bool
	// Test is the test that finds it, where the simulator meets it too seldom; "": the simulator finds it.
	Test string
	// Profile names the way of drawing worlds that has what the bug needs often enough; "": the default.
	Profile string
}

// All returns every mutant in the order they entered.
func All() []Entry {
	return slices.Concat([]Entry{
		{
			ID: AckBeforeSync, Name: "ack-before-sync", Origin: "acknowledging at the append, as brokers with a write-back cache do",
			Claim: "C1", Invariant: "RecoveredCoversPromised", Package: "core/storage/journal", Loss: true,
		},
		{
			ID: TornCommitAccepted, Name: "torn-commit-accepted", Origin: "recovery that trusts a header and skips the payload checksum",
			Claim: "C2", Invariant: "LogStructure", Package: "core/storage/journal",
		},
		{
			ID: LostLongPollWakeup, Name: "lost-long-poll-wakeup", Origin: "a fetch parked in the moment the high watermark moves is never woken",
			Claim: "C6", Invariant: "Liveness", Package: "core/replica",
		},
		{
			ID: DuplicateAnsweredEarly, Name: "duplicate-answered-early", Origin: "a retry is answered from the five-batch window before its first is stable",
			Claim: "C3", Invariant: "AckedOnDisk", Package: "core/replica", Loss: true,
		},
		{
			ID: FollowerReportsWrittenEnd, Name: "follower-reports-written-end", Origin: "a follower fetches at its written end instead of its stable end",
			Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/replica", Loss: true,
		},
	}, storageMutants(), recoveryMutants(), restoreMutants(), guaranteeMutants(), servingMutants(), groupMutants(), compactionMutants(), clusterMutants(), requestMutants(), stallMutants(), transactionMutants(), membershipMutants(), maskedMutants(), shareGroupMutants(), aclMutants(), authenticationMutants(), rejectionMutants(), latencyMutants(), quotaMutants(), administrationMutants(), scenarioMutants(), replicationMutants(), authorizationMutants())
}

// Find returns the mutant called name.
func Find(name string) (Entry, bool) {
	for _, e := range All() {
		if e.Name == name {
			return e, true
		}
	}
	return Entry{}, false
}
