package mutant

// Mutants of consumer groups and their coordinators.
const (
	OffsetsAnsweredEarly ID = iota + 200
	GroupsKeptAcrossEpochs
	OffsetsExpireInUse
	UnsyncedWaitedFor
	GenerationNotRaised
	OldGenerationCommits
	RefusedExpiryForgotten
	GivenBeforeReleased
	OffsetsOutliveTopic
	UncommittedOffsetsTold
	GenerationsCountedAnew
	ReadErrorIsEnd
	TaskGivenTwice
	TaskMovesWithinProcess
	FormerOwnerCommits
	EndpointsCountedAnew
)

func groupMutants() []Entry {
	return []Entry{
		{ID: OffsetsAnsweredEarly, Name: "offsets-answered-early", Origin: "an offset commit is acknowledged before its record is committed (KAFKA-17507 class)", Claim: "C14", Invariant: "register-lost", Package: "core/coordinator", Loss: true, Profile: "groups"},
		{ID: GroupsKeptAcrossEpochs, Name: "groups-kept-across-epochs", Origin: "a re-elected coordinator keeps its stale state and timers (KAFKA-7447)", Claim: "C14", Invariant: "register-lost", Package: "core/coordinator", Loss: true, Profile: "coordinator-failover"},
		{ID: OffsetsExpireInUse, Name: "offsets-expire-in-use", Origin: "offsets expire while the group has members (KAFKA-4682, KIP-211)", Claim: "C14", Invariant: "register-lost", Package: "core/group", Loss: true, Profile: "groups"},
		{ID: OldGenerationCommits, Name: "old-generation-commits", Origin: "offset commits from an old generation are accepted (KAFKA-19242 class)", Claim: "C13", Invariant: "FencedCommit", Package: "core/group", Test: "core/group TestAThreadCommitsOnlyForItsTasks", Profile: "groups"},
		{ID: GenerationNotRaised, Name: "generation-not-raised", Origin: "a member leaves, and its partitions are reassigned without a new generation (KAFKA-20442)", Claim: "C13", Invariant: "OneOwner", Package: "core/group", Profile: "groups"},
		{ID: UnsyncedWaitedFor, Name: "unsynced-waited-for", Origin: "the group waits forever for a member that joined but never sends SyncGroup (KAFKA-12890)", Claim: "C6", Invariant: "Liveness", Package: "core/group", Profile: "groups"},
		{ID: RefusedExpiryForgotten, Name: "refused-expiry-forgotten", Origin: "a session expires while the log is not writable, and the expiration is never retried", Claim: "C6", Invariant: "Liveness", Package: "core/coordinator", Profile: "strict-isr"},
		{ID: GivenBeforeReleased, Name: "given-before-released", Origin: "a partition is assigned before its previous owner has revoked it, and both consume it (what the epochs of KIP-848 prevent)", Claim: "C13", Invariant: "OneOwner", Package: "core/group", Profile: "groups"},
		{ID: UncommittedOffsetsTold, Name: "uncommitted-offsets-told", Origin: "a new coordinator returns offsets that are not committed yet, and its successor lacks them (KAFKA-16973)", Claim: "C14", Invariant: "register-lost", Package: "core/coordinator", Profile: "coordinator-failover"},
		{ID: GenerationsCountedAnew, Name: "generations-counted-anew", Origin: "a new coordinator loads a group's members but not its generation, which starts over", Claim: "C13", Invariant: "GenerationMonotone", Package: "core/group", Profile: "coordinator-failover"},
		{ID: OffsetsOutliveTopic, Name: "offsets-outlive-topic", Origin: "a topic is deleted and recreated, and groups resume at their old offsets (KAFKA-2000)", Claim: "C13", Invariant: "GroupSkipped", Package: "core/group", Profile: "groups"},
		{ID: ReadErrorIsEnd, Name: "read-error-is-end", Origin: "a loading coordinator treats a read error as the end of its log, and loses its groups", Claim: "C14", Invariant: "register-lost", Package: "core/coordinator", Loss: true, Profile: "groups"},
		{ID: TaskGivenTwice, Name: "task-given-twice", Origin: "a Kafka Streams task is assigned before its previous thread has closed it, and both process it", Claim: "C13", Invariant: "TwoActive", Package: "core/group", Profile: "groups"},
		{ID: TaskMovesWithinProcess, Name: "task-moves-within-process", Origin: "a standby task moves to another thread of the same process, which finds its state directory locked (what KIP-1071 prevents)", Claim: "C13", Invariant: "TwoActive", Package: "core/group", Test: "core/group TestACopyIsClosedBeforeItsTaskMovesThere", Profile: "groups"},
		{ID: FormerOwnerCommits, Name: "former-owner-commits", Origin: "an offset commit is accepted from a Kafka Streams thread that has lost the task, and records are reprocessed", Claim: "C13", Invariant: "FencedCommit", Package: "core/group", Test: "core/group TestAThreadCommitsOnlyForItsTasks", Profile: "groups"},
		{ID: EndpointsCountedAnew, Name: "endpoints-counted-anew", Origin: "a new coordinator restarts the endpoint epoch at 0, and reaches a value that a Kafka Streams thread already has", Claim: "C6", Invariant: "Liveness", Package: "core/group", Test: "core/group TestEndpointsAreNewWithANewCoordinator", Profile: "coordinator-failover"},
	}
}
