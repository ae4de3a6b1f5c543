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
		{ID: BusyTakesNoChange, Name: "busy-takes-no-change", Origin: "while a change is being committed, the controller rejects its own clients' changes as if it were not the controller", Claim: "C15", Invariant: "RefusedWithoutReason", Package: "core", Profile: "cluster"},
		{ID: ShrunkIsNotFound, Name: "shrunk-is-not-found", Origin: "FindCoordinator fails while a replica of the coordinator's partition is out of sync", Claim: "C15", Invariant: "RefusedWithoutReason", Package: "core/api", Profile: "cluster"},
		{ID: EndedNotedLate, Name: "ended-noted-late", Origin: "a coordinator records a transaction's completion slightly late, and rejects the next one until then", Claim: "C15", Invariant: "RefusedWithoutReason", Package: "core/api", Profile: "transactions"},
		{ID: ShareSessionsEndTogether, Name: "share-sessions-end-together", Origin: "when one share consumer disconnects, all other share sessions are closed too", Claim: "C15", Invariant: "RefusedWithoutReason", Package: "core/api", Profile: "share-groups"},
		{ID: UnreadIsEmpty, Name: "unread-is-empty", Origin: "a fetch that hits a disk read error returns no records and no error (swallowed IOExceptions)", Claim: "C6", Invariant: "RecordsWithheld", Package: "core/api", Profile: "disk-faults", Test: "core/api TestFetchReportsReadErrors"},
	}
}
