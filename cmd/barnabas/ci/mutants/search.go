package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/plan"
	"barnabas/sim/shrink"
)

const (
	// searchSeeds bounds a search: ten times what most mutants need that depend on several
	// conditions.
	searchSeeds = 200
	// searchRanges is how many ranges of seeds a search tries while the detecting seed also fails
	// without the mutant. Reporting such seeds is the job of a campaign.
	searchRanges = 3

	maxPlanBytes   = 32 << 10
	runSetupEvents = 1500 // the cost of a run besides its events
)

// search runs generated seeds until one detects the target and passes without the mutant. It records
// a failure if none does. If shrinks is set and the plan gets small enough, it returns that plan.
func (s *suite) search(t *target, shrinks bool) (small *plan.Plan, err error) {
	for i := range uint64(searchRanges) {
		first := t.seed + i*1000
		p, v := s.firstDetectingSeed(t, first, searchSeeds)
		if p == nil {
			s.failf("%v: not detected in %d seeds from %d", t, searchSeeds, first)
			return nil, nil
		}
		if shrinks {
			small = s.shrink(t, p, v)
		}
		if small == nil {
			if r := s.runPlan(p, sim.Options{OnlyInvariant: t.invariant}); !isClean(&r) {
				fmt.Fprintf(s.out, "%v: seed %d also fails without the mutant: %s\n", t, p.Seed, describe(&r))
				continue
			}
		}
		fmt.Fprintf(s.out, "%v: %s in seed %d, after %d seeds\n", t, v.Invariant, p.Seed, p.Seed-first+1)
		if s.record && p.Seed != t.seed {
			t.seed = p.Seed
			err = t.saveSeed(s.dir)
		}
		return small, err
	}
	s.failf("%v: each detecting seed also fails without the mutant", t)
	return nil, nil
}

// firstDetectingSeed returns the plan of the first of some seeds that detects the target, or nil.
func (s *suite) firstDetectingSeed(t *target, first uint64, seeds int) (*plan.Plan, sim.Violation) {
	s.enable(t.mutant.ID)
	defer s.enable(mutant.None)
	// The first seed runs alone, because it is often the only one needed.
	for done, count := 0, 1; done < seeds; done, count = done+count, min(s.jobs, seeds-done-count) {
		plans := make([]*plan.Plan, count)
		results := s.runAll(count, func(i int) sim.Result {
			plans[i] = s.draw(sim.Options{Seed: first + uint64(done+i), Virtual: t.virtual, Profile: t.profile})
			return s.runPlan(plans[i], sim.Options{OnlyInvariant: t.invariant})
		})
		for i := range results {
			if v, ok := t.detection(&results[i]); ok {
				return plans[i], v
			}
		}
	}
	return nil, sim.Violation{}
}

// shrink returns a small plan that detects the target and passes without the mutant, or nil. v is
// how p detects the target.
func (s *suite) shrink(t *target, p *plan.Plan, v sim.Violation) *plan.Plan {
	var events uint64
	detects := func(p *plan.Plan, stopAt time.Duration) (time.Duration, bool) {
		s.enable(t.mutant.ID)
		defer s.enable(mutant.None)
		r := s.runPlan(p, sim.Options{OnlyInvariant: t.invariant, StopAt: stopAt})
		events += r.Events + runSetupEvents
		found, ok := t.detection(&r)
		if ok = ok && (stopAt == 0 || time.Duration(found.At) < stopAt); ok {
			v = found
		}
		return time.Duration(found.At), ok
	}
	small := failingPart(p, v)
	if len(small.Scenarios) == 0 {
		small = shrink.Coarse(small, time.Duration(v.At), detects, func() bool { return events >= s.shrinkEvents })
	}
	small.Mutant, small.Expect = t.mutant.Name, v.Invariant
	if size := len(small.String()); size > maxPlanBytes {
		fmt.Fprintf(s.out, "%v: the plan has %d bytes, want at most %d; raise -shrink-events\n", t, size, maxPlanBytes)
		return nil
	}
	if r := s.runPlan(small, sim.Options{}); !isClean(&r) {
		fmt.Fprintf(s.out, "%v: the shrunk plan also fails without the mutant: %s\n", t, describe(&r))
		return nil
	}
	return small
}

// failingPart returns the part of a plan in which the violation occurred: its own cluster, which runs
// first, or a scenario.
func failingPart(p *plan.Plan, v sim.Violation) *plan.Plan {
	part := p.Clone()
	part.Scenarios = slices.DeleteFunc(part.Scenarios, func(one plan.Scenario) bool { return one.Name != scenarioOf(v) })
	if len(part.Scenarios) > 0 {
		part.Clients, part.Faults, part.Settings, part.Chances, part.Limits = nil, nil, nil, nil, nil
	}
	return part
}

// scenarioOf returns the scenario that has the violation, or "".
func scenarioOf(v sim.Violation) string {
	if rest, ok := strings.CutPrefix(v.Detail, "scenario "); ok {
		name, _, _ := strings.Cut(rest, ":")
		return name
	}
	return ""
}
