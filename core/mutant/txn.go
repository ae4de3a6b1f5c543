package mutant

// Mutants of the transaction coordinator.
var (
	EpochKeptAtTimeout = declare(Entry{
		Name: "epoch-kept-at-timeout", Claim: "C18", Invariant: "torn-transaction",
		Package: "core/txn", Loss: true, Profile: "transactions",
		Origin: "a timed-out transaction is aborted without a producer epoch bump (KAFKA-6119)",
	})
	DecisionForgotten = declare(Entry{
		Name: "decision-forgotten", Claim: "C18", Invariant: "Liveness",
		Package: "core/txn", Profile: "transactions",
		Origin: "a new coordinator treats a prepared transaction as complete, and sends no markers",
	})
	TransactionWithoutEnd = declare(Entry{
		Name: "transaction-without-end", Claim: "C18", Invariant: "Liveness", Package: "core/txn",
		Origin: "adding a partition to a transaction cancels the transaction's timeout",
	})
	ZombieMayRetry = declare(Entry{
		Name: "zombie-may-retry", Claim: "C18", Invariant: "UnlikeModel", Package: "core/txn", Profile: "scenarios",
		Origin: "a fenced producer requests a new epoch, and gets its successor's",
	})
	FencedCommitConfirmed = declare(Entry{
		Name: "fenced-commit-confirmed", Claim: "C18", Invariant: "zombie-commit",
		Package: "core/txn", Loss: true, Profile: "transactions",
		Origin: "the EndTxn of a fenced producer succeeds",
	})
	CommitRetryRejected = declare(Entry{
		Name: "commit-retry-rejected", Claim: "C18", Invariant: "UnlikeModel", Package: "core/txn",
		Origin: "the retry of a successful commit gets INVALID_TXN_STATE, which means aborted (redpanda#3616)",
	})
	LateEndAccepted = declare(Entry{
		Name: "late-end-accepted", Claim: "C18", Invariant: "UnlikeModel",
		Package: "core/txn", Profile: "scenarios",
		Origin: "a delayed EndTxn ends the producer's next transaction (KAFKA-17754)",
	})
)
