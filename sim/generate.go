package sim

import (
	"barnabas/sim/internal/swarm"
	"barnabas/sim/plan"
)

// Profile is a named way to generate plans.
type Profile struct {
	Name string
	Doc  string
}

// Profiles returns all profiles.
func Profiles() []Profile {
	var all []Profile
	for _, p := range swarm.Profiles() {
		all = append(all, Profile{Name: p.Name, Doc: p.Doc})
	}
	return all
}

// Draw generates the plan of a run. The plan is a function of the options Seed, Virtual, Profile,
// Scenario, Brokers and Clients.
func Draw(o Options) *plan.Plan {
	var scenarios []string
	for _, s := range scenariosMatching(o.Scenario) {
		scenarios = append(scenarios, s.Name)
	}
	return swarm.Generate(swarm.Options{
		Seed: o.Seed, Virtual: o.Virtual, Profile: o.Profile, Brokers: o.Brokers, Clients: o.Clients,
		Scenarios: scenarios, SingleScenario: o.Scenario != "",
	})
}
