package mutant

// Mutants that leave state ahead of a log that lost its tail.
const (
	ShareStateAheadOfLog ID = iota + 2100
	TransactionInPageCache
	TransactionNotSynced
)

func logLossMutants() []Entry {
	return []Entry{
		{
			ID: ShareStateAheadOfLog, Name: "share-state-ahead-of-log", Claim: "C19", Invariant: "UnlikeModel", Package: "core/api",
			Origin: "a power loss truncates a log below a share group's start offset, and the group skips the next records",
		},
		{
			ID: TransactionInPageCache, Name: "transaction-in-page-cache", Claim: "C18", Invariant: "UnlikeModel", Package: "core/storage",
			Origin: "a power loss drops a large append and the transaction after it, but the coordinator keeps the commit",
		},
		{
			ID: TransactionNotSynced, Name: "transaction-not-synced", Claim: "C18", Invariant: "UnlikeModel", Package: "core/storage",
			Origin: "a commit is acknowledged before the journal is synced, and all brokers lose power",
		},
	}
}
