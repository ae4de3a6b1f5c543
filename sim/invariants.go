package sim

import (
	"strings"

	"barnabas/linearizability"
)

// invariantPackages returns every invariant there is, with the folder of the package that judges it, below the module.
func invariantPackages() map[string]string {
	all := make(map[string]string)
	add := func(dir, invariants string) {
		for _, name := range strings.Fields(invariants) {
			all[name] = dir
		}
	}
	add("sim", `EpochMonotone EndsInOrder HighWatermarkStable HighWatermarkMonotone LeaderAppendOnly
		LedInOldEpoch HighWatermarkBacked RecoveredCoversPromised LogStructure CleanStop DigestMismatch Liveness TaskIdle OverBudget Standstill ClosedWithoutReason`)
	add("sim", `CloneRegistered`)
	add("sim", `DurableWhenSaid RefusalNamesPlace RefusedRecoverable DeletedRecordsStay`)
	add("sim", `CommittedMetadata CommittedByMajority OneController OneLeader LeaderHasCommitted InSyncHasCommitted GoesOnWithout MetadataAgree KeptForNobody StableEndMonotone LostWithoutReason TookTooLong FollowersAsTold`)
	add("sim/ledger", `CompactedRecordChanged CompactionLostKey DeletedKeyBack DeletionGoneEarly`)
	add("sim/client", `CompactionUndone`)
	add("sim/ledger", `AckedOnDisk LostWrite InconsistentOffset Duplicate Order NeverWritten ProducerIDReused
		StartWithoutReason DeletedRecordsBack OffsetOfTimestamp
		GenerationMonotone OneOwner TwoActive FencedCommit GroupSkipped AssignmentLost`)
	add("sim/client", `Skipped ReadAboveHighWatermark CorruptBatch UnexpectedError WrongAnswer StartAboveHighWatermark DeletedTopicServes
		ReadAboveStableEnd RefusedWithoutReason ForbiddenServed RightRefused StrangerServed UserRefused RecordsWithheld
		QuotaExceeded ThrottledWithoutQuota`)
	add("sim/client", `QueueLost TwoHolders DoneAgain CountFell TriedTooOften QueueStands GivenUncommitted`)
	add("sim/scenario", `UnlikeModel NotInTime CostsTooMuch ForwardedUnauthorized IdentityConfused`)
	for _, a := range linearizability.Anomalies() {
		add("linearizability", a.String())
	}
	// What the broker itself notices: its own checks, wherever they stand.
	add("core", `Panic BrokerStarts BrokerFailed MetadataApplies StateFits`)
	return all
}

// OracleIn returns the folder of the package that judges the invariant, or "" for one that does not exist.
func OracleIn(invariant string) string { return invariantPackages()[invariant] }

// SeenByClients says whether clients alone saw it: one in an answer, or the judge of histories in all of them together.
func SeenByClients(invariant string) bool {
	in := OracleIn(invariant)
	return in == "linearizability" || in == "sim/client" || in == "sim/scenario"
}

// Outside says whether the invariant is judged outside the package: neither in it, nor below or above it.
func Outside(invariant, dir string) bool {
	in := OracleIn(invariant)
	return in != "" && !strings.HasPrefix(dir+"/", in+"/") && !strings.HasPrefix(in+"/", dir+"/")
}
