package plan

// Scenario names a scenario to run (package sim/scenario). It has its own cluster, so the rest of
// the plan does not affect it.
type Scenario struct {
	Name string
	Seed uint64 // determines all its random choices
	// AllKnobs lets the seed shrink the knobs that change the size or timing of responses too.
	AllKnobs bool
	// HasDisaster adds a disaster on a copy of the scenario's cluster: always on a single broker, and
	// otherwise if Seed is a multiple of three.
	HasDisaster bool
}

func (l *lineScanner) scenario() Scenario {
	return Scenario{Name: l.name(), Seed: l.unsigned(1<<64 - 1), AllKnobs: l.accept("all-knobs"), HasDisaster: l.accept("disaster")}
}

// HasOnlyScenarios reports whether the plan's own cluster has nothing to do, so that a run can skip
// it.
func (p *Plan) HasOnlyScenarios() bool {
	return len(p.Scenarios) > 0 && len(p.Clients) == 0 && len(p.Faults) == 0 && len(p.Workloads) == 0
}
