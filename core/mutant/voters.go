package mutant

// Mutants of voter changes. The tests of core/raft detect them, and All does not list them.
const (
	NewDiskVotes ID = iota + 500
	VotersChangedTwice
)
