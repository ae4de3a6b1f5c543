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
		{ID: ExpiredFetchSpins, Name: "expired-fetch-spins", Origin: "a fetch whose time is up looks again at once, for ever, instead of answering with what there is", Claim: "C6", Invariant: "OverBudget", Package: "core/api"},
		{ID: IdleFetcherSpins, Name: "idle-fetcher-spins", Origin: "a replica fetcher that has nothing to ask for does not wait (what the back-off of Kafka's fetcher threads is for)", Claim: "C6", Invariant: "OverBudget", Package: "core/replica"},
		{ID: UnansweredDialIsFinal, Name: "unanswered-dial-is-final", Origin: "a connection that was not answered, and not refused, is never tried again (the hazard of each reconnect that waits for an event)", Claim: "C6", Invariant: "Liveness", Package: "core/wire"},
		{ID: DivergedFollowerCounted, Name: "diverged-follower-counted", Origin: "a follower is counted by its offset before its history was compared (KIP-101, KIP-279)", Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/api", Loss: true},
		{ID: SessionKeepsOldOffset, Name: "session-keeps-old-offset", Origin: "a fetch session goes on with the offsets that it began with (KIP-227)", Claim: "C6", Invariant: "Liveness", Package: "core/api"},
		{ID: GreatestIsLast, Name: "greatest-is-last", Origin: "the record with the greatest timestamp is looked for in the last segment alone (KAFKA-16310 class)", Claim: "C5", Invariant: "OffsetOfTimestamp", Package: "core/storage"},
		{ID: DeletionShortOfEnd, Name: "deletion-short-of-end", Origin: "records can't be deleted up to the high watermark itself, but only up to the record before", Claim: "C10", Invariant: "UnexpectedError", Package: "core/replica"},
		{ID: DeletedRecordFound, Name: "deleted-record-found", Origin: "a lookup by time finds the record just below a log start that lies within a batch", Claim: "C5", Invariant: "OffsetOfTimestamp", Package: "core/api"},
		{ID: OneCheckpointTooFew, Name: "one-checkpoint-too-few", Origin: "a start refuses when one of two checkpoints can't be read, though the other one would do", Claim: "C2", Invariant: "RefusedRecoverable", Package: "core/storage/journal", Profile: "single"},
	}
}
