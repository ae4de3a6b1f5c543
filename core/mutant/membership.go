package mutant

// Mutants of cluster membership and of the metadata that members exchange. The tests of core detect
// them: simulated brokers have one listener, and most of the others need two rare events at once.
const (
	OldAnswerUnfit ID = iota + 600
	FormerProcessCounted
	FirstListenerTold
	FullLeadsOn
	DecidesBeforeLeading
	LastVoterFollows
)

func membershipMutants() []Entry {
	return []Entry{
		{ID: OldAnswerUnfit, Name: "old-answer-unfit", Origin: "an answer says what its old version has no field for, and the process ends (found by tools of old clients)", Claim: "C15", Invariant: "ClosedWithoutReason", Package: "core/api", Test: "core TestEveryRequestIsAnsweredInEveryVersion"},
		{ID: FormerProcessCounted, Name: "former-process-counted", Origin: "what a process fetches that was given up, and woke, counts for its successor (KIP-903)", Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/replica", Loss: true, Test: "core TestAFormerProcessDoesNotCount", Profile: "cluster"},
		{ID: FirstListenerTold, Name: "first-listener-told", Origin: "clients are sent to a broker's first listener, whatever listener they came in on", Claim: "C15", Invariant: "WrongAnswer", Package: "core", Test: "core TestEachListenerHasItsAddresses"},
		{ID: FullLeadsOn, Name: "full-leads-on", Origin: "a broker whose disk is full keeps its partitions, though replicas in sync have room", Claim: "C6", Invariant: "Standstill", Package: "core/controller", Test: "core TestABrokerWithoutRoomGivesWay", Profile: "cluster"},
		{ID: DecidesBeforeLeading, Name: "decides-before-leading", Origin: "the last voter that is left decides as the controller before it is elected, and knows no broker (found by this simulator)", Claim: "C16", Invariant: "GoesOnWithout", Package: "core", Test: "core TestOneVoterIsLeft", Profile: "cluster"},
		{ID: LastVoterFollows, Name: "last-voter-follows", Origin: "the last voter that is left goes on following the one that removed itself, after a start, and nobody leads (found by this simulator)", Claim: "C6", Invariant: "GoesOnWithout", Package: "core/raft", Test: "core/raft TestTheLastVoterStands", Profile: "cluster"},
	}
}
