package campaign

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"barnabas/sim"
	"barnabas/sim/internal/generate/rng"
	"barnabas/sim/plan"
)

// Rerun says how a plan is derived from that of a seed. It is either the seed's cluster or one
// scenario, so that its branches have a known source.
type Rerun struct {
	Seed uint64 `json:"seed"` // of the run, which decides all timing

	Scenario string `json:"scenario,omitempty"` // "" for the cluster
	AllKnobs bool   `json:"all_knobs,omitempty"`

	IsShortened bool     `json:"shortened,omitempty"` // to a quarter of the virtual time
	Redraws     []uint64 `json:"redraws,omitempty"`   // see sim.Options
	// AddsFaults adds a redraw, derived from Seed, that gives the plan a further kind of fault.
	AddsFaults bool `json:"adds_faults,omitempty"`
}

// rerunPrefix returns the words that precede the seed of a run in a description.
func rerunPrefix(r *Rerun) string {
	if r == nil {
		return ""
	}
	return "a rerun derived from "
}

// maxRedrawTries bounds the plans that are generated in search of one with further faults.
const maxRedrawTries = 16

// drawRerun returns the plan of a rerun, and all its redraws. The options are those of its seed.
// Every plan comes from the generator, and so stays within what the checkers assume.
func (s Simulator) drawRerun(o sim.Options, r *Rerun) (p *plan.Plan, redraws []uint64) {
	if o.Redraws = r.Redraws; r.IsShortened {
		o.Virtual /= 4
	}
	if r.Scenario != "" {
		o.Scenario = r.Scenario
		p = s.Draw(o)
		p.Scenarios = []plan.Scenario{{Name: r.Scenario, Seed: r.Seed, AllKnobs: r.AllKnobs}}
		return p, nil
	}
	p, redraws = s.Draw(o), r.Redraws
	if r.AddsFaults {
		p, redraws = s.addFaults(p, o, r.Seed)
	}
	p.Seed, p.Scenarios = r.Seed, nil
	return p, redraws
}

// addFaults searches for a redraw that adds a kind of fault to the plan of the options, and takes
// nothing away. Without one, it returns the plan itself.
func (s Simulator) addFaults(p *plan.Plan, o sim.Options, seed uint64) (_ *plan.Plan, redraws []uint64) {
	faults, workloads := faultKinds(p), workloadKinds(p)
	for try := range uint64(maxRedrawTries) {
		other := o
		other.Redraws = append(slices.Clip(o.Redraws), rng.ForSeed(seed).Below(1<<48, rng.StreamReruns, try))
		candidate := s.Draw(other)
		more := faultKinds(candidate)
		isSuperset := len(more) > len(faults) && containsAll(more, faults) && containsAll(workloadKinds(candidate), workloads)
		if isSuperset && candidate.Brokers() == p.Brokers() && sim.CheckOverrides(other) == nil {
			return candidate, other.Redraws
		}
	}
	return p, o.Redraws
}

// faultKinds returns the kinds of a plan's faults. A fault that waits for a state is another kind.
func faultKinds(p *plan.Plan) map[string]bool {
	kinds := map[string]bool{}
	for _, f := range p.Faults {
		kinds[fmt.Sprint(f.Kind, f.When != "")] = true
	}
	if len(p.Disasters) > 0 {
		kinds["disaster"] = true
	}
	if len(p.Rounds) > 0 {
		kinds["round"] = true
	}
	return kinds
}

// workloadKinds returns the names of the lists of plan.Client that any client uses.
func workloadKinds(p *plan.Plan) map[string]bool {
	kinds := map[string]bool{}
	for i := range p.Clients {
		for field, value := range reflect.ValueOf(&p.Clients[i]).Elem().Fields() {
			if value.Kind() == reflect.Slice && value.Len() > 0 {
				kinds[field.Name] = true
			}
		}
	}
	return kinds
}

func containsAll(set, subset map[string]bool) bool {
	return !slices.ContainsFunc(slices.Collect(maps.Keys(subset)), func(name string) bool { return !set[name] })
}
