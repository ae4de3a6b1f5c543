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
			p := Generate(Options{Seed: seed, Virtual: 10 * time.Second, Profile: profile, Set: set})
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

		"default.replication.factor=30": "exceeds the number of brokers",
	} {
		name, value, _ := strings.Cut(pair, "=")
		v := Run(Options{Virtual: time.Second, Set: []plan.Setting{{Name: name, Value: value}}}).Violations
		if len(v) != 1 || v[0].Invariant != BadOptions || !strings.Contains(v[0].Detail, want) || !strings.Contains(v[0].Detail, name) {
			t.Errorf("%s: got %v, want BadOptions with %q", pair, v, want)
		}
	}
}

// With automatic creation disabled, the plan's topics must exist even if no topic model runs.
func TestOverridesMayDisableTopicCreation(t *testing.T) {
	for _, brokers := range []int{1, 3} {
		p := Generate(Options{
			Seed: 1, Virtual: time.Second, Brokers: brokers, Clients: 2, Profile: "no-faults",
			Set: []plan.Setting{{Name: "auto.create.topics.enable", Value: "false"}},
		})
		for i := range p.Clients {
			p.Clients[i].TopicOwners = nil
		}
		if r := RunPlan(p, Options{}); len(r.Violations) > 0 || r.Acked == 0 {
			t.Errorf("%d brokers: got violations %v and %d acknowledged batches", brokers, r.Violations, r.Acked)
		}
	}
}

func TestNoTopicChurnIfDeletionIsDisabled(t *testing.T) {
	set := []plan.Setting{{Name: "delete.topic.enable", Value: "false"}}
	for seed := range uint64(10) {
		for _, c := range Generate(Options{Seed: seed, Virtual: time.Second, Brokers: 1, Set: set}).Clients {
			if len(c.Churns) > 0 {
				t.Errorf("seed %d: client %d must delete a topic", seed, c.ID)
			}
		}
	}
}
