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
		{ID: WatermarkWithRecords, Name: "watermark-with-records", Origin: "followers learn the high watermark only with new records, so the last ones appear uncommitted (what KIP-1166 fixes)", Claim: "C6", Invariant: "Liveness", Package: "core/api", Profile: "cluster"},
		{ID: WokenReadsAll, Name: "woken-reads-all", Origin: "a parked fetch loses its read_committed isolation level", Claim: "C18", Invariant: "ReadAboveStableEnd", Package: "core/api", Loss: true, Profile: "transactions"},
		{ID: StableByProducer, Name: "stable-by-producer", Origin: "when a transaction ends, the last stable offset follows the next producer's open transaction instead of the oldest", Claim: "C18", Invariant: "StableEndMonotone", Package: "core/storage/internal/producers", Loss: true, Profile: "transactions"},
		{ID: ShrunkTimesOut, Name: "shrunk-times-out", Origin: "when the ISR shrinks, all pending produce requests time out", Claim: "C6", Invariant: "RefusedWithoutReason", Package: "core/replica", Profile: "cluster"},
		{ID: UnheardNotCounted, Name: "unheard-not-counted", Origin: "a new leader rejects writes until its followers have fetched, although the ISR is large enough", Claim: "C6", Invariant: "RefusedWithoutReason", Package: "core/replica", Profile: "cluster"},
		{ID: WaitingIsSilent, Name: "waiting-is-silent", Origin: "a member's session expires while it waits for its SyncGroup response", Claim: "C13", Invariant: "RefusedWithoutReason", Package: "core/group", Profile: "groups"},
		{ID: UnnamedIsSilent, Name: "unnamed-is-silent", Origin: "an idle partition that an incremental fetch omits is treated as not fetched, and the follower leaves the ISR", Claim: "C6", Invariant: "LostWithoutReason", Package: "core/replica", Profile: "cluster"},
		{ID: PulseNotCounted, Name: "pulse-not-counted", Origin: "a KIP-848 heartbeat without changes does not renew the member's session", Claim: "C13", Invariant: "RefusedWithoutReason", Package: "core/group", Profile: "groups"},
		{ID: PartsFromStart, Name: "parts-from-start", Origin: "every chunk of a metadata snapshot is sent from position 0", Claim: "C16", Invariant: "Liveness", Package: "core/quorum", Profile: "cluster"},
		{ID: FullTableIsClean, Name: "full-table-is-clean", Origin: "after its offset map fills up, compaction marks the whole log clean, including the part that it has not scanned", Claim: "C12", Invariant: "CompactionUndone", Package: "core/storage", Profile: "compaction"},
		{ID: BatchSentAgain, Name: "batch-sent-again", Origin: "every fetch response repeats the last batch of the previous one, which the consumer skips", Claim: "C6", Invariant: "OverBudget", Package: "core/api", Test: "sim TestCostsFindMutants"},
		{ID: FollowersWokenLate, Name: "followers-woken-late", Origin: "a follower's parked fetch is woken slightly late", Claim: "C6", Invariant: "OverBudget", Package: "core/api", Test: "sim TestCostsFindMutants"},
	}
}
