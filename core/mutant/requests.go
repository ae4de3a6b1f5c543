package mutant

// Mutants of describe and alter requests, and of corruption that loses no data.
const (
	CopyOfTableIgnored ID = iota + 400
	JudgedAsSent
	RulesOfOpenLogsStay
	ValidatedAndDone
	TimeOfProducerFound
	DeletionOfLeaderAlone
	CursorOfAllTopics
	ClosedFetchWaits
	StraysStay
)

func requestMutants() []Entry {
	return []Entry{
		{ID: CopyOfTableIgnored, Name: "copy-of-table-ignored", Origin: "a start refuses when a commit's table is damaged, though the next commit has a copy of it", Claim: "C2", Invariant: "RefusedRecoverable", Package: "core/storage/journal", Profile: "mendable"},
		{ID: JudgedAsSent, Name: "judged-as-sent", Origin: "a batch that the broker has compressed or stamped itself is refused as if its producer had (found by this simulator)", Claim: "C15", Invariant: "WrongAnswer", Package: "core/api", Profile: "settings"},
		{ID: RulesOfOpenLogsStay, Name: "rules-of-open-logs-stay", Origin: "what is altered of a topic counts after the next start, and not for logs that are open", Claim: "C15", Invariant: "WrongAnswer", Package: "core/replica", Profile: "settings"},
		{ID: ValidatedAndDone, Name: "validated-and-done", Origin: "settings are altered where a client only asks whether they might be (validate-only)", Claim: "C15", Invariant: "WrongAnswer", Package: "core/controller", Profile: "settings"},
		{ID: TimeOfProducerFound, Name: "time-of-producer-found", Origin: "a lookup by time goes by the times of producers where the topic has the broker's (message.timestamp.type)", Claim: "C15", Invariant: "WrongAnswer", Package: "core/api", Profile: "settings"},
		{ID: DeletionOfLeaderAlone, Name: "deletion-of-leader-alone", Origin: "the deletion of records is confirmed when they are gone from the leader, and the next one shows them again (what Kafka's low watermark is for, KIP-107)", Claim: "C10", Invariant: "DeletedRecordsStay", Package: "core/replica", Profile: "replicas"},
		{ID: CursorOfAllTopics, Name: "cursor-of-all-topics", Origin: "a page that begins within a topic leaves out the first partitions of those after it, too", Claim: "C15", Invariant: "WrongAnswer", Package: "core/api", Profile: "settings"},
		{ID: ClosedFetchWaits, Name: "closed-fetch-waits", Origin: "a fetch that waits for records does so for as long as it may, also when its client is gone", Claim: "C17", Invariant: "KeptForNobody", Package: "core/wire"},
		{ID: StraysStay, Name: "strays-stay", Origin: "a broker keeps for ever what was deleted, or moved away, while it was down (stray partitions, KAFKA-15605 class)", Claim: "C17", Invariant: "KeptForNobody", Package: "core/replica"},
	}
}
