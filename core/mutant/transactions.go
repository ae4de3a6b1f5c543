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
		{ID: MarkerRepeatAnsweredEarly, Name: "marker-repeat-answered-early", Origin: "a marker that is repeated counts as written before its first copy is committed, and the next leader lacks it", Claim: "C18", Invariant: "G1a", Package: "core/api", Profile: "transactions", Test: "core/api TestARepeatedMarkerIsNotAnsweredEarly"},
		{ID: FirstWriteNotVerified, Name: "first-write-not-verified", Origin: "a late batch opens a transaction that nobody ends (KIP-890)", Claim: "C18", Invariant: "RefusedWithoutReason", Package: "core/api", Profile: "transactions"},
		{ID: EpochKeptAtTimeout, Name: "epoch-kept-at-timeout", Origin: "a transaction that took too long is aborted, and its producer goes on in the same epoch (KAFKA-6119)", Claim: "C18", Invariant: "torn-transaction", Package: "core/txn", Loss: true, Profile: "transactions"},
		{ID: NextTransactionInLast, Name: "next-transaction-in-last", Origin: "a producer's next transaction begins before the marker of the last has come, and is committed with that", Claim: "C18", Invariant: "G1a", Package: "core/storage/internal/producers", Loss: true, Profile: "transactions"},
		{ID: AbortedListShort, Name: "aborted-list-short", Origin: "the list of aborted transactions is of another moment than the records (KAFKA-5376, KAFKA-9807)", Claim: "C18", Invariant: "G1a", Package: "core/api", Loss: true, Profile: "transactions"},
		{ID: OpenTransactionsShown, Name: "open-transactions-shown", Origin: "consumers of committed records read up to the high watermark", Claim: "C18", Invariant: "G1a", Package: "core/storage/internal/producers", Loss: true, Profile: "transactions"},
		{ID: StagedOffsetsKept, Name: "staged-offsets-kept", Origin: "the marker passes the group by, and whoever reads on begins at old offsets (KAFKA-17507)", Claim: "C18", Invariant: "input-twice", Package: "core/group", Loss: true, Profile: "transactions"},
		{ID: DecisionForgotten, Name: "decision-forgotten", Origin: "a new coordinator takes a transaction whose end is decided for one that is complete, and sends no markers", Claim: "C18", Invariant: "Liveness", Package: "core/txn", Profile: "transactions"},
	}
}
