package simulate

import (
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"barnabas/sim"
)

func TestScenariosAreListedAndWrongOnesRefused(t *testing.T) {
	p, code := runSim("--scenario help")
	if lines := strings.Count(p.Out.String(), "\n"); code != 0 || lines != len(sim.Scenarios()) || !strings.Contains(p.Out.String(), "\ncosts-leaks ") {
		t.Errorf("exit %d:\n%s", code, p.Out.String())
	}
	for words, want := range map[string]string{
		"--scenario costs-leeks":          `unknown scenario "costs-leeks"; did you mean costs-leaks`,
		"--scenario cost":                 `unknown scenario "cost"`,
		"--scenario costs --brokers 3":    "--scenario cannot be used with --brokers",
		"--scenario costs --profile calm": "--scenario cannot be used with --profile",
	} {
		if p, code := runSim(words); code != 2 || !strings.Contains(p.Err.String(), want) {
			t.Errorf("%s: exit %d: %s", words, code, p.Err.String())
		}
	}
}

func TestShareGroupsIsAnAliasOfQueues(t *testing.T) {
	for alias, want := range map[string]string{"share-groups": "queues", "share-groups-members": "queues-members"} {
		f, c := runFlags{scenario: alias, set: pflag.NewFlagSet("run", pflag.ContinueOnError)}, campaign{}
		if err := f.resolveScenario(&runner{}, &c); err != nil || c.scenario != want {
			t.Errorf("--scenario %s: got %q and error %v, want %q", alias, c.scenario, err, want)
		}
	}
}
