// Package budget keeps faults within what brokers must tolerate (rule O3). It knows no kind of
// fault, only effects, and either allows an effect or names the reason why not.
//
// A fault is admitted with everything that it may do, and then asks again before each harmful step,
// because the cluster may have changed. rules.go lists all reasons.
package budget

import (
	"barnabas/core/task"
	"barnabas/sim/internal/checks/excuse"
)

// Budget is the fault budget of one run.
type Budget struct {
	*Obligations
	Causes *excuse.Table

	// Planned is what any of the plan's faults may do.
	Planned Harm
	// ToleratesLostRecords is set if the models of the workloads can forget unsynced records.
	ToleratesLostRecords bool
	// Reserved is what no fault may do until the operator's action ends.
	Reserved Harm

	// mayBeRemovedUntil is until when a requested reassignment may begin to remove each replica.
	mayBeRemovedUntil map[namedReplica]task.Instant
}

// Reason says why an effect is not allowed now. It is empty if the effect is allowed.
type Reason string

// Admit decides whether a fault that may do the harm can begin.
func (u *Budget) Admit(harm Harm) Reason {
	if harm&u.Reserved != 0 {
		return operatorNeedsIt
	}
	if harm&(TakesDirectory|FailsSync|Misconfigures|NeedsDirectories) != 0 {
		return u.Check(Effect{Harm: addsLoss | harm&MayFence})
	}
	return u.Check(Effect{Harm: addsDisruption | harm&MayFence})
}

// Check decides whether a step with the effect can be taken now. It may choose other keepers for
// damaged batches, and it sets the keeper of Effect.Damage.
func (u *Budget) Check(e Effect) Reason {
	if e.has(DropsUnsynced) && e.Broker.SurvivesPowerLoss() {
		e.Harm &^= DropsUnsynced
	}
	if !u.IsCluster() && e.has(DropsUnsynced|FailsSync) {
		e.Harm = DropsAllUnsynced
	}
	for _, r := range rulesOfAnyRun {
		if e.has(r.harm) && r.holds(u, e) {
			return r.reason
		}
	}
	for _, r := range rulesOfClusters {
		if u.IsCluster() && e.has(r.harm) && r.holds(u, e) {
			return r.reason
		}
	}
	return ""
}
