package search

import (
	"slices"
	"testing"

	"barnabas/sim"
	"barnabas/sim/internal/search/state"
	"barnabas/sim/plan"
)

func record(p *plan.Plan) (uint64, []state.Visit) {
	r := state.NewRecorder()
	digest := sim.RunPlan(p, sim.Options{States: r}).Digest
	return digest, r.Visits
}

func TestRecordingKeepsDigestAndChildKeepsPrefix(t *testing.T) {
	for seed := uint64(3); seed <= 6; seed++ {
		p := Fresh(seed)
		digest, visits := record(p)
		if want := sim.RunPlan(p, sim.Options{}).Digest; digest != want {
			t.Errorf("seed %d: digest: got %x, want %x", seed, digest, want)
		}
		if len(p.Faults) == 0 {
			continue
		}
		last := len(visits) * 3 / 4
		childDigest, childVisits := record(NewCorpus(seed).mutate(p, visits[last]))
		t.Logf("seed %d: %d brokers, %d states, mutated at %v", seed, p.Brokers(), len(visits), visits[last].At)
		if len(childVisits) <= last || !slices.Equal(childVisits[:last+1], visits[:last+1]) {
			t.Errorf("seed %d: the child differs before %v", seed, visits[last].At)
		}
		if childDigest == digest {
			t.Errorf("seed %d: the child has its parent's digest", seed)
		}
	}
}
