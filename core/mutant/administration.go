package mutant

// Mutants of admin requests, and of groups and transactions that stall in edge cases.
const (
	CopyTakenForOld ID = iota + 1300
	CopyNeededForWrites
	TransactionWithoutEnd
	LatestBeyondOpen
	NewPartitionsUnread
	WaitingMemberHurried
	PrefixForgotten
	SessionNotRenewed
	ServerKeyBorrowed
	OtherSnapshotSent
)

func administrationMutants() []Entry {
	return []Entry{
		{ID: CopyTakenForOld, Name: "copy-taken-for-old", Origin: "when a reassignment replaces another, replicas that the first was still adding are treated as original replicas", Claim: "C15", Invariant: "Liveness", Package: "core/controller"},
		{ID: CopyNeededForWrites, Name: "copy-needed-for-writes", Origin: "min.insync.replicas counts replicas that a reassignment is still adding", Claim: "C6", Invariant: "RefusedWithoutReason", Package: "core/replica"},
		{ID: TransactionWithoutEnd, Name: "transaction-without-end", Origin: "adding a partition to a transaction cancels the transaction's timeout", Claim: "C18", Invariant: "Liveness", Package: "core/txn"},
		{ID: LatestBeyondOpen, Name: "latest-beyond-open", Origin: "the latest offset for read_committed consumers is past an open transaction", Claim: "C18", Invariant: "WrongAnswer", Package: "core/api"},
		{ID: NewPartitionsUnread, Name: "new-partitions-unread", Origin: "a classic group's leader rejoins to assign new partitions, and gets the current generation instead of a rebalance", Claim: "C13", Invariant: "WrongAnswer", Package: "core/group"},
		{ID: WaitingMemberHurried, Name: "waiting-member-hurried", Origin: "a member that waits for others to revoke partitions is removed by its own rebalance timeout", Claim: "C13", Invariant: "RefusedWithoutReason", Package: "core/group"},
		{ID: PrefixForgotten, Name: "prefix-forgotten", Origin: "removing one of two prefixed ACLs with the same prefix length disables the other", Claim: "C20", Invariant: "RightRefused", Package: "core/security"},
		{ID: SessionNotRenewed, Name: "session-not-renewed", Origin: "a client that reauthenticates is disconnected when its first session expires", Claim: "C21", Invariant: "UserRefused", Package: "core/wire"},
		{ID: ServerKeyBorrowed, Name: "server-key-borrowed", Origin: "a SCRAM server key aliases a buffer that is later reused", Claim: "C21", Invariant: "UserRefused", Package: "core/metadata"},
		{ID: OtherSnapshotSent, Name: "other-snapshot-sent", Origin: "a node requests a metadata snapshot, and gets the one that another node just requested", Claim: "C16", Invariant: "MetadataAgree", Package: "core/quorum"},
	}
}
