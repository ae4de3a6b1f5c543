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
		{ID: QueueStartUnwritten, Name: "queue-start-unwritten", Origin: "a share group begins with the newest records, its leader dies before the first acknowledgement, and the next one begins with newer ones", Claim: "C19", Invariant: "QueueLost", Package: "core/share", Profile: "queues", Test: "core/api TestTheStartOfAShareGroupOutlivesItsLeader"},
		{ID: QueueResetForgotten, Name: "queue-reset-forgotten", Origin: "a share group is reset, and a leader that remembers the former state goes on with that (KAFKA-20910)", Claim: "C19", Invariant: "QueueStands", Package: "core/api", Profile: "queues"},
		{ID: QueueWriteAssumed, Name: "queue-write-assumed", Origin: "an acknowledgement is confirmed though nobody has answered that it is written", Claim: "C19", Invariant: "DoneAgain", Package: "core/api", Loss: true, Profile: "queues"},
		{ID: FormerQueueWrites, Name: "former-queue-writes", Origin: "a leader that was replaced confirms what the next one gives out again", Claim: "C19", Invariant: "DoneAgain", Package: "core/share", Loss: true, Profile: "queues", Test: "core/api TestALeaderThatWasReplacedConfirmsNothing"},
		{ID: QueueGrownAtLatest, Name: "queue-grown-at-latest", Origin: "a share group that began with the newest records begins so in each new partition, too, and passes its first records over (KAFKA-20742)", Claim: "C19", Invariant: "QueueLost", Package: "core/group", Profile: "queues"},
		{ID: QueueBegunTwice, Name: "queue-begun-twice", Origin: "a request that begins a share group's state comes once more, and takes back what was confirmed since", Claim: "C19", Invariant: "DoneAgain", Package: "core/share", Loss: true, Profile: "queues"},
		{ID: QueueWritesOvertake, Name: "queue-writes-overtake", Origin: "a write of a share group's state arrives after a later one, and the group goes back to an earlier start", Claim: "C19", Invariant: "DoneAgain", Package: "core/share", Loss: true, Profile: "queues"},
		{ID: QueuePauseCounted, Name: "queue-pause-counted", Origin: "a leader stood still, and takes back what members had, though it could not hear them meanwhile", Claim: "C19", Invariant: "TwoHolders", Package: "core/share", Test: "core/share TestAPauseEndsNoLocks", Profile: "queues"},
		{ID: QueueTakenTwice, Name: "queue-taken-twice", Origin: "while a batch of a queue is read for one member, another one gets its records, and then the first does, too", Claim: "C19", Invariant: "TwoHolders", Package: "core/share", Profile: "queues"},
		{ID: QueueGapStands, Name: "queue-gap-stands", Origin: "a share group waits for somebody to do the end of a transaction, which holds no record", Claim: "C19", Invariant: "QueueStands", Package: "core/api", Profile: "queues"},
		{ID: QueueNotWoken, Name: "queue-not-woken", Origin: "records come back to a queue, and nobody tells the members that wait (KAFKA-19227)", Claim: "C19", Invariant: "QueueStands", Package: "core/api", Profile: "queues"},
		{ID: QueueReadsOpen, Name: "queue-reads-open", Origin: "a share group that reads committed records gets those of open transactions", Claim: "C19", Invariant: "GivenUncommitted", Package: "core/api", Profile: "queues"},
	}, logLossMutants()...)
}
