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
		Package: "core/api", Profile: "scenarios",
		Origin: "a delayed EndTxn ends the producer's next transaction (KAFKA-17754)",
	})
	LateAddAccepted = declare(Entry{
		Name: "late-add-accepted", Claim: "C18", Invariant: "UnlikeModel",
		Package: "core/api", Profile: "scenarios",
		Origin: "a delayed AddPartitionsToTxn or AddOffsetsToTxn begins a transaction that nothing ends",
	})
	LateBatchAccepted = declare(Entry{
		Name: "late-batch-accepted", Claim: "C18", Invariant: "UnlikeModel",
		Package: "core/api", Profile: "scenarios",
		Origin: "a delayed batch of an aborted transaction joins the producer's next one",
	})
	LateOffsetsAccepted = declare(Entry{
		Name: "late-offsets-accepted", Claim: "C18", Invariant: "UnlikeModel",
		Package: "core/api", Profile: "scenarios",
		Origin: "a delayed TxnOffsetCommit joins the producer's next transaction",
	})
	AbortTrustsConnections = declare(Entry{
		Name: "abort-trusts-connections", Claim: "C18", Invariant: "UnlikeModel",
		Package: "core/replica", Profile: "scenarios",
		Origin: "a request that its producer has given up on joins the transaction after the abort",
	})
	NewLeaderTrustsConnections = declare(Entry{
		Name: "new-leader-trusts-connections", Claim: "C18", Invariant: "UnlikeModel",
		Package: "core/replica", Profile: "scenarios",
		Origin: "a request from before a leader change joins a later transaction",
	})
	PipelinedBatchPassesAsRetry = declare(Entry{
		Name: "pipelined-batch-passes-as-retry", Claim: "C18", Invariant: "UnlikeModel",
		Package: "core/internal/txnfence", Profile: "scenarios",
		Origin: "the second of two delayed batches counts as the retry of the first",
	})
)
