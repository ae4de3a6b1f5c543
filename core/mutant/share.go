package mutant

// Mutants of share partitions and the share coordinator.
var (
	QueueStartUnwritten = declare(Entry{
		Name: "queue-start-unwritten", Claim: "C19", Invariant: "QueueLost",
		Package: "core/share", Profile: "share-groups",
		Origin: "a share group starts at the latest offset, its leader fails before the first acknowledgement, and the next leader starts later",
		Test:   "core/api TestTheStartOfAShareGroupOutlivesItsLeader",
	})
	FormerQueueWrites = declare(Entry{
		Name: "former-queue-writes", Claim: "C19", Invariant: "DoneAgain",
		Package: "core/share", Loss: true, Profile: "share-groups",
		Origin: "a deposed leader confirms acknowledgements for records that its successor redelivers",
		Test:   "core/api TestALeaderThatWasReplacedConfirmsNothing",
	})
	QueueBegunTwice = declare(Entry{
		Name: "queue-begun-twice", Claim: "C19", Invariant: "DoneAgain",
		Package: "core/share", Loss: true, Profile: "share-groups",
		Origin: "a duplicate request to initialize share state rolls back later acknowledgements",
	})
	QueueWritesOvertake = declare(Entry{
		Name: "queue-writes-overtake", Claim: "C19", Invariant: "DoneAgain",
		Package: "core/share", Loss: true, Profile: "share-groups",
		Origin: "share state writes are reordered, and the start offset moves back",
	})
	QueuePauseCounted = declare(Entry{
		Name: "queue-pause-counted", Claim: "C19", Invariant: "TwoHolders",
		Package: "core/share", Profile: "share-groups",
		Origin: "a leader that was paused expires acquisition locks, although it could not receive acknowledgements meanwhile",
		Test:   "core/share TestAPauseEndsNoLocks",
	})
	QueueTakenTwice = declare(Entry{
		Name: "queue-taken-twice", Claim: "C19", Invariant: "TwoHolders",
		Package: "core/share", Profile: "share-groups",
		Origin: "while a batch is read for one share consumer, another acquires its records, and then both have them",
	})
	ReleaseUncounted = declare(Entry{
		Name: "release-uncounted", Claim: "C19", Invariant: "CountFell",
		Package: "core/share", Profile: "share-groups",
		Origin: "releasing a record undoes the increment of its delivery count",
	})
	RedeliveryCountJumps = declare(Entry{
		Name: "redelivery-count-jumps", Claim: "C19", Invariant: "TriedTooOften",
		Package: "core/share", Profile: "share-groups",
		Origin: "a redelivery adds the delivery limit to the delivery count",
	})
)
