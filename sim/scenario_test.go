package sim

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core"
	"barnabas/fuzz/sample"
	"barnabas/sim/plan"
	"barnabas/sim/scenario"
)

// This runs scenarios with one seed. CI runs all of them with more.
func TestEveryScenarioIsCleanAndHasOneDigest(t *testing.T) {
	name, seen := regexp.MustCompile(`^[a-z]+(-[a-z]+)+$`), make(map[string]bool)
	limit := sample.Size(t, 24, len(Scenarios()))
	for i, s := range Scenarios() {
		if !name.MatchString(s.Name) || seen[s.Name] || s.Doc == "" {
			t.Errorf("scenario %q needs a unique name that starts with its package name, and a description", s.Name)
		}
		if seen[s.Name] = true; i >= limit || !isSampled(i, 12) {
			continue
		}
		r := Run(Options{Seed: 1, Virtual: time.Minute, Scenario: s.Name, Twice: true})
		for _, v := range r.Violations {
			t.Errorf("%s: %s\ngo run ./cmd/barnabas sim run --scenario %s --seed 1", v.Invariant, v.Detail, s.Name)
		}
		if r.Events == 0 {
			t.Errorf("%s ran no events", s.Name)
		}
	}
}

func TestIntendedAnomaliesAreNoFindings(t *testing.T) {
	r := Run(Options{Seed: 1, Virtual: time.Minute, Scenario: "replicas-rebuilt-quorum"})
	if len(r.Violations) > 0 || len(r.Findings) > 0 || r.History != nil {
		t.Errorf("got violations %v, %d findings and a history (%t), want none", r.Violations, len(r.Findings), r.History != nil)
	}
}

func TestSeedsOfTheSwarmTakeTurnsWithAllScenarios(t *testing.T) {
	sample.Skip(t)
	const each, eachTiered, eachOfArea = 18, 18, 12 // scenarios per virtual minute
	plays, all := make(map[string]int), Scenarios()
	for seed := range uint64(len(all)) {
		for _, s := range Generate(Options{Seed: 100 + seed, Virtual: time.Minute, Profile: "swarm"}).Scenarios {
			plays[s.Name]++
		}
	}
	for _, s := range all {
		if plays[s.Name] != each {
			t.Errorf("%d seeds run %s %d times, want %d", len(all), s.Name, plays[s.Name], each)
		}
	}
	swarm, only := Generate(Options{Seed: 7, Virtual: time.Minute}), Generate(Options{Seed: 7, Virtual: time.Minute, Profile: "scenarios"})
	if !slices.Equal(swarm.Scenarios, only.Scenarios) || swarm.HasOnlyScenarios() || !only.HasOnlyScenarios() {
		t.Errorf("profile swarm has the scenarios %v, but profile scenarios has %v", swarm.Scenarios, only.Scenarios)
	}
	for _, c := range []struct {
		profile, prefix string
		want            int
	}{{"tiered", "tiered-", eachTiered}, {"cluster", "replicas-", eachOfArea}, {"no-faults", "", 0}} {
		got := Generate(Options{Seed: 7, Virtual: time.Minute, Profile: c.profile}).Scenarios
		if len(got) != c.want || slices.ContainsFunc(got, func(s plan.Scenario) bool { return !strings.HasPrefix(s.Name, c.prefix) }) {
			t.Errorf("scenarios of profile %s: got %v, want %d with the prefix %q", c.profile, got, c.want, c.prefix)
		}
	}
	if p := Generate(Options{Seed: 7, Virtual: time.Minute, Brokers: 1}); len(p.Scenarios) > 0 {
		t.Errorf("a run with a fixed broker count has scenarios: %v", p.Scenarios)
	}
}

func TestAPlanKeepsItsScenarios(t *testing.T) {
	o := Options{Seed: 4, Virtual: time.Minute, Scenario: "costs-writes"}
	read, err := plan.Parse(Generate(o).String())
	if err != nil {
		t.Fatal(err)
	}
	if !read.Scenarios[0].AllKnobs {
		t.Errorf("the parsed scenario lacks all-knobs: %+v", read.Scenarios)
	}
	if byPlan, bySeed := RunPlan(read, Options{}), Run(o); byPlan.Digest != bySeed.Digest || bySeed.Operations == 0 {
		t.Errorf("digest %x from the plan, %x from the seed, with %d operations", byPlan.Digest, bySeed.Digest, bySeed.Operations)
	}
	read.Scenarios[0].Name = "costs-wrotes"
	if err := Check(read); err == nil || err.Error() != `unknown scenario "costs-wrotes"; did you mean costs-writes?` {
		t.Errorf("a plan with an unknown scenario: %v", err)
	}
	if r := Run(Options{Virtual: time.Minute, Scenario: "cost"}); len(r.Violations) != 1 || r.Violations[0].Invariant != BadOptions {
		t.Errorf("an unknown scenario: %v", r.Violations)
	}
}

func TestReadingALeaderlessPartitionIsAViolation(t *testing.T) {
	result := Run(withScenario(Extensions{}, func(r *scenario.Run) {
		for _, id := range []int32{2, 3, 4} {
			r.Kill(id)
		}
		r.Sleep(10 * time.Second) // their sessions expire
		r.Read("t", 0, 0, false)
	}))
	wantFirstViolation(t, result, "NotInTime", Progress, "the partition has no leader")
}

// After a partition, a heartbeat that has timed out can arrive and unfence its broker.
func TestBrokersOfACalmClusterHaveSessions(t *testing.T) {
	result := Run(withScenario(Extensions{}, func(r *scenario.Run) {
		for round := range sample.Size(t, 5, 40) {
			r.Cut(2)
			r.Sleep(2*time.Second + time.Duration(round)*70*time.Millisecond)
			r.Mend()
			r.Calm()
			r.Count(2, func(m core.Metrics) {
				if m.Blocked["no-session"] > 0 {
					t.Errorf("round %d: broker 2 has no session", round)
				}
			})
		}
	}))
	if len(result.Violations) > 0 {
		t.Errorf("violations: %v", result.Violations)
	}
}
