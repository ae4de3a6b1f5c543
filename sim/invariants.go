package sim

import (
	"strings"

	"barnabas/linearizability"
)

// invariantPackages maps every invariant to the package that checks it, as a directory relative to
// the module root.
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
	add("sim", `DurableWhenSaid FalseCorruption RefusalNamesPlace RefusedRecoverable DeletedRecordsStay`)
	add("sim", `CommittedMetadata CommittedByMajority OneController OneLeader LeaderHasCommitted InSyncHasCommitted GoesOnWithout MetadataAgree KeptForNobody StableEndMonotone LostWithoutReason TookTooLong FollowersAsTold`)
	add("sim/ledger", `CompactedRecordChanged CompactionLostKey DeletedKeyBack DeletionGoneEarly`)
	add("sim/client", `CompactionUndone`)
	add("sim/ledger", `AckedOnDisk LastCopyRemoved LostWrite InconsistentOffset Duplicate Order NeverWritten ProducerIDReused
		StartWithoutReason DeletedRecordsBack OffsetOfTimestamp
		GenerationMonotone OneOwner TwoActive FencedCommit GroupSkipped AssignmentLost`)
	add("sim/client", `Skipped ReadAboveHighWatermark CorruptBatch UnexpectedError WrongAnswer StartAboveHighWatermark DeletedTopicServes
		ReadAboveStableEnd RefusedWithoutReason ForbiddenServed RightRefused StrangerServed UserRefused RecordsWithheld
		QuotaExceeded ThrottledWithoutQuota`)
	add("sim/client", `QueueStands`)
	add("sim", `TieredLost TieredUncommitted ObjectChanged TieringStalled OrphanedObject`)
	add("sim/scenario", `UnlikeModel NotInTime CostsTooMuch ForwardedUnauthorized IdentityConfused`)
	for _, a := range linearizability.AllAnomalies() {
		add("linearizability", a.String())
	}
	// Failures that the broker detects itself, in any package of core.
	add("core", `Panic BrokerStarts BrokerFailed MetadataApplies StateFits`)
	return all
}

// weakerClasses maps the invariants that are not safety invariants to their class. Safety is the
// default, so that an invariant can take excuses only after it was listed here.
func weakerClasses() map[string]Class {
	all := map[string]Class{BadOptions: Harness}
	add := func(class Class, invariants string) {
		for _, name := range strings.Fields(invariants) {
			all[name] = class
		}
	}
	add(Progress, `Liveness GoesOnWithout QueueStands CompactionUndone NotInTime BrokerStarts RefusedRecoverable
		TieringStalled OrphanedObject`)
	add(Suspicion, `RefusedWithoutReason LostWithoutReason ClosedWithoutReason UnexpectedError BrokerFailed RecordsWithheld
		Standstill TookTooLong OverBudget CostsTooMuch TaskIdle KeptForNobody QuotaExceeded ThrottledWithoutQuota`)
	add(Suspicion, linearizability.LinearizabilityUnknown.String())
	return all
}

// ClassOf returns the class of the invariant, or "" if there is no such invariant.
func ClassOf(invariant string) Class {
	if class, ok := weakerClasses()[invariant]; ok || OracleIn(invariant) == "" {
		return class
	}
	return Safety
}

// OracleIn returns the directory of the package that checks the invariant, or "" if there is no
// such invariant.
func OracleIn(invariant string) string { return invariantPackages()[invariant] }

// SeenByClients reports whether the invariant is checked from client observations alone: a single
// response, or the history of all operations.
func SeenByClients(invariant string) bool {
	if invariant == linearizability.IllegalReplicationStep.String() || invariant == linearizability.ISRNotLinearizable.String() {
		return false
	}
	in := OracleIn(invariant)
	return in == "linearizability" || in == "sim/client" || in == "sim/scenario"
}

// Outside reports whether the invariant is checked outside the package in dir, its ancestors and
// its descendants.
func Outside(invariant, dir string) bool {
	in := OracleIn(invariant)
	return in != "" && !strings.HasPrefix(dir+"/", in+"/") && !strings.HasPrefix(in+"/", dir+"/")
}
