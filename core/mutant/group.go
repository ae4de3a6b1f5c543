package mutant

// Mutants of the group coordinator.
var (
	OffsetsExpireInUse = declare(Entry{
		Name: "offsets-expire-in-use", Claim: "C14", Invariant: "register-lost",
		Package: "core/group", Loss: true, Profile: "groups",
		Origin: "offsets expire while the group has members (KAFKA-4682, KIP-211)",
	})
	OldGenerationCommits = declare(Entry{
		Name: "old-generation-commits", Claim: "C13", Invariant: "FencedCommit",
		Package: "core/group", Profile: "groups",
		Origin: "offset commits from an old generation are accepted (KAFKA-19242 class)",
		Test:   "core/group TestAThreadCommitsOnlyForItsTasks",
	})
	GenerationNotRaised = declare(Entry{
		Name: "generation-not-raised", Claim: "C13", Invariant: "OneOwner",
		Package: "core/group", Profile: "groups",
		Origin: "a member leaves, and its partitions are reassigned without a new generation (KAFKA-20442)",
	})
	UnsyncedWaitedFor = declare(Entry{
		Name: "unsynced-waited-for", Claim: "C6", Invariant: "Liveness", Package: "core/group", Profile: "groups",
		Origin: "the group waits forever for a member that joined but never sends SyncGroup (KAFKA-12890)",
	})
	GivenBeforeReleased = declare(Entry{
		Name: "given-before-released", Claim: "C13", Invariant: "OneOwner",
		Package: "core/group", Profile: "groups",
		Origin: "a partition is assigned before its previous owner has revoked it, and both consume it (what the epochs of KIP-848 prevent)",
	})
	GenerationsCountedAnew = declare(Entry{
		Name: "generations-counted-anew", Claim: "C13", Invariant: "GenerationMonotone",
		Package: "core/group", Profile: "coordinator-failover",
		Origin: "a new coordinator loads a group's members but not its generation, which starts over",
	})
	OffsetsOutliveTopic = declare(Entry{
		Name: "offsets-outlive-topic", Claim: "C13", Invariant: "GroupSkipped",
		Package: "core/group", Profile: "groups",
		Origin: "a topic is deleted and recreated, and groups resume at their old offsets (KAFKA-2000)",
	})
	TaskGivenTwice = declare(Entry{
		Name: "task-given-twice", Claim: "C13", Invariant: "TwoActive", Package: "core/group", Profile: "groups",
		Origin: "a Kafka Streams task is assigned before its previous thread has closed it, and both process it",
	})
	TaskMovesWithinProcess = declare(Entry{
		Name: "task-moves-within-process", Claim: "C13", Invariant: "TwoActive",
		Package: "core/group", Profile: "groups",
		Origin: "a standby task moves to another thread of the same process, which finds its state directory locked (what KIP-1071 prevents)",
		Test:   "core/group TestACopyIsClosedBeforeItsTaskMovesThere",
	})
	FormerOwnerCommits = declare(Entry{
		Name: "former-owner-commits", Claim: "C13", Invariant: "FencedCommit",
		Package: "core/group", Profile: "groups",
		Origin: "an offset commit is accepted from a Kafka Streams thread that has lost the task, and records are reprocessed",
		Test:   "core/group TestAThreadCommitsOnlyForItsTasks",
	})
	EndpointsCountedAnew = declare(Entry{
		Name: "endpoints-counted-anew", Claim: "C6", Invariant: "Liveness",
		Package: "core/group", Profile: "coordinator-failover",
		Origin: "a new coordinator restarts the endpoint epoch at 0, and reaches a value that a Kafka Streams thread already has",
		Test:   "core/group TestEndpointsAreNewWithANewCoordinator",
	})
	StagedOffsetsKept = declare(Entry{
		Name: "staged-offsets-kept", Claim: "C18", Invariant: "input-twice",
		Package: "core/group", Loss: true, Profile: "transactions",
		Origin: "a commit marker is not applied to the group's pending offsets, so consumers resume at old offsets (KAFKA-17507)",
	})
	WaitingIsSilent = declare(Entry{
		Name: "waiting-is-silent", Claim: "C13", Invariant: "RefusedWithoutReason",
		Package: "core/group", Profile: "groups",
		Origin: "a member's session expires while it waits for its SyncGroup response",
	})
	PulseNotCounted = declare(Entry{
		Name: "pulse-not-counted", Claim: "C13", Invariant: "RefusedWithoutReason",
		Package: "core/group", Profile: "groups",
		Origin: "a KIP-848 heartbeat without changes does not renew the member's session",
	})
	QueueGrownAtLatest = declare(Entry{
		Name: "queue-grown-at-latest", Claim: "C19", Invariant: "QueueLost",
		Package: "core/group", Profile: "share-groups",
		Origin: "a share group that started at the latest offset does so in new partitions too, and skips their first records (KAFKA-20742)",
	})
	OffsetsExpireEarly = declare(Entry{
		Name: "offsets-expire-early", Claim: "C14", Invariant: "WrongAnswer", Package: "core/group",
		Origin: "an empty group's offsets expire after half of offsets.retention.minutes",
	})
	OffsetsNeverExpire = declare(Entry{
		Name: "offsets-never-expire", Claim: "C14", Invariant: "WrongAnswer", Package: "core/group",
		Origin: "offsets of a group that never had members never expire",
	})
	NewPartitionsUnread = declare(Entry{
		Name: "new-partitions-unread", Claim: "C13", Invariant: "WrongAnswer", Package: "core/group",
		Origin: "a classic group's leader rejoins to assign new partitions, and gets the current generation instead of a rebalance",
	})
	WaitingMemberHurried = declare(Entry{
		Name: "waiting-member-hurried", Claim: "C13", Invariant: "RefusedWithoutReason", Package: "core/group",
		Origin: "a member that waits for others to revoke partitions is removed by its own rebalance timeout",
	})
	RevocationReplaced = declare(Entry{
		Name: "revocation-replaced", Claim: "C13", Invariant: "UnlikeModel",
		Package: "core/group", Profile: "scenarios",
		Origin: "a second revocation replaces a pending one, whose partitions are then treated as free",
	})
	AssignmentDropped = declare(Entry{
		Name: "assignment-dropped", Claim: "C13", Invariant: "AssignmentLost",
		Package: "core/group", Profile: "groups",
		Origin: "a coordinator drops the first member of the group leader's assignment",
	})
	EvictedMemberCommits = declare(Entry{
		Name: "evicted-member-commits", Claim: "C13", Invariant: "FencedCommit",
		Package: "core/group", Profile: "groups",
		Origin: "a classic group accepts offset commits from members that it has evicted",
	})
	AbortedOffsetsApplied = declare(Entry{
		Name: "aborted-offsets-applied", Claim: "C18", Invariant: "input-skipped",
		Package: "core/group", Loss: true, Profile: "transactions",
		Origin: "the offsets of an aborted transaction take effect",
	})
	StaticReplacedSilently = declare(Entry{
		Name: "static-replaced-silently", Claim: "C13", Invariant: "UnlikeModel", Package: "core/group",
		Origin: "a static member is replaced during a rebalance, and the other members are not told (KAFKA-9801)",
	})
	StaticReplacementUnwritten = declare(Entry{
		Name: "static-replacement-unwritten", Claim: "C13", Invariant: "UnlikeModel", Package: "core/group",
		Origin: "a static member's new ID is not written, so the next coordinator fences it (KAFKA-10284)",
	})
	OffsetsExpireInRebalance = declare(Entry{
		Name: "offsets-expire-in-rebalance", Claim: "C14", Invariant: "UnlikeModel", Package: "core/group",
		Origin: "during a rebalance, offsets expire by subscriptions that are out of date (KAFKA-13636)",
	})
	RevocationAssumed = declare(Entry{
		Name: "revocation-assumed", Claim: "C13", Invariant: "UnjustifiedGroupChange",
		Package: "core/group", Profile: "groups",
		Origin: "a heartbeat that omits the owned partitions counts as their revocation",
	})
	RebalanceTimerEarly = declare(Entry{
		Name: "rebalance-timer-early", Claim: "C13", Invariant: "UnjustifiedGroupChange",
		Package: "core/group", Profile: "groups",
		Origin: "a rebalance timeout expires while the members' responses still wait for a commit",
	})
)
