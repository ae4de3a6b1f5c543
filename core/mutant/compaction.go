package mutant

// Mutants of compaction. The tests of core/storage detect all of them. All omits CleanAboveCut,
// for which a replica must be truncated below its high watermark, which needs an unclean election.
const (
	TombstoneTooEarly ID = iota + 250
	ReplacedOutOfOrder
	KeysShareHash
	DeletionsStay
	ProducersLastRemoved
	ReplacedGoesEarly
	CleanAboveCut
)

// compactionMutants lists those that the simulator detects.
func compactionMutants() []Entry {
	return []Entry{
		{ID: TombstoneTooEarly, Name: "tombstone-too-early", Origin: "a tombstone is removed in the first pass, so a slow consumer keeps the deleted key (KAFKA-4529)", Claim: "C12", Invariant: "DeletionGoneEarly", Package: "core/storage", Profile: "single"},
		{ID: ReplacedOutOfOrder, Name: "replaced-out-of-order", Origin: "segments are replaced from newest to oldest, and a crash leaves an old value without its tombstone", Claim: "C12", Invariant: "DeletedKeyBack", Package: "core/storage", Profile: "compaction"},
		{ID: KeysShareHash, Name: "keys-share-hash", Origin: "keys are compared by a four-bit hash, so one replaces another (why Kafka's offset map uses MD5)", Claim: "C12", Invariant: "CompactionLostKey", Package: "core/storage", Profile: "compaction"},
		{ID: DeletionsStay, Name: "deletions-stay", Origin: "a tombstone's delete horizon is never set, so it is retained forever (KAFKA-8522 class)", Claim: "C12", Invariant: "CompactionUndone", Package: "core/storage", Profile: "compaction"},
		{ID: ProducersLastRemoved, Name: "producers-last-removed", Origin: "compaction removes a producer's last batch, so a new replica lacks its sequence number (KAFKA-5490)", Claim: "C3", Invariant: "UnlikeModel", Package: "core/storage"},
		{ID: ReplacedGoesEarly, Name: "replaced-deleted-early", Origin: "a compacted segment's old file is deleted before a checkpoint has the new one (rule J12)", Claim: "C2", Invariant: "NeededDataDestroyed", Package: "core/storage", Profile: "compaction"},
	}
}
