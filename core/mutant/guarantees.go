package mutant

// Mutants of guarantees above the storage layer, and of bugs that this simulator has found.
const (
	SequenceGapAccepted ID = iota + 100
	EpochNotRaised
	ProducerBlockReused
	CheckpointInCache
	RetentionTooEager
	StartNotJournalled
	ReadPastHighWatermark
	DeletionNotWritten
	RedoFromTheEnd
	ProduceReusedEarly
	CrowdedForgotten
	HeldGoesOnTwice
	SequencesEndEarly
)

func guaranteeMutants() []Entry {
	return []Entry{
		{ID: SequenceGapAccepted, Name: "sequence-gap-accepted", Origin: "a batch that overtakes its predecessor is accepted (KAFKA-5494 class; more than one request in flight)", Claim: "C5", Invariant: "Order", Package: "core/storage/internal/producers"},
		{ID: EpochNotRaised, Name: "epoch-not-raised", Origin: "a restarted broker stays leader in the same leader epoch (KAFKA-1211 class, rule S6)", Claim: "C7", Invariant: "LedInOldEpoch", Package: "core/controller"},
		{ID: ProducerBlockReused, Name: "producer-block-reused", Origin: "a producer ID block is allocated before it is durable, and allocated again after a restart (KIP-730)", Claim: "C8", Invariant: "ProducerIDReused", Package: "core/controller"},
		{ID: CheckpointInCache, Name: "checkpoint-in-cache", Origin: "a checkpoint found in the page cache is treated as durable, and the other one is overwritten", Claim: "C1", Invariant: "AckedOnDisk", Package: "core/storage/internal/journal", Loss: true},
		{ID: RetentionTooEager, Name: "retention-too-eager", Origin: "size-based retention deletes one segment too many", Claim: "C10", Invariant: "StartWithoutReason", Package: "core/storage"},
		{ID: StartNotJournalled, Name: "start-not-journalled", Origin: "a new log start offset is not journaled, so deleted records reappear (KAFKA-6188 class)", Claim: "C10", Invariant: "DeletedRecordsBack", Package: "core/storage"},
		{ID: ReadPastHighWatermark, Name: "read-past-high-watermark", Origin: "a consumer receives records that are durable only on the leader (KIP-101)", Claim: "C4", Invariant: "ReadAboveHighWatermark", Package: "core/api", Loss: true},
		{ID: DeletionNotWritten, Name: "deletion-not-written", Origin: "a topic deletion is acknowledged but never written", Claim: "C10", Invariant: "DeletedTopicServes", Package: "core/controller"},
		{ID: RedoFromTheEnd, Name: "redo-from-the-end", Origin: "redo starts where the checkpoint ended instead of where it began (the fuzzy checkpoints of ARIES)", Claim: "C1", Invariant: "AckedOnDisk", Package: "core/storage", Loss: true},
		{ID: ProduceReusedEarly, Name: "produce-reused-early", Origin: "a produce request's memory is reused before its response is encoded (the class of CVE-2026-35554, on the broker)", Claim: "C5", Invariant: "Duplicate", Package: "core/api", Loss: true},
		{ID: CrowdedForgotten, Name: "crowded-forgotten", Origin: "requests blocked by unread responses are not resumed when clients read them (a channel muted for lack of memory and never unmuted, KIP-72)", Claim: "C11", Invariant: "Liveness", Package: "core/wire"},
		{ID: HeldGoesOnTwice, Name: "held-goes-on-twice", Origin: "a request that waits for journal space is resumed again while it is yielding", Claim: "C5", Invariant: "Order", Package: "core/api", Test: "core/api TestBackpressureDoesNotResumeASuspendedRequest"},
		{ID: SequencesEndEarly, Name: "sequences-end-early", Origin: "sequence numbers wrap one too early, so a producer is rejected after 2^31 records", Claim: "C6", Invariant: "Liveness", Package: "core/storage/internal/producers"},
	}
}
