package mutant

// Mutants that only scenarios detect, because they need a request option that the other workloads
// do not use, or only waste resources.
const (
	MadeWithoutRight ID = iota + 1350
	FencedOnlyOnce
	RevocationReplaced
	ZombieMayRetry
	ClosedConnectionKept
	WaitingFramesKept
	SyncCoversLaterWrites
)

func scenarioMutants() []Entry {
	return []Entry{
		{ID: MadeWithoutRight, Name: "made-without-right", Origin: "a user who may only describe a topic has it made by asking for it", Claim: "C20", Invariant: "UnlikeModel", Package: "core/api", Profile: "scenarios"},
		{ID: FencedOnlyOnce, Name: "fenced-only-once", Origin: "a controller that has fenced a broker once does not notice when it is silent again", Claim: "C6", Invariant: "NotInTime", Package: "core", Profile: "scenarios"},
		{ID: RevocationReplaced, Name: "revocation-replaced", Origin: "a member is to give up more partitions before it has given up the first ones, and these count as free", Claim: "C13", Invariant: "UnlikeModel", Package: "core/group", Profile: "scenarios"},
		{ID: ZombieMayRetry, Name: "zombie-may-retry", Origin: "a producer that was replaced asks for a new epoch, and gets that of its successor", Claim: "C18", Invariant: "UnlikeModel", Package: "core/txn", Profile: "scenarios"},
		{ID: ClosedConnectionKept, Name: "closed-connection-kept", Origin: "a broker remembers for ever each connection that had a share session", Claim: "C17", Invariant: "CostsTooMuch", Package: "core/api", Profile: "scenarios"},
		{ID: WaitingFramesKept, Name: "waiting-frames-kept", Origin: "a client hangs up while requests wait behind one another, and their memory is never given back", Claim: "C17", Invariant: "KeptForNobody", Package: "core/wire", Profile: "scenarios"},
		{ID: SyncCoversLaterWrites, Name: "sync-covers-later-writes", Origin: "a sync of the journal counts for commits that were written after it began", Claim: "C2", Invariant: "DurableWhenSaid", Package: "core/storage/journal"},
	}
}
