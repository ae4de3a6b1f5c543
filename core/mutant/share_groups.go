package mutant

// Mutants of share groups.
const (
	QueueStartUnwritten ID = iota + 900
	QueueResetForgotten
	QueueWriteAssumed
	FormerQueueWrites
	QueueGrownAtLatest
	QueueBegunTwice
	QueueWritesOvertake
	QueuePauseCounted
	QueueTakenTwice
	QueueGapStands
	QueueNotWoken
	QueueReadsOpen
)

// shareGroupMutants also lists those of log_loss.go.
func shareGroupMutants() []Entry {
	return append([]Entry{
		{ID: QueueStartUnwritten, Name: "queue-start-unwritten", Origin: "a share group starts at the latest offset, its leader fails before the first acknowledgement, and the next leader starts later", Claim: "C19", Invariant: "QueueLost", Package: "core/share", Profile: "share-groups", Test: "core/api TestTheStartOfAShareGroupOutlivesItsLeader"},
		{ID: QueueResetForgotten, Name: "queue-reset-forgotten", Origin: "a leader keeps using a share partition's cached state after the group was reset (KAFKA-20910)", Claim: "C19", Invariant: "QueueStands", Package: "core/api", Profile: "share-groups"},
		{ID: QueueWriteAssumed, Name: "queue-write-assumed", Origin: "an acknowledgement is confirmed although its state write got no response", Claim: "C19", Invariant: "DoneAgain", Package: "core/api", Loss: true, Profile: "share-groups"},
		{ID: FormerQueueWrites, Name: "former-queue-writes", Origin: "a deposed leader confirms acknowledgements for records that its successor redelivers", Claim: "C19", Invariant: "DoneAgain", Package: "core/share", Loss: true, Profile: "share-groups", Test: "core/api TestALeaderThatWasReplacedConfirmsNothing"},
		{ID: QueueGrownAtLatest, Name: "queue-grown-at-latest", Origin: "a share group that started at the latest offset does so in new partitions too, and skips their first records (KAFKA-20742)", Claim: "C19", Invariant: "QueueLost", Package: "core/group", Profile: "share-groups"},
		{ID: QueueBegunTwice, Name: "queue-begun-twice", Origin: "a duplicate request to initialize share state rolls back later acknowledgements", Claim: "C19", Invariant: "DoneAgain", Package: "core/share", Loss: true, Profile: "share-groups"},
		{ID: QueueWritesOvertake, Name: "queue-writes-overtake", Origin: "share state writes are reordered, and the start offset moves back", Claim: "C19", Invariant: "DoneAgain", Package: "core/share", Loss: true, Profile: "share-groups"},
		{ID: QueuePauseCounted, Name: "queue-pause-counted", Origin: "a leader that was paused expires acquisition locks, although it could not receive acknowledgements meanwhile", Claim: "C19", Invariant: "TwoHolders", Package: "core/share", Test: "core/share TestAPauseEndsNoLocks", Profile: "share-groups"},
		{ID: QueueTakenTwice, Name: "queue-taken-twice", Origin: "while a batch is read for one share consumer, another acquires its records, and then both have them", Claim: "C19", Invariant: "TwoHolders", Package: "core/share", Profile: "share-groups"},
		{ID: QueueGapStands, Name: "queue-gap-stands", Origin: "a share group waits for an acknowledgement of a transaction marker, which holds no record", Claim: "C19", Invariant: "QueueStands", Package: "core/api", Profile: "share-groups"},
		{ID: QueueNotWoken, Name: "queue-not-woken", Origin: "released records do not wake waiting share fetches (KAFKA-19227)", Claim: "C19", Invariant: "QueueStands", Package: "core/api", Profile: "share-groups"},
		{ID: QueueReadsOpen, Name: "queue-reads-open", Origin: "a read_committed share group receives records of open transactions", Claim: "C19", Invariant: "GivenUncommitted", Package: "core/api", Profile: "share-groups"},
	}, logLossMutants()...)
}
