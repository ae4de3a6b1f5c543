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
	OnlyReplicaNotReread
	UnreadableBatchZeroed
	CleanupAwaitsAbsentFollower
	CompactionNeedsSpace
	FullFollowerIgnoresTrim
	AcceptedLossStaysOffline
)

func scenarioMutants() []Entry {
	return []Entry{
		{ID: MadeWithoutRight, Name: "made-without-right", Origin: "a user with only Describe permission can auto-create a topic", Claim: "C20", Invariant: "UnlikeModel", Package: "core/api", Profile: "scenarios"},
		{ID: FencedOnlyOnce, Name: "fenced-only-once", Origin: "a controller that has fenced a broker once does not fence it again", Claim: "C6", Invariant: "NotInTime", Package: "core", Profile: "scenarios"},
		{ID: RevocationReplaced, Name: "revocation-replaced", Origin: "a second revocation replaces a pending one, whose partitions are then treated as free", Claim: "C13", Invariant: "UnlikeModel", Package: "core/group", Profile: "scenarios"},
		{ID: ZombieMayRetry, Name: "zombie-may-retry", Origin: "a fenced producer requests a new epoch, and gets its successor's", Claim: "C18", Invariant: "UnlikeModel", Package: "core/txn", Profile: "scenarios"},
		{ID: ClosedConnectionKept, Name: "closed-connection-kept", Origin: "a broker leaks state for every connection that had a share session", Claim: "C17", Invariant: "CostsTooMuch", Package: "core/api", Profile: "scenarios"},
		{ID: WaitingFramesKept, Name: "waiting-frames-kept", Origin: "a client disconnects with pipelined requests queued, and their memory is never released", Claim: "C17", Invariant: "KeptForNobody", Package: "core/wire", Profile: "scenarios"},
		{ID: SyncCoversLaterWrites, Name: "sync-covers-later-writes", Origin: "a journal sync is credited to commits that were written after it began", Claim: "C2", Invariant: "DurableWhenSaid", Package: "core/storage/internal/journal"},
		{ID: OnlyReplicaNotReread, Name: "only-replica-not-reread", Origin: "an only replica's records stay offline after its read errors have passed", Claim: "C6", Invariant: "NotInTime", Package: "core/replica", Profile: "scenarios"},
		{ID: UnreadableBatchZeroed, Name: "unreadable-batch-zeroed", Origin: "a batch that is only in the journal is given up after three seconds of read errors", Claim: "C6", Invariant: "NotInTime", Package: "core/storage", Profile: "scenarios"},
		{ID: CleanupAwaitsAbsentFollower, Name: "cleanup-awaits-absent-follower", Origin: "a leader whose followers are offline neither compacts nor deletes", Claim: "C6", Invariant: "NotInTime", Package: "core/replica", Profile: "scenarios"},
		{ID: CompactionNeedsSpace, Name: "compaction-needs-space", Origin: "compaction cannot free a full disk, because it has no space for its output", Claim: "C6", Invariant: "NotInTime", Package: "core/storage", Profile: "scenarios"},
		{ID: FullFollowerIgnoresTrim, Name: "full-follower-ignores-trim", Origin: "a follower that cannot append ignores the leader's log start offset", Claim: "C6", Invariant: "NotInTime", Package: "core/replica", Profile: "scenarios"},
		{ID: AcceptedLossStaysOffline, Name: "accepted-loss-stays-offline", Origin: "a corrupt batch without a copy blocks consumers and new replicas forever", Claim: "C6", Invariant: "NotInTime", Package: "core/storage", Profile: "scenarios"},
	}
}
