package mutant

// Mutants that exceed the memory budget, put one client's cost on another, or reuse the epochs of a
// lost history.
const (
	CompactionBuffersBatch ID = iota + 3200
	CompactionBuffersSegment
	SlowConsumersTakeReserve
	NewConsumerQueues
	RemoteReadersShareQueue
	RecoveryReusesEpochs
	RecoveryIgnoresClock
)

func budgetMutants() []Entry {
	return []Entry{
		{ID: CompactionBuffersBatch, Name: "compaction-buffers-batch", Origin: "compaction holds a whole decompressed batch in memory", Claim: "C11", Invariant: "CostsTooMuch", Package: "core/storage"},
		{ID: CompactionBuffersSegment, Name: "compaction-buffers-segment", Origin: "compaction holds the output of a whole segment in memory", Claim: "C11", Invariant: "CostsTooMuch", Package: "core/storage"},
		{ID: SlowConsumersTakeReserve, Name: "slow-consumers-take-reserve", Origin: "all requests wait once slow consumers have filled the response memory", Claim: "C11", Invariant: "WrongAnswer", Package: "core/wire"},
		{ID: NewConsumerQueues, Name: "new-consumer-queues", Origin: "a new consumer's first large batch waits behind all slow consumers", Claim: "C11", Invariant: "WrongAnswer", Package: "core/wire"},
		{ID: RemoteReadersShareQueue, Name: "remote-readers-share-queue", Origin: "a remote read waits until slow consumers have finished their chunks", Claim: "C11", Invariant: "CostsTooMuch", Package: "core/tier"},
		{ID: RecoveryReusesEpochs, Name: "recovery-reuses-epochs", Origin: "a rebuilt quorum reuses the leader epochs of an absent broker, whose records then pass for the leader's", Claim: "C4", Invariant: "WrongAnswer", Package: "core/metadata"},
		{ID: RecoveryIgnoresClock, Name: "recovery-ignores-clock", Origin: "two recoveries from the same backup choose the same epochs", Claim: "C4", Invariant: "WrongAnswer", Package: "core/metadata"},
	}
}
