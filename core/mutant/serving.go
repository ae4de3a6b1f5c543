package mutant

// Mutants of request handling and of idle brokers.
const (
	ExpiredFetchSpins ID = iota + 150
	IdleFetcherSpins
	UnansweredDialIsFinal
	DivergedFollowerCounted
	SessionKeepsOldOffset
	GreatestIsLast
	DeletionShortOfEnd
	DeletedRecordFound
	OneCheckpointTooFew
)

func servingMutants() []Entry {
	return []Entry{
		{ID: ExpiredFetchSpins, Name: "expired-fetch-spins", Origin: "an expired fetch busy-loops instead of returning the available records", Claim: "C6", Invariant: "OverBudget", Package: "core/api"},
		{ID: IdleFetcherSpins, Name: "idle-fetcher-spins", Origin: "a replica fetcher with nothing to fetch busy-loops (what the backoff of Kafka's fetcher threads prevents)", Claim: "C6", Invariant: "OverBudget", Package: "core/replica"},
		{ID: UnansweredDialIsFinal, Name: "unanswered-dial-is-final", Origin: "a dial that is neither accepted nor refused is never retried (the hazard of every event-driven reconnect)", Claim: "C6", Invariant: "Liveness", Package: "core/wire"},
		{ID: DivergedFollowerCounted, Name: "diverged-follower-counted", Origin: "a follower's fetch offset is trusted before the divergence check (KIP-101, KIP-279)", Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/api", Loss: true},
		{ID: SessionKeepsOldOffset, Name: "session-keeps-old-offset", Origin: "a fetch session keeps using its initial offsets (KIP-227)", Claim: "C6", Invariant: "Liveness", Package: "core/api"},
		{ID: GreatestIsLast, Name: "greatest-is-last", Origin: "the max timestamp lookup searches only the last segment", Claim: "C5", Invariant: "OffsetOfTimestamp", Package: "core/storage"},
		{ID: DeletionShortOfEnd, Name: "deletion-short-of-end", Origin: "DeleteRecords rejects an offset equal to the high watermark", Claim: "C10", Invariant: "UnexpectedError", Package: "core/replica"},
		{ID: DeletedRecordFound, Name: "deleted-record-found", Origin: "a timestamp lookup returns the record just below a log start offset that is inside a batch", Claim: "C5", Invariant: "OffsetOfTimestamp", Package: "core/api"},
		{ID: OneCheckpointTooFew, Name: "one-checkpoint-too-few", Origin: "startup fails when one of the two checkpoints is unreadable, although the other is sufficient", Claim: "C2", Invariant: "RefusedRecoverable", Package: "core/storage/internal/journal", Profile: "single"},
	}
}
