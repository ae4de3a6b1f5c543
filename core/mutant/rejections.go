package mutant

// Mutants that reject valid requests of admins and group members, or wrongly report that nothing
// exists. Clients retry or carry on, so they do not notice.
const (
	BusyTakesNoChange ID = iota + 1000
	ShrunkIsNotFound
	EndedNotedLate
	ShareSessionsEndTogether
	UnreadIsEmpty
)

func rejectionMutants() []Entry {
	return []Entry{
		{ID: BusyTakesNoChange, Name: "busy-takes-no-change", Origin: "a controller that waits until a change is committed refuses the changes that its own clients ask for meanwhile, as if it was none", Claim: "C15", Invariant: "RefusedWithoutReason", Package: "core", Profile: "cluster"},
		{ID: ShrunkIsNotFound, Name: "shrunk-is-not-found", Origin: "while a replica of its partition is out of sync, clients are told that a group has no coordinator", Claim: "C15", Invariant: "RefusedWithoutReason", Package: "core/api", Profile: "cluster"},
		{ID: EndedNotedLate, Name: "ended-noted-late", Origin: "a coordinator notes a little too late that a transaction has ended everywhere, and refuses the next one until then", Claim: "C15", Invariant: "RefusedWithoutReason", Package: "core/api", Profile: "transactions"},
		{ID: ShareSessionsEndTogether, Name: "share-sessions-end-together", Origin: "when the connection of one member of a share group ends, the sessions of all others end too", Claim: "C15", Invariant: "RefusedWithoutReason", Package: "core/api", Profile: "queues"},
		{ID: UnreadIsEmpty, Name: "unread-is-empty", Origin: "a fetch whose records can't be read from the disk is answered as if there were none (swallowed IOExceptions)", Claim: "C6", Invariant: "RecordsWithheld", Package: "core/api", Profile: "ailing"},
	}
}
