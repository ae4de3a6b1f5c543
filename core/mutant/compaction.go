package mutant

// Mutants of compaction. The tests of core/storage detect all of them. All lists only those that
// the simulator detects too; the other three need conditions that it does not create:
//   - ProducersLastRemoved: a replica that replicated its log again must become leader, and then
//     receive a retried batch that only it does not recognize.
//   - ReplacedGoesEarly: the journal commit that replaced a segment must become corrupt before the
//     next checkpoint. No checker can tell which losses such corruption justifies in a compacted
//     topic.
//   - CleanAboveCut: a replica must be truncated below its high watermark, which needs an unclean
//     election.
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
		{ID: TombstoneTooEarly, Name: "tombstone-too-early", Origin: "the record that deletes a key goes with the first pass, and who reads slowly keeps the key (KAFKA-4529)", Claim: "C12", Invariant: "DeletionGoneEarly", Package: "core/storage", Profile: "single"},
		{ID: ReplacedOutOfOrder, Name: "replaced-out-of-order", Origin: "segments are replaced from the newest to the oldest, and a crash leaves an older value without what deleted it", Claim: "C12", Invariant: "DeletedKeyBack", Package: "core/storage", Profile: "compaction"},
		{ID: KeysShareHash, Name: "keys-share-hash", Origin: "keys are told apart by a hash of four bits, and one replaces another (why Kafka's offset map takes MD5)", Claim: "C12", Invariant: "CompactionLostKey", Package: "core/storage", Profile: "compaction"},
		{ID: DeletionsStay, Name: "deletions-stay", Origin: "the time of a record that deletes a key never begins to run, so that it stays for ever (KAFKA-8522 class)", Claim: "C12", Invariant: "CompactionUndone", Package: "core/storage", Profile: "compaction"},
	}
}
