package sim

import (
	"slices"
	"strings"

	"barnabas/sim/scenario"
	"barnabas/sim/scenario/access"
	"barnabas/sim/scenario/admin"
	"barnabas/sim/scenario/costs"
	"barnabas/sim/scenario/groups"
	"barnabas/sim/scenario/queues"
	"barnabas/sim/scenario/records"
	"barnabas/sim/scenario/replicas"
	"barnabas/sim/scenario/streams"
	"barnabas/sim/scenario/transactions"
)

// After the main cluster with its randomly timed faults, a run executes some scenarios (package
// scenario).

// Scenarios returns all scenarios.
func Scenarios() []scenario.Scenario {
	return slices.Concat(records.All(), replicas.All(), groups.All(), transactions.All(), queues.All(), streams.All(), access.All(), admin.All(), costs.All())
}

// scenariosMatching returns the scenario with this name or, failing that, those whose names start
// with it and a hyphen. "" matches all.
func scenariosMatching(name string) []scenario.Scenario {
	all := Scenarios()
	if at := slices.IndexFunc(all, func(s scenario.Scenario) bool { return s.Name == name }); at >= 0 {
		return all[at : at+1]
	}
	return slices.DeleteFunc(all, func(s scenario.Scenario) bool { return name != "" && !strings.HasPrefix(s.Name, name+"-") })
}
