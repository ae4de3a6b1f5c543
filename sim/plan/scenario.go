package plan

// Scenario is one scenario of a run (package sim/scenario). It has a cluster of its own, so no other line of the plan matters to it.
type Scenario struct {
	Name string
	Seed uint64 // decides everything in it
}

// HasOnlyScenarios says whether nothing happens in the plan's own cluster, so that a run can do without it.
func (p *Plan) HasOnlyScenarios() bool {
	return len(p.Scenarios) > 0 && len(p.Clients) == 0 && len(p.Faults) == 0
}
