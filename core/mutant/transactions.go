package mutant

// Mutants of transactions.
const (
	MarkerRepeatAnsweredEarly ID = iota + 550
	FirstWriteNotVerified
	EpochKeptAtTimeout
	NextTransactionInLast
	AbortedListShort
	OpenTransactionsShown
	StagedOffsetsKept
	DecisionForgotten
)

func transactionMutants() []Entry {
	return []Entry{
		{ID: MarkerRepeatAnsweredEarly, Name: "marker-repeat-answered-early", Origin: "a retried marker is acknowledged before the original is committed, and the next leader lacks it", Claim: "C18", Invariant: "G1a", Package: "core/api", Profile: "transactions", Test: "core/api TestRepeatedMarkerIsNotAcknowledgedEarly"},
		{ID: FirstWriteNotVerified, Name: "first-write-not-verified", Origin: "a late batch opens a hanging transaction (KIP-890)", Claim: "C18", Invariant: "RefusedWithoutReason", Package: "core/api", Profile: "transactions"},
		{ID: EpochKeptAtTimeout, Name: "epoch-kept-at-timeout", Origin: "a timed-out transaction is aborted without a producer epoch bump (KAFKA-6119)", Claim: "C18", Invariant: "torn-transaction", Package: "core/txn", Loss: true, Profile: "transactions"},
		{ID: NextTransactionInLast, Name: "next-transaction-in-last", Origin: "a producer's next transaction starts before the previous marker arrives, and is committed by that marker", Claim: "C18", Invariant: "G1a", Package: "core/storage/internal/producers", Loss: true, Profile: "transactions"},
		{ID: AbortedListShort, Name: "aborted-list-short", Origin: "the list of aborted transactions is read at a different time than the records (KAFKA-5376, KAFKA-9807)", Claim: "C18", Invariant: "G1a", Package: "core/api", Loss: true, Profile: "transactions"},
		{ID: OpenTransactionsShown, Name: "open-transactions-shown", Origin: "read_committed consumers read up to the high watermark", Claim: "C18", Invariant: "G1a", Package: "core/storage/internal/producers", Loss: true, Profile: "transactions"},
		{ID: StagedOffsetsKept, Name: "staged-offsets-kept", Origin: "a commit marker is not applied to the group's pending offsets, so consumers resume at old offsets (KAFKA-17507)", Claim: "C18", Invariant: "input-twice", Package: "core/group", Loss: true, Profile: "transactions"},
		{ID: DecisionForgotten, Name: "decision-forgotten", Origin: "a new coordinator treats a prepared transaction as complete, and sends no markers", Claim: "C18", Invariant: "Liveness", Package: "core/txn", Profile: "transactions"},
	}
}
