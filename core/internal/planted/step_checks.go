package planted

import "barnabas/core/mutant"

// Mutants of corrupt replicas. The other replicas hide most of them from clients.
var (
	CorruptionUnreported = declare(mutant.Entry{
		Name: "corruption-unreported", Claim: "C4", Invariant: "UnjustifiedReplicaStep", Package: "core/replica",
		Profile: "corruption",
		Origin:  "heartbeats omit a corrupt replica, so the controller may prefer it to an intact one (rule S11)",
	})
	TruncatedAtCorruption = declare(mutant.Entry{
		Name: "truncated-at-corruption", Claim: "C4", Invariant: "UnjustifiedReplicaStep", Package: "core/replica",
		Profile: "corruption",
		Origin:  "a follower truncates its log at a corrupt range instead of repairing it (rule S12)",
	})
	RepairUnwritten = declare(mutant.Entry{
		Name: "repair-unwritten", Claim: "C4", Invariant: "UnjustifiedReplicaStep", Package: "core/storage",
		Profile: "corruption",
		Origin:  "a corrupt range comes online although no batch was written into it (rule S12)",
	})
	LossWithoutConsent = declare(mutant.Entry{
		Name: "loss-without-consent", Claim: "C10", Invariant: "UnjustifiedReplicaStep", Package: "core/storage",
		Profile: "corruption",
		Origin:  "a replica gives up a corrupt range without an operator (rule S32)",
	})
	MisplacedBatchServed = declare(mutant.Entry{
		Name: "misplaced-batch-served", Claim: "C5", Invariant: "UnjustifiedResponse", Package: "core/storage",
		Profile: "corruption",
		Origin:  "a batch with a valid CRC is served whatever its base offset and leader epoch (rule J43)",
	})
)

// Mutants of what the journal and its checkpoints store. They do harm only after a crash.
var (
	DurabilityUnjournaled = declare(mutant.Entry{
		Name: "durability-unjournaled", Claim: "C4", Invariant: "JournalInconsistent", Package: "core/storage",
		Origin: "a start does not journal its durability, so the next one may overlook a loss (rule J17)",
	})
	IndexPrefixUncommitted = declare(mutant.Entry{
		Name: "index-prefix-uncommitted", Claim: "C5", Invariant: "JournalInconsistent", Package: "core/storage",
		Profile: "cluster",
		Origin:  "a checkpoint saves index entries above the high watermark, which outlive a truncation (rule J19)",
	})
	FloorAboveWatermark = declare(mutant.Entry{
		Name: "floor-above-watermark", Claim: "C4", Invariant: "UnjustifiedReplicaStep", Package: "core/storage",
		Profile: "cluster",
		Origin:  "a log journals its end as its floor, so a restart takes its tail for committed (rule J21)",
	})
	CaughtUpEpochUnjournaled = declare(mutant.Entry{
		Name: "caught-up-epoch-unjournaled", Claim: "C4", Invariant: "UnjustifiedReplicaStep", Package: "core/storage",
		Profile: "cluster",
		Origin:  "only checkpoints store the caught-up epoch, so a crash lowers a replica's rank (rule J21)",
	})
	DamagedJournalRemoved = declare(mutant.Entry{
		Name: "damaged-journal-removed", Claim: "C1", Invariant: "RemainingCopyLost", Package: "core/storage",
		Origin: "a rebuild does not keep the damaged journal, so it cannot start over after a crash (rule J40)",
	})
	QuietLogUnwritten = declare(mutant.Entry{
		Name: "quiet-log-unwritten", Claim: "C1", Invariant: "CommitUnprotected", Package: "core/storage",
		Origin: "the records of a quiet broker stay only in its journal (rule J41)",
	})
)

// Mutants of requests and responses.
var (
	ResponseReleasedEarly = declare(mutant.Entry{
		Name: "response-released-early", Claim: "C5", Invariant: "UnjustifiedResponse", Package: "core/wire",
		Origin: "the batches of a response are released before they are sent (rule A3)",
	})
	ProducerLimitExceeded = declare(mutant.Entry{
		Name: "producer-limit-exceeded", Claim: "C3", Invariant: "UnjustifiedReplicaStep", Package: "core/replica",
		Profile: "scenarios",
		Origin:  "a leader admits one producer more than producer.state.max.entries (rule A6)",
	})
	WrongRecipientServed = declare(mutant.Entry{
		Name: "wrong-recipient-served", Claim: "C6", Invariant: "UnjustifiedRequestStart", Package: "core/wire",
		Profile: "cluster",
		Origin:  "a node serves a request that names another node (rule T8)",
	})
)
