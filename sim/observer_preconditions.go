package sim

import (
	"cmp"

	"barnabas/core"
	"barnabas/core/config"
	"barnabas/core/env"
	"barnabas/core/record"
	"barnabas/core/replica"
	"barnabas/sim/internal/checks/precondition"
	"barnabas/sim/internal/checks/violation"
	"barnabas/sim/internal/faults/machine"
	"barnabas/sim/plan"
)

// preconditionPackage checks the invariants whose violation has done no harm yet.
const preconditionPackage = "sim/internal/checks/precondition"

// checksPreconditions reports whether a run has the checks of package precondition. Runs that test
// other checks or measure costs do not, nor do lean plans and large clusters.
// Neither does a mutant's plan that expects another violation, which these checks would preempt.
func checksPreconditions(p *plan.Plan, o Options) bool {
	only := cmp.Or(o.onlyInvariant(), expectedOfMutant(p))
	testsOtherChecks := o.BlackBox || o.Weakness != "" || only != "" && violation.FindInvariant(only).Package != preconditionPackage
	return !testsOtherChecks && !o.Costs && !p.Lean && !o.skipsReplicationModel
}

// connectPreconditions adds the checks of package precondition to the hooks of the process.
func (p *process) connectPreconditions(e *env.Env, o *core.Options) {
	s := p.sim
	if s.preconditions == nil {
		return
	}
	host := s.hosts[p.Broker]
	checks := s.preconditions.Watch(p.Broker.Broker, e.Loop.Now, precondition.Host{
		Wall: e.Clock.Wall, Config: func() *config.Settings { return host.config },
	})
	host.preconditions, e.Network = checks, checks.WatchResponses(e.Network)
	o.ControllerObserver, o.WireObserver = checks, checks
	o.OnCoordinatorLoaded, o.OnMemberRemoved = checks.OnCoordinatorLoaded, checks.OnMemberRemoved
	onAppend, onCommitted := o.OnAppend, o.OnCommitted
	o.OnAppend = func(r *replica.Partition, base record.Offset, batch []byte) {
		checks.OnAppend(r, base, batch)
		onAppend(r, base, batch)
	}
	o.OnCommitted = func(batch []byte) {
		checks.OnMetadataCommitted(batch)
		onCommitted(batch)
	}
	if o.ReplicaObserver != nil {
		o.ReplicaObserver = checks.ObserveReplicas(o.ReplicaObserver)
	}
}

// preconditionsOf returns the checks of the broker's running process, or nil.
func (s *simulation) preconditionsOf(b *machine.Broker) *precondition.Process {
	if b.Process == nil {
		return nil
	}
	return s.hosts[b].preconditions
}
