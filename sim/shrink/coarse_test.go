package shrink

import (
	"slices"
	"testing"
	"time"

	"barnabas/sim"
	"barnabas/sim/plan"
)

func TestCoarseRemovesMostOfAPlanInFewRuns(t *testing.T) {
	large, runs := largeFailingPlan(t), 0
	needed := large.Faults[len(large.Faults)/2]
	hasFault := func(p *plan.Plan) bool {
		return slices.ContainsFunc(p.Faults, func(f plan.Fault) bool { return f.ID == needed.ID })
	}
	small := Coarse(large, needed.At, func(p *plan.Plan, _ time.Duration) (time.Duration, bool) {
		runs++
		return needed.At, hasFault(p)
	}, func() bool { return false })
	if !hasFault(small) || len(small.Faults) > 4 || len(small.Clients) > 0 || small.Virtual > needed.At+time.Second || runs > 40 {
		t.Errorf("after %d runs, want only fault %d and little else:\n%s", runs, needed.ID, small)
	}
}

func TestCandidateCanBeAbandoned(t *testing.T) {
	r := sim.Run(sim.Options{Seed: 1, Virtual: time.Minute, Profile: "no-faults", Brokers: 1, StopAt: time.Second})
	if r.Virtual < time.Second || r.Virtual > 2*time.Second {
		t.Errorf("the run ended at %v, want about 1s", r.Virtual)
	}
}
