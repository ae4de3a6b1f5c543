package mutant

// Mutants that act on state that is not committed yet, or forget requests that wait. They show only
// while a write is pending.
const (
	RejectedByUncommitted ID = iota + 2850
	MarkersBeforeDecision
	BlockedRequestsForgotten
	CompactionAboveWatermark
)

func pendingMutants() []Entry {
	return []Entry{
		{
			ID: RejectedByUncommitted, Name: "rejected-by-uncommitted", Claim: "C15", Invariant: "UnlikeModel",
			Origin:  "a metadata change is rejected because of another that is not committed yet",
			Package: "core/quorum", Profile: "scenarios",
		},
		{
			ID: MarkersBeforeDecision, Name: "markers-before-decision", Claim: "C18", Invariant: "UnlikeModel",
			Origin:  "transaction markers are sent before the coordinator's decision is committed",
			Package: "core/coordinator", Profile: "scenarios",
		},
		{
			ID: BlockedRequestsForgotten, Name: "blocked-requests-forgotten", Claim: "C6", Invariant: "NotInTime",
			Origin:  "a resigning coordinator does not respond to requests that wait for journal space",
			Package: "core/coordinator", Profile: "scenarios",
		},
		{
			ID: CompactionAboveWatermark, Name: "compaction-above-watermark", Claim: "C12", Invariant: "EndsInOrder",
			Origin:  "compaction removes a committed record because of a newer one above the high watermark",
			Package: "core/storage", Profile: "scenarios",
		},
	}
}
