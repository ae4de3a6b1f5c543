package sim

import (
	"barnabas/sim/internal/faults/disaster"
	"barnabas/sim/internal/faults/nemesis"
	"barnabas/sim/internal/generate/rng"
)

// runDisasters runs each of the plan's disasters from the final state of the run. A disaster also
// gives a run in which a broker waits for the operator its final read. In black-box mode it reports
// only panics, and runs so that the digest is the same.
func (s *simulation) runDisasters() {
	o := s.options
	if s.aborted || o.Costs || o.Weakness != "" || s.variant.givesUp("RemainingCopyLost") {
		return
	}
	origin := disaster.Origin{Cluster: s.machines, Layout: nemesis.LayoutOf(s.Plan), Checks: s.checks, AwaitsOperator: s.nemesis.HasGivenUp}
	if s.scenario != nil {
		origin.NodeConfigs = s.scenario.nodeConfigs
	}
	for _, seed := range s.Plan.Disasters {
		if len(s.result.Violations) > 0 {
			return
		}
		s.machines.Tracef("disaster %d begins on a copy of the cluster", seed)
		s.kernel.Note(disaster.Run(origin, s.kernel.Random.Sub(rng.StreamDisaster, seed)))
		s.result.EndedEarly = s.result.EndedEarly && o.BlackBox
	}
}
