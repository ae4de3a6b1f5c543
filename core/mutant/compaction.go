package mutant

// The mutants of compaction. Those that simulated worlds find are in the museum; the tests of core/storage find all of them. The other three
// need more than these worlds have:
//   - ProducersLastRemoved: a replica that copied the log anew has to lead, and be sent a batch again that only it does not know.
//   - ReplacedGoesEarly: the commit that replaced a segment has to rot before the next checkpoint. Compacted topics have no judge who could
//     tell what such damage excuses.
//   - CleanAboveCut: a replica has to be cut below its high watermark. Nobody who lacks what was committed is elected there.
const (
	TombstoneTooEarly ID = iota + 250
	ReplacedOutOfOrder
	KeysShareHash
	DeletionsStay
	ProducersLastRemoved
	ReplacedGoesEarly
	CleanAboveCut
)

// compactionMutants describes those that are found.
func compactionMutants() []Entry {
	return []Entry{
		{ID: TombstoneTooEarly, Name: "tombstone-too-early", Origin: "the record that deletes a key goes with the first pass, and who reads slowly keeps the key (KAFKA-4529)", Claim: "C12", Invariant: "DeletionGoneEarly", Package: "core/storage", Profile: "single"},
		{ID: ReplacedOutOfOrder, Name: "replaced-out-of-order", Origin: "segments are replaced from the newest to the oldest, and a crash leaves an older value without what deleted it", Claim: "C12", Invariant: "DeletedKeyBack", Package: "core/storage", Profile: "compaction"},
		{ID: KeysShareHash, Name: "keys-share-hash", Origin: "keys are told apart by a hash of four bits, and one replaces another (why Kafka's offset map takes MD5)", Claim: "C12", Invariant: "CompactionLostKey", Package: "core/storage", Profile: "compaction"},
		{ID: DeletionsStay, Name: "deletions-stay", Origin: "the time of a record that deletes a key never begins to run, so that it stays for ever (KAFKA-8522 class)", Claim: "C12", Invariant: "CompactionUndone", Package: "core/storage", Profile: "compaction"},
	}
}
