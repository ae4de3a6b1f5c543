package simulate

import (
	"regexp"
	"strings"
	"testing"

	"barnabas/sim"
)

func TestScenariosAreListedAndWrongOnesRejected(t *testing.T) {
	p, code := runSim("--scenario help")
	if lines := strings.Count(p.Out.String(), "\n"); code != 0 || lines != len(sim.Scenarios()) || !strings.Contains(p.Out.String(), "\ncosts-leaks ") {
		t.Errorf("exit %d:\n%s", code, p.Out.String())
	}
	for words, want := range map[string]string{
		"--scenario costs-leeks":               `unknown scenario "costs-leeks"; did you mean costs-leaks`,
		"--scenario cost":                      `unknown scenario "cost"`,
		"--scenario costs --brokers 3":         "--scenario cannot be used with --brokers",
		"--scenario costs --profile no-faults": "--scenario cannot be used with --profile",
	} {
		if p, code := runSim(words); code != 2 || !strings.Contains(p.Err.String(), want) {
			t.Errorf("%s: exit %d: %s", words, code, p.Err.String())
		}
	}
}

func TestShareGroupsIsAnAliasOfQueues(t *testing.T) {
	digest := func(name string) string {
		p, _ := runSim("--seed 1 --output json --scenario " + name)
		return regexp.MustCompile(`"digest":"\w+"`).FindString(p.Out.String())
	}
	if got, want := digest("share-groups-members"), digest("queues-members"); got != want || got == "" {
		t.Errorf("digest of share-groups-members: got %q, want %q", got, want)
	}
}
