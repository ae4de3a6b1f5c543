package sim

import (
	"cmp"

	"barnabas/sim/internal/swarm"
	"barnabas/sim/plan"
)

// Profile is a named way to generate plans. Options.Profile accepts both of its names, and they
// generate the same plans.
type Profile struct {
	Name string // the name that the simulator profile was first released with; it never changes
	Doc  string
	// PreferredName is the name to show in lists and help, such as "no-faults" for "calm". It
	// equals Name unless the profile has been renamed.
	PreferredName string
}

// Profiles returns all simulator profiles. A profile selects the workload and the faults of a run.
func Profiles() []Profile {
	var all []Profile
	for _, p := range swarm.Profiles() {
		all = append(all, Profile{Name: cmp.Or(p.FormerName, p.Name), Doc: p.Doc, PreferredName: p.Name})
	}
	return all
}

// Draw generates the plan of a run. The plan is a function of the options Seed, Virtual, Profile,
// Scenario, Brokers, Clients and Set.
func Draw(o Options) *plan.Plan {
	var scenarios []string
	for _, s := range scenariosMatching(o.Scenario) {
		scenarios = append(scenarios, s.Name)
	}
	return swarm.Generate(swarm.Options{
		Seed: o.Seed, Virtual: o.Virtual, Profile: o.Profile, Brokers: o.Brokers, Clients: o.Clients,
		Scenarios: scenarios, SingleScenario: o.Scenario != "", Overrides: normalizeOverrides(o.Set),
	})
}
