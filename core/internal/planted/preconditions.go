package planted

import "barnabas/core/mutant"

// Mutants that take an irreversible step before its precondition holds. Most do harm only after a
// further fault.
var (
	AcknowledgedByLeaderAlone = declare(mutant.Entry{
		Name: "acknowledged-by-leader-alone", Claim: "C4", Invariant: "UnjustifiedResponse", Package: "core/replica",
		Profile: "cluster", Origin: "a retried acks=all batch is acknowledged once the leader has it",
	})
	CommitsBeforeEpochStored = declare(mutant.Entry{
		Name: "commits-before-epoch-stored", Claim: "C4", Invariant: "UnjustifiedReplicaStep", Package: "core/replica",
		Profile: "cluster", Origin: "a leader counts a follower that has not stored its leader epoch (rule S27)",
	})
	EpochStoredEarly = declare(mutant.Entry{
		Name: "epoch-stored-early", Claim: "C4", Invariant: "UnjustifiedReplicaStep", Package: "core/replica",
		Profile: "cluster", Origin: "a follower stores a leader epoch whose start it has not reached (rule S27)",
	})
	ReassignedLogUnconfirmed = declare(mutant.Entry{
		Name: "reassigned-log-unconfirmed", Claim: "C4", Invariant: "UnjustifiedReplicaStep", Package: "core/replica",
		Profile: "cluster", Origin: "a broker that was down deletes a reassigned log without asking its replicas (rule S16)",
	})
	CrashReportedClean = declare(mutant.Entry{
		Name: "crash-reported-clean", Claim: "C4", Invariant: "UnjustifiedReplicaStep", Package: "core",
		Profile: "cluster", Origin: "a broker registers as cleanly stopped whenever recovery finds no loss (rule S10)",
	})
	ReassignedWithoutHeartbeats = declare(mutant.Entry{
		Name: "reassigned-without-heartbeats", Claim: "C4", Invariant: "UnjustifiedMetadataChange", Package: "core/controller",
		Profile: "cluster", Origin: "a reassignment removes a replica although the remaining ones may be dead (rule S16)",
	})
	LoneMemberElected = declare(mutant.Entry{
		Name: "lone-member-elected", Claim: "C4", Invariant: "UnjustifiedMetadataChange", Package: "core/controller",
		Profile: "cluster", Origin: "a log comparison does not wait for a second member (rule S10)",
	})
	MetadataAcknowledgedEarly = declare(mutant.Entry{
		Name: "metadata-acknowledged-early", Claim: "C16", Invariant: "UnjustifiedResponse", Package: "core",
		Profile: "cluster", Origin: "the controller confirms a change before it is committed (rule S9)",
	})
	MarkerConfirmedEarly = declare(mutant.Entry{
		Name: "marker-confirmed-early", Claim: "C18", Invariant: "UnjustifiedTransactionStep", Package: "core/api",
		Profile: "transactions", Origin: "a marker is confirmed once the leader has it, so its transaction completes without it",
	})
	RevocationAssumed = declare(mutant.Entry{
		Name: "revocation-assumed", Claim: "C13", Invariant: "UnjustifiedGroupChange", Package: "core/group",
		Profile: "groups", Origin: "a heartbeat that omits the owned partitions counts as their revocation",
	})
	RebalanceTimerEarly = declare(mutant.Entry{
		Name: "rebalance-timer-early", Claim: "C13", Invariant: "UnjustifiedGroupChange", Package: "core/group",
		Profile: "groups", Origin: "a rebalance timeout expires while the members' responses still wait for a commit",
	})
	CleanEndNotLowered = declare(mutant.Entry{
		Name: "clean-end-not-lowered", Claim: "C12", Invariant: "UnjustifiedReplicaStep", Package: "core/replica",
		Origin: "a copy keeps its clean end when it continues from a less compacted leader (rule S33)",
	})
	ShareAckUnwritten = declare(mutant.Entry{
		Name: "share-ack-unwritten", Claim: "C19", Invariant: "UnjustifiedResponse", Package: "core/api",
		Profile: "share-groups", Origin: "an acknowledgement is confirmed together with the write that preceded it",
	})
)
