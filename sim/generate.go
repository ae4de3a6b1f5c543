package sim

import (
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/internal/generate/swarm"
	"barnabas/sim/plan"
)

// Profile is a named way to generate plans.
type Profile struct {
	Name string // the value for Options.Profile
	Doc  string
}

// Profiles returns all simulator profiles. A profile selects the workload and the faults of a run.
func Profiles() []Profile {
	var all []Profile
	for _, p := range swarm.Profiles() {
		all = append(all, Profile{Name: p.Name, Doc: p.Doc})
	}
	return all
}

// Generate generates the plan of a run. The plan is a function of the options Seed, Virtual, Profile,
// Scenario, Brokers, Clients, Redraws, Set and Variant, and of the names in Extensions. The plans of
// two variants differ only in the variant's name.
func Generate(o Options) *plan.Plan {
	e := &o.Extensions
	scenarios := e.Scenarios
	if o.Scenario != "" || len(scenarios) == 0 {
		scenarios = e.scenariosMatching(o.Scenario)
	}
	p := swarm.Generate(swarm.Options{
		Seed: o.Seed, Virtual: o.Virtual, Profile: o.Profile, Brokers: o.Brokers, Clients: o.Clients,
		Scenarios: scenarioNames(scenarios), SingleScenario: o.Scenario != "", Overrides: normalizeOverrides(o.Set),
		HasOwnScenarios: len(e.Scenarios) > 0, Redraws: o.Redraws,
	})
	p.Variant, p.Invariants, p.FaultSlots = o.Variant, e.invariantNames(), len(p.Faults)
	if p.HasOnlyScenarios() {
		return p
	}
	if o.Variant != "" && len(e.Scenarios) == 0 {
		p.Scenarios = nil
	}
	for i, w := range e.Workloads {
		p.Workloads = append(p.Workloads, plan.Workload{Name: w.Name, Seed: rng.ForSeed(o.Seed).Below(1<<32, rng.StreamOwnWorkloads, uint64(i))})
	}
	return p
}
