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
		{ID: OffsetsAnsweredEarly, Name: "offsets-answered-early", Origin: "a commit of offsets is confirmed before its record is (KAFKA-17507 class)", Claim: "C14", Invariant: "register-lost", Package: "core/coordinator", Loss: true, Profile: "groups"},
		{ID: GroupsKeptAcrossEpochs, Name: "groups-kept-across-epochs", Origin: "a coordinator that leads again goes on with what it knew, and with its timers (KAFKA-7447)", Claim: "C14", Invariant: "register-lost", Package: "core/coordinator", Loss: true, Profile: "reigns"},
		{ID: OffsetsExpireInUse, Name: "offsets-expire-in-use", Origin: "offsets expire while the group has members (KAFKA-4682, KIP-211)", Claim: "C14", Invariant: "register-lost", Package: "core/group", Loss: true, Profile: "groups"},
		{ID: OldGenerationCommits, Name: "old-generation-commits", Origin: "offsets are taken from members of a generation that is over (KAFKA-19242 class)", Claim: "C13", Invariant: "FencedCommit", Package: "core/group", Test: "core/group TestAThreadCommitsOnlyForItsTasks", Profile: "groups"},
		{ID: GenerationNotRaised, Name: "generation-not-raised", Origin: "a member leaves, and the others share its partitions in the same generation (KAFKA-20442)", Claim: "C13", Invariant: "OneOwner", Package: "core/group", Profile: "groups"},
		{ID: UnsyncedWaitedFor, Name: "unsynced-waited-for", Origin: "a member that joined and never asks for its part is waited for without end (KAFKA-12890)", Claim: "C6", Invariant: "Liveness", Package: "core/group", Profile: "groups"},
		{ID: RefusedExpiryForgotten, Name: "refused-expiry-forgotten", Origin: "a member's session ends while nothing can be written, and that is not tried again", Claim: "C6", Invariant: "Liveness", Package: "core/coordinator", Profile: "strict"},
		{ID: GivenBeforeReleased, Name: "given-before-released", Origin: "a partition is given to its next owner before the last one gave it up, and both read it (what the epochs of KIP-848 are for)", Claim: "C13", Invariant: "OneOwner", Package: "core/group", Profile: "groups"},
		{ID: UncommittedOffsetsTold, Name: "uncommitted-offsets-told", Origin: "a new coordinator tells of offsets that are not committed yet, and the next one lacks them (KAFKA-5600 class)", Claim: "C14", Invariant: "register-lost", Package: "core/coordinator", Profile: "reigns"},
		{ID: GenerationsCountedAnew, Name: "generations-counted-anew", Origin: "a new coordinator reads the members of a group and not its generation, and counts from the first one again", Claim: "C13", Invariant: "GenerationMonotone", Package: "core/group", Profile: "reigns"},
		{ID: OffsetsOutliveTopic, Name: "offsets-outlive-topic", Origin: "a topic is deleted and made again, and its groups go on at their old offsets (KAFKA-12257 class)", Claim: "C13", Invariant: "GroupSkipped", Package: "core/group", Profile: "groups"},
		{ID: ReadErrorIsEnd, Name: "read-error-is-end", Origin: "a new coordinator takes an error for the end of its log, and its groups begin anew", Claim: "C14", Invariant: "register-lost", Package: "core/coordinator", Loss: true, Profile: "groups"},
		{ID: TaskGivenTwice, Name: "task-given-twice", Origin: "a task of Kafka Streams goes to its next thread before the last one has closed it, and both work on it", Claim: "C13", Invariant: "TwoActive", Package: "core/group", Profile: "groups"},
		{ID: TaskMovesWithinProcess, Name: "task-moves-within-process", Origin: "a copy of a task goes to another thread of the same process, which finds the task's folder locked (what KIP-1071 waits for)", Claim: "C13", Invariant: "TwoActive", Package: "core/group", Test: "core/group TestACopyIsClosedBeforeItsTaskMovesThere", Profile: "groups"},
		{ID: FormerOwnerCommits, Name: "former-owner-commits", Origin: "an offset is taken from a thread of Kafka Streams whose task another one has by now, and work is done again", Claim: "C13", Invariant: "FencedCommit", Package: "core/group", Test: "core/group TestAThreadCommitsOnlyForItsTasks", Profile: "groups"},
		{ID: EndpointsCountedAnew, Name: "endpoints-counted-anew", Origin: "a new coordinator counts changes of who has which tasks from 0, and comes to the number that a thread of Kafka Streams knows", Claim: "C6", Invariant: "Liveness", Package: "core/group", Test: "core/group TestEndpointsAreNewWithANewCoordinator", Profile: "reigns"},
	}
}
