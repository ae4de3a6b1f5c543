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
		{ID: CopyOfTableIgnored, Name: "copy-of-table-ignored", Origin: "startup fails on a corrupt commit table, although the next commit has a copy of it", Claim: "C2", Invariant: "RefusedRecoverable", Package: "core/storage/internal/journal", Profile: "repairable-corruption"},
		{ID: JudgedAsSent, Name: "judged-as-sent", Origin: "a batch that the broker recompressed or timestamped is validated as if the producer had sent it that way (found by this simulator)", Claim: "C15", Invariant: "WrongAnswer", Package: "core/api", Profile: "topic-configs"},
		{ID: RulesOfOpenLogsStay, Name: "rules-of-open-logs-stay", Origin: "topic config changes do not apply to open logs until a restart", Claim: "C15", Invariant: "WrongAnswer", Package: "core/replica", Profile: "topic-configs"},
		{ID: ValidatedAndDone, Name: "validated-and-done", Origin: "a validate-only request alters the configs", Claim: "C15", Invariant: "WrongAnswer", Package: "core/controller", Profile: "topic-configs"},
		{ID: TimeOfProducerFound, Name: "time-of-producer-found", Origin: "a timestamp lookup uses producer timestamps on a LogAppendTime topic (message.timestamp.type)", Claim: "C15", Invariant: "WrongAnswer", Package: "core/api", Profile: "topic-configs"},
		{ID: DeletionOfLeaderAlone, Name: "deletion-of-leader-alone", Origin: "DeleteRecords is acknowledged once the leader has deleted them, and they reappear on the next leader (what the low watermark of KIP-107 prevents)", Claim: "C10", Invariant: "DeletedRecordsStay", Package: "core/replica", Profile: "replicas"},
		{ID: CursorOfAllTopics, Name: "cursor-of-all-topics", Origin: "a pagination cursor within one topic also skips the first partitions of later topics", Claim: "C15", Invariant: "WrongAnswer", Package: "core/api", Profile: "topic-configs"},
		{ID: ClosedFetchWaits, Name: "closed-fetch-waits", Origin: "a parked fetch waits out its timeout after its client has disconnected", Claim: "C17", Invariant: "KeptForNobody", Package: "core/wire"},
		{ID: StraysStay, Name: "strays-stay", Origin: "a broker keeps partitions that were deleted or reassigned while it was down (stray partitions, KAFKA-15605 class)", Claim: "C17", Invariant: "KeptForNobody", Package: "core/replica"},
	}
}
