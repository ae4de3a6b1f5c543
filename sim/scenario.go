package sim

import (
	"slices"
	"strings"

	"barnabas/sim/internal/scenarios/access"
	"barnabas/sim/internal/scenarios/admin"
	"barnabas/sim/internal/scenarios/costs"
	"barnabas/sim/internal/scenarios/groups"
	"barnabas/sim/internal/scenarios/queues"
	"barnabas/sim/internal/scenarios/records"
	"barnabas/sim/internal/scenarios/replicas"
	"barnabas/sim/internal/scenarios/streams"
	"barnabas/sim/internal/scenarios/tiered"
	"barnabas/sim/internal/scenarios/transactions"
	"barnabas/sim/scenario"
)

// After the main cluster with its randomly timed faults, a run executes some scenarios (package
// scenario).

// Scenarios returns the built-in scenarios.
func Scenarios() []scenario.Scenario {
	return slices.Concat(records.All(), replicas.All(), groups.All(), transactions.All(), queues.All(), streams.All(), access.All(), admin.All(),
		costs.All(), tiered.All())
}

// AllScenarios returns the built-in scenarios, followed by e.Scenarios.
func (e *Extensions) AllScenarios() []scenario.Scenario { return append(Scenarios(), e.Scenarios...) }

func scenarioNames(all []scenario.Scenario) []string {
	return namesOf(all, func(s scenario.Scenario) string { return s.Name })
}

// scenariosMatching returns the scenario with this name or, failing that, those whose names start
// with it and a hyphen. "" matches all.
func (e *Extensions) scenariosMatching(name string) []scenario.Scenario {
	all := e.AllScenarios()
	if at := slices.IndexFunc(all, func(s scenario.Scenario) bool { return s.Name == name }); at >= 0 {
		return all[at : at+1]
	}
	return slices.DeleteFunc(all, func(s scenario.Scenario) bool { return name != "" && !strings.HasPrefix(s.Name, name+"-") })
}
