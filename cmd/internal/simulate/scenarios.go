package simulate

import (
	"fmt"
	"slices"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
)

// resolveScenario rejects an unknown --scenario and the flags that conflict with it. It accepts
// share-groups as an alias of the name prefix queues.
func (f *runFlags) resolveScenario(p *runner, c *campaign) error {
	if f.scenario == "" {
		return nil
	}
	for _, other := range []string{"profile", "brokers", "clients"} {
		if f.set.Changed(other) && (other != "profile" || f.profile != defaultProfile) {
			return cli.Usagef("--scenario cannot be used with --%s, because a scenario defines its own cluster", other)
		}
	}
	var names []string
	for _, s := range p.extensions.AllScenarios() {
		names = append(names, s.Name)
	}
	for _, prefix := range []string{f.scenario, strings.Replace(f.scenario, "share-groups", "queues", 1)} {
		if slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name+"-", prefix+"-") }) {
			c.scenario = prefix
			return nil
		}
	}
	return cli.Usagef("unknown scenario %q; did you mean %s? (--scenario help lists them)", f.scenario, config.Nearest(f.scenario, names))
}

func (p *runner) listScenarios() int {
	var b strings.Builder
	for _, s := range p.extensions.AllScenarios() {
		fmt.Fprintf(&b, "%-28s %s\n", s.Name, s.Doc)
	}
	return p.Print(b.String())
}
