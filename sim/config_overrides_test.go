package sim

import (
	"strings"
	"testing"
	"time"

	"barnabas/sim/plan"
)

func TestOverridesReplaceGeneratedConfigs(t *testing.T) {
	set := []plan.Setting{{Name: "durability", Value: "fsync"}, {Name: "log.cleaner.enable", Value: " False"}, {Name: "durability", Value: "replicated"}}
	for _, profile := range []string{"swarm", "transactions", "share-groups"} {
		for seed := range uint64(10) {
			p := Draw(Options{Seed: seed, Virtual: 10 * time.Second, Profile: profile, Set: set})
			if p.Value("durability") != "replicated" || p.Value("log.cleaner.enable") != "false" || len(p.Scenarios) > 0 {
				t.Fatalf("%s seed %d: got configs %v and scenarios %v", profile, seed, p.Settings, p.Scenarios)
			}
		}
	}
}

func TestInvalidOverridesAreNamed(t *testing.T) {
	for pair, want := range map[string]string{
		"durabilty=fsync":       "durabilty",
		"durability=never":      "is not one of",
		"node.id=7":             `"node.id" cannot be overridden`,
		"log.retention.hours=1": "log.retention.ms",
		"num.io.threads=8":      "num.io.threads",
	} {
		name, value, _ := strings.Cut(pair, "=")
		v := Run(Options{Virtual: time.Second, Set: []plan.Setting{{Name: name, Value: value}}}).Violations
		if len(v) != 1 || v[0].Invariant != BadOptions || !strings.Contains(v[0].Detail, want) || !strings.Contains(v[0].Detail, name) {
			t.Errorf("%s: got %v, want BadOptions with %q", pair, v, want)
		}
	}
}
