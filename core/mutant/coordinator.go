package mutant

// Mutants of the runtime that all coordinators share.
var (
	OffsetsAnsweredEarly = declare(Entry{
		Name: "offsets-answered-early", Claim: "C14", Invariant: "register-lost",
		Package: "core/coordinator", Loss: true, Profile: "groups",
		Origin: "an offset commit is acknowledged before its record is committed (KAFKA-17507 class)",
	})
	GroupsKeptAcrossEpochs = declare(Entry{
		Name: "groups-kept-across-epochs", Claim: "C14", Invariant: "register-lost",
		Package: "core/coordinator", Loss: true, Profile: "coordinator-failover",
		Origin: "a re-elected coordinator keeps its stale state and timers (KAFKA-7447)",
	})
	RefusedExpiryForgotten = declare(Entry{
		Name: "refused-expiry-forgotten", Claim: "C6", Invariant: "Liveness",
		Package: "core/coordinator", Profile: "strict-isr",
		Origin: "a session expires while the log is not writable, and the expiration is never retried",
	})
	UncommittedOffsetsTold = declare(Entry{
		Name: "uncommitted-offsets-told", Claim: "C14", Invariant: "register-lost",
		Package: "core/coordinator", Profile: "coordinator-failover",
		Origin: "a new coordinator returns offsets that are not committed yet, and its successor lacks them (KAFKA-16973)",
	})
	ReadErrorIsEnd = declare(Entry{
		Name: "read-error-is-end", Claim: "C14", Invariant: "register-lost",
		Package: "core/coordinator", Loss: true, Profile: "groups",
		Origin: "a loading coordinator treats a read error as the end of its log, and loses its groups",
	})
	LoadedInPart = declare(Entry{
		Name: "loaded-in-part", Claim: "C14", Invariant: "register-lost",
		Package: "core/coordinator", Loss: true, Profile: "groups",
		Origin: "a coordinator serves its groups after loading only the first part of its log",
	})
	AnswersWaitForCompany = declare(Entry{
		Name: "answers-wait-for-company", Claim: "C6", Invariant: "TookTooLong", Package: "core/coordinator",
		Origin: "a coordinator delays responses in order to batch them (Nagle's algorithm, with no more data to come)",
	})
	AnswersWaitLonger = declare(Entry{
		Name: "answers-wait-longer", Claim: "C6", Invariant: "TookTooLong",
		Package: "core/coordinator", Profile: "groups",
		Origin: "each coordinator response is delayed longer than the previous one (a backoff that is never reset)",
	})
	MarkersGivenUp = declare(Entry{
		Name: "markers-given-up", Claim: "C18", Invariant: "Liveness",
		Package: "core/coordinator", Profile: "transactions",
		Origin: "a transaction's outcome commits after its response has timed out, and no markers are sent",
		Test:   "core/api TestCommitCallbackOutlastsTheTimeout",
	})
	LoadingRefusesAll = declare(Entry{
		Name: "loading-refuses-all", Claim: "C6", Invariant: "RefusedWithoutReason",
		Package: "core/coordinator", Profile: "groups",
		Origin: "while a coordinator loads one partition, it rejects the groups of all its partitions",
		Test:   "core/api TestLoadingShardDoesNotBlockOthers",
	})
	MarkersBeforeDecision = declare(Entry{
		Name: "markers-before-decision", Claim: "C18", Invariant: "UnlikeModel",
		Package: "core/coordinator", Profile: "scenarios",
		Origin: "transaction markers are sent before the coordinator's decision is committed",
	})
	BlockedRequestsForgotten = declare(Entry{
		Name: "blocked-requests-forgotten", Claim: "C6", Invariant: "NotInTime",
		Package: "core/coordinator", Profile: "scenarios",
		Origin: "a resigning coordinator does not respond to requests that wait for journal space",
	})
)
