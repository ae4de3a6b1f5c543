package shrink

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"barnabas/sim"
	"barnabas/sim/plan"
)

// hasPlantedFailure is true if the plan has three specific faults in order, three specific batches,
// and one config.
func hasPlantedFailure(p *plan.Plan) bool {
	var met []uint64
	for _, f := range p.Faults {
		if f.ID == 5 || f.ID == 9 || f.ID == 11 {
			met = append(met, f.ID)
		}
	}
	sent := 0
	for i := range p.Clients {
		for k := range p.Clients[i].Producers {
			for _, s := range p.Clients[i].Producers[k].Sends {
				if s.ID%40 == 7 {
					sent++
				}
			}
		}
	}
	return slices.Equal(met, []uint64{5, 9, 11}) && sent >= 3 && p.Value("durability") != ""
}

// largeFailingPlan returns a large plan with the planted failure.
func largeFailingPlan(t *testing.T) *plan.Plan {
	for seed := uint64(1); ; seed++ {
		p := sim.Generate(sim.Options{Seed: seed, Virtual: time.Minute, Profile: "swarm"})
		if len(p.Faults) > 30 && p.Brokers() == 3 && hasPlantedFailure(p) {
			t.Logf("seed %d: %d faults, %d operations", seed, len(p.Faults), p.Operations())
			return p
		}
	}
}

func TestShrinkingRemovesWhatTheFailureDoesNotNeed(t *testing.T) {
	var texts []string
	for _, jobs := range []int{1, 2, 7} {
		var runs atomic.Int64
		small, tried := Minimize(largeFailingPlan(t), time.Minute, Options{
			Jobs: jobs, Expired: func() bool { return false },
			Fails: func(p *plan.Plan) bool { runs.Add(1); return hasPlantedFailure(p) },
		})
		if !hasPlantedFailure(small) || int(runs.Load()) != tried {
			t.Fatalf("%d runs, %d reported; fails: %t\n%s", runs.Load(), tried, hasPlantedFailure(small), small)
		}
		maxBrokers := 2 // or more, if the remaining faults need them
		for _, f := range small.Faults {
			maxBrokers = max(maxBrokers, int(f.Broker))
		}
		if len(small.Faults) != 3 || small.Operations() != 3 || small.Brokers() > maxBrokers || len(small.Settings) != 1 || len(small.Chances) != 0 ||
			small.FaultSlots != 0 {
			t.Errorf("%d jobs: the plan is not minimal:\n%s", jobs, small)
		}
		texts = append(texts, small.String())
	}
	if texts[0] != texts[1] || texts[0] != texts[2] {
		t.Error("the result depends on the number of jobs")
	}
}

func TestConfirmRejectsCandidates(t *testing.T) {
	hasClients := func(p *plan.Plan) bool { return len(p.Clients) >= 2 }
	small, _ := Minimize(largeFailingPlan(t), time.Minute, Options{
		Jobs: 2, Expired: func() bool { return false }, Fails: func(*plan.Plan) bool { return true }, Confirm: hasClients,
	})
	if len(small.Clients) != 2 {
		t.Errorf("clients: got %d, want 2", len(small.Clients))
	}
}

func TestSessionTimeoutKeepsItsHeartbeatInterval(t *testing.T) {
	small, _ := Minimize(largeFailingPlan(t), time.Minute, Options{
		Jobs: 1, Expired: func() bool { return false },
		Fails: func(p *plan.Plan) bool { return p.Value("broker.session.timeout.ms") != "" },
	})
	if len(small.Settings) != 2 || small.Value("broker.heartbeat.interval.ms") == "" {
		t.Errorf("configs: got %v, want the timeout and the interval", small.Settings)
	}
}

// The result still fails, however early time runs out.
func TestTheTimeMayBeUp(t *testing.T) {
	for maxRuns := range 12 {
		runs := 0
		small, _ := Minimize(largeFailingPlan(t), time.Minute, Options{
			Jobs: 1, Expired: func() bool { return runs >= maxRuns }, Fails: func(p *plan.Plan) bool { runs++; return hasPlantedFailure(p) },
		})
		if !hasPlantedFailure(small) {
			t.Fatalf("after %d runs the plan no longer fails", maxRuns)
		}
	}
}

func TestOfAFailingScenarioOnlyThatIsLeft(t *testing.T) {
	p := largeFailingPlan(t)
	failing := p.Scenarios[2]
	small, _ := Minimize(p, time.Second, Options{
		Jobs: 1, Expired: func() bool { return false },
		Fails: func(p *plan.Plan) bool { return slices.Contains(p.Scenarios, failing) },
	})
	if !small.HasOnlyScenarios() || !slices.Equal(small.Scenarios, []plan.Scenario{failing}) {
		t.Errorf("got:\n%s", small)
	}
}
