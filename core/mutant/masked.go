package mutant

// Mutants that normal client behavior masks: unjustified errors that clients retry, and missed
// wakeups that other writes hide.
const (
	WatermarkWithRecords ID = iota + 650
	WokenReadsAll
	StableByProducer
	ShrunkTimesOut
	UnheardNotCounted
	WaitingIsSilent
	UnnamedIsSilent
	PulseNotCounted
	PartsFromStart
	FullTableIsClean
	BatchSentAgain
	FollowersWokenLate
)

func maskedMutants() []Entry {
	return []Entry{
		{ID: WatermarkWithRecords, Name: "watermark-with-records", Origin: "followers are told of the high watermark together with records, so that the last ones seem not to be committed (what KIP-1166 is for)", Claim: "C6", Invariant: "Liveness", Package: "core/api", Profile: "cluster"},
		{ID: WokenReadsAll, Name: "woken-reads-all", Origin: "a fetch that has waited forgets that its consumer wants committed records alone", Claim: "C18", Invariant: "ReadAboveStableEnd", Package: "core/api", Loss: true, Profile: "transactions"},
		{ID: StableByProducer, Name: "stable-by-producer", Origin: "when a transaction ends, the last stable offset goes by the next producer that has one open, and not by the oldest one", Claim: "C18", Invariant: "StableEndMonotone", Package: "core/storage/internal/producers", Loss: true, Profile: "transactions"},
		{ID: ShrunkTimesOut, Name: "shrunk-times-out", Origin: "when a replica falls out of sync, all produces that wait are answered as if their time were up", Claim: "C6", Invariant: "RefusedWithoutReason", Package: "core/replica", Profile: "cluster"},
		{ID: UnheardNotCounted, Name: "unheard-not-counted", Origin: "a new leader refuses records until its followers have fetched, though enough of them are in sync", Claim: "C6", Invariant: "RefusedWithoutReason", Package: "core/replica", Profile: "cluster"},
		{ID: WaitingIsSilent, Name: "waiting-is-silent", Origin: "a member that waits for its part of a generation is taken for dead when its session is over", Claim: "C13", Invariant: "RefusedWithoutReason", Package: "core/group", Profile: "groups"},
		{ID: UnnamedIsSilent, Name: "unnamed-is-silent", Origin: "a partition that a follower's fetch session leaves out, since nothing is new there, counts as not fetched, and the follower falls out of sync", Claim: "C6", Invariant: "LostWithoutReason", Package: "core/replica", Profile: "cluster"},
		{ID: PulseNotCounted, Name: "pulse-not-counted", Origin: "a heartbeat of the new protocol that brings nothing new does not begin the member's session anew", Claim: "C13", Invariant: "RefusedWithoutReason", Package: "core/group", Profile: "groups"},
		{ID: PartsFromStart, Name: "parts-from-start", Origin: "a snapshot of the metadata that takes several parts is sent from its start in each", Claim: "C16", Invariant: "Liveness", Package: "core/quorum", Profile: "cluster"},
		{ID: FullTableIsClean, Name: "full-table-is-clean", Origin: "compaction whose table of keys was full takes all of the log for clean, also what it has not looked at", Claim: "C12", Invariant: "CompactionUndone", Package: "core/storage", Profile: "compaction"},
		{ID: BatchSentAgain, Name: "batch-sent-again", Origin: "each answer to a consumer begins with the last batch that it was given, which it passes over", Claim: "C6", Invariant: "OverBudget", Package: "core/api", Test: "sim TestCostsFindMutants"},
		{ID: FollowersWokenLate, Name: "followers-woken-late", Origin: "a follower that waits is told of new records a little later than it could be", Claim: "C6", Invariant: "OverBudget", Package: "core/api", Test: "sim TestCostsFindMutants"},
	}
}
