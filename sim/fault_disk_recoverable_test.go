package sim

import (
	"testing"
	"time"

	"barnabas/fuzz/sample"
	"barnabas/sim/plan"
)

// A broker recovers everything when one of the two copies of a commit's description is corrupt.
func TestCorruptionOfOneOfTwoCopiesLosesNothing(t *testing.T) {
	sample.Skip(t)
	met, seeds := uint64(0), sampleSize(1, 5)
	for seed := range seeds {
		o := Options{Seed: 40 + seed, Virtual: 12 * time.Second, Profile: "no-faults", Brokers: 1}
		p := Generate(o)
		p.Set("durability", "fsync")
		for at := time.Second; at < p.Virtual; at += 700 * time.Millisecond {
			id := uint64(len(p.Faults)) + 1
			p.Faults = append(p.Faults, plan.Fault{ID: id, At: at, Kind: plan.Damage, Broker: 1, Subkind: plan.BothCopies, Down: 50 * time.Millisecond, Flag: id%2 == 0})
		}
		r := RunPlan(p, o)
		for _, v := range r.Violations {
			t.Errorf("seed %d at %v: %s: %s", o.Seed, time.Duration(v.At), v.Invariant, v.Detail)
		}
		for _, f := range r.Faults {
			if f.Kind == "D9" {
				met += f.Count
			}
		}
	}
	if met < 8*seeds {
		t.Errorf("only %d commits were corrupted, want at least %d", met, 8*seeds)
	}
}
