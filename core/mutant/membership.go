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
		{ID: OldAnswerUnfit, Name: "old-answer-unfit", Origin: "a response sets a field that its old version lacks, and the broker crashes (found with old client tools)", Claim: "C15", Invariant: "ClosedWithoutReason", Package: "core/api", Test: "core/blackbox TestEveryRequestGetsAResponseInEveryVersion"},
		{ID: FormerProcessCounted, Name: "former-process-counted", Origin: "fetches from a stale broker incarnation are credited to its successor (KIP-903)", Claim: "C4", Invariant: "InSyncHasCommitted", Package: "core/replica", Loss: true, Test: "core/blackbox TestAFormerProcessDoesNotCount", Profile: "cluster"},
		{ID: FirstListenerTold, Name: "first-listener-told", Origin: "a broker's first listener is advertised, whichever listener the client used", Claim: "C15", Invariant: "WrongAnswer", Package: "core", Test: "core/blackbox TestEachListenerHasItsAddresses"},
		{ID: FullLeadsOn, Name: "full-leads-on", Origin: "a broker with a full disk keeps its leaderships, although other ISR members have space", Claim: "C6", Invariant: "Standstill", Package: "core/controller", Test: "core/blackbox TestABrokerWithoutRoomGivesWay", Profile: "cluster"},
		{ID: DecidesBeforeLeading, Name: "decides-before-leading", Origin: "the last remaining voter acts as controller before it is elected, and knows no brokers (found by this simulator)", Claim: "C16", Invariant: "GoesOnWithout", Package: "core", Test: "core/blackbox TestOneVoterIsLeft", Profile: "cluster"},
		{ID: LastVoterFollows, Name: "last-voter-follows", Origin: "after a restart, the last remaining voter keeps following the leader that removed itself, so there is no leader (found by this simulator)", Claim: "C6", Invariant: "GoesOnWithout", Package: "core/raft", Test: "core/raft TestSoleVoterBecomesACandidate", Profile: "cluster"},
	}
}
