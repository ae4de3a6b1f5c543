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
		{ID: CopyTakenForOld, Name: "copy-taken-for-old", Origin: "a partition that is being moved is to move elsewhere, and what the first move was copying counts as an old replica", Claim: "C15", Invariant: "Liveness", Package: "core/controller"},
		{ID: CopyNeededForWrites, Name: "copy-needed-for-writes", Origin: "min.insync.replicas asks for replicas that a move is still adding", Claim: "C6", Invariant: "RefusedWithoutReason", Package: "core/replica"},
		{ID: TransactionWithoutEnd, Name: "transaction-without-end", Origin: "a partition that joins a transaction stops the clock that would abort it", Claim: "C18", Invariant: "Liveness", Package: "core/txn"},
		{ID: LatestBeyondOpen, Name: "latest-beyond-open", Origin: "the latest offset for consumers of committed records lies behind a transaction that is open", Claim: "C18", Invariant: "WrongAnswer", Package: "core/api"},
		{ID: NewPartitionsUnread, Name: "new-partitions-unread", Origin: "the leader of a classic group joins anew to assign new partitions, and is told the generation that there is", Claim: "C13", Invariant: "WrongAnswer", Package: "core/group"},
		{ID: WaitingMemberHurried, Name: "waiting-member-hurried", Origin: "a member that waits for others to give partitions up is removed, as if it had to give up some itself", Claim: "C13", Invariant: "RefusedWithoutReason", Package: "core/group"},
		{ID: PrefixForgotten, Name: "prefix-forgotten", Origin: "of two ACLs whose prefixes have the same length, one is removed, and the other one counts no more", Claim: "C20", Invariant: "RightRefused", Package: "core/security"},
		{ID: SessionNotRenewed, Name: "session-not-renewed", Origin: "a client logs in anew on its connection, and is cut off when its first session ends", Claim: "C21", Invariant: "UserRefused", Package: "core/wire"},
		{ID: ServerKeyBorrowed, Name: "server-key-borrowed", Origin: "what a broker proves itself with to users stays in memory that is used for something else later", Claim: "C21", Invariant: "UserRefused", Package: "core/metadata"},
		{ID: OtherSnapshotSent, Name: "other-snapshot-sent", Origin: "a node asks for a snapshot of the metadata, and gets the one that another node has just asked for", Claim: "C16", Invariant: "MetadataAgree", Package: "core/quorum"},
	}
}
