package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/plan"
)

// searchSeeds bounds a range of a search: ten times what most mutants need that depend on several
// conditions.
const searchSeeds = 200

// searchAll searches for the targets of the named mutants, or of all, that have a plan or have none.
func (s *suite) searchAll(names []string, withPlan bool) error {
	files, err := loadPlans(s.dir)
	if err != nil {
		return err
	}
	targets, err := loadTargets(s.dir, names)
	if err != nil {
		return err
	}
	planned := plannedTargets(files)
	targets = slices.DeleteFunc(targets, func(t *target) bool { return planned[t.String()] != withPlan })
	if len(targets) == 0 {
		return errors.New("no target matches -search and the named mutants")
	}
	for _, t := range targets {
		if err := s.search(t); err != nil {
			return err
		}
	}
	fmt.Fprintf(s.out, "searched for %d mutants and invariant pairs: %d failures\n", len(targets), len(s.failures))
	return errors.Join(s.failures...)
}

// search runs generated seeds until one detects the target and passes without the mutant. It records
// a failure if none does. The recorded seed is first, because it is often the only one needed. Its
// successors are last, as a second chance for a rare mutant.
func (s *suite) search(t *target) error {
	ranges := []struct {
		first uint64
		seeds int
	}{{t.seed, 1}, {s.firstSeed, searchSeeds}, {t.seed + 1, searchSeeds}}
	for _, one := range ranges {
		p, v := s.firstDetectingSeed(t, one.first, one.seeds)
		if p == nil {
			continue
		}
		r := s.runPlan(failingPart(p, v), sim.Options{OnlyInvariant: t.invariant})
		if !isClean(&r) { // reporting such seeds is the job of a campaign
			fmt.Fprintf(s.out, "%v: seed %d also fails without the mutant: %s\n", t, p.Seed, describe(&r))
			continue
		}
		fmt.Fprintf(s.out, "%v: %s in seed %d, after %d seeds\n", t, v.Invariant, p.Seed, p.Seed-one.first+1)
		if s.record && p.Seed != t.seed {
			t.seed = p.Seed
			return t.saveSeed(s.dir)
		}
		return nil
	}
	s.failf("%v: not detected in %d seeds from %d, nor from %d", t, searchSeeds, s.firstSeed, t.seed)
	return nil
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
