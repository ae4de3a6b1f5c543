package main

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/core/config"
	"barnabas/sim"
)

// checkScenario says what is wrong with --scenario.
func (f *simFlags) checkScenario() error {
	if f.scenario == "" {
		return nil
	}
	for _, other := range []string{"profile", "brokers", "clients"} {
		if f.set.Changed(other) && (other != "profile" || f.profile != defaultProfile) {
			return usagef("a scenario has a cluster of its own, so --scenario does not go with --%s", other)
		}
	}
	var names []string
	for _, s := range sim.Scenarios() {
		names = append(names, s.Name)
	}
	if slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name+"-", f.scenario+"-") }) {
		return nil
	}
	return usagef("there is no scenario %q; the nearest is %s (--scenario help lists them)", f.scenario, config.Nearest(f.scenario, names))
}

func (p *runner) listScenarios() int {
	var b strings.Builder
	for _, s := range sim.Scenarios() {
		fmt.Fprintf(&b, "%-28s %s\n", s.Name, s.Doc)
	}
	return p.print(b.String())
}
