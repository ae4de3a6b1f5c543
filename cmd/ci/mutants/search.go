package main

import (
	"crypto/sha256"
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
	s.unmutated = make(map[[sha256.Size]byte]string)
	for _, t := range targets {
		if err := s.search(t, detectingScenarios(files, t)); err != nil {
			return err
		}
	}
	fmt.Fprintf(s.out, "searched for %d mutants and invariant pairs: %d failures\n", len(targets), len(s.failures))
	return errors.Join(s.failures...)
}

// detectingScenarios returns the scenarios of the plans that detect the target.
func detectingScenarios(files []*planFile, t *target) (names []string) {
	for _, f := range files {
		if plannedTargets([]*planFile{f})[t.String()] {
			for _, one := range f.plan.Scenarios {
				names = append(names, one.Name)
			}
		}
	}
	return slices.Compact(names)
}

// seedRange is a part of a search.
type seedRange struct {
	first     uint64
	seeds     int
	scenarios []string // if set, each seed runs only those of its scenarios that have these names
}

// search runs generated seeds until one detects the target and passes without the mutant. It records
// a failure if none does, and for each seed that fails without the mutant too.
//
// The likely scenarios are first, because a scenario is a small and independent part of its seed.
// The recorded seed is next, because it is often the only one needed. Its successors are last, as a
// second chance for a rare mutant.
func (s *suite) search(t *target, likelyScenarios []string) error {
	ranges := []seedRange{{t.seed, 1, nil}, {s.firstSeed, searchSeeds, nil}, {t.seed + 1, searchSeeds, nil}}
	if len(likelyScenarios) > 0 {
		ranges = slices.Insert(ranges, 0, seedRange{s.firstSeed, searchSeeds, likelyScenarios})
	}
	for _, one := range ranges {
		p, v := s.firstDetectingSeed(t, one)
		if p == nil {
			continue
		}
		if failure := s.failureWithoutMutant(failingPart(p, v), t.invariant); failure != "" {
			s.failf("%v: seed %d also fails without the mutant: %s", t, p.Seed, failure)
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

// failureWithoutMutant describes how a plan fails, or returns "". Many targets are detected in the
// same few seeds, so the result is cached.
func (s *suite) failureWithoutMutant(p *plan.Plan, invariant string) string {
	key := sha256.Sum256([]byte(invariant + "\n" + p.String()))
	if failure, isKnown := s.unmutated[key]; isKnown {
		return failure
	}
	failure := ""
	if r := s.runPlan(p, sim.Options{OnlyInvariant: invariant}); !isClean(&r) {
		failure = describe(&r)
	}
	s.unmutated[key] = failure
	return failure
}

// firstDetectingSeed returns the plan of the first of some seeds that detects the target, or nil.
func (s *suite) firstDetectingSeed(t *target, r seedRange) (*plan.Plan, sim.Violation) {
	s.enable(t.mutant.ID)
	defer s.enable(mutant.None)
	// The first seed runs alone, because it is often the only one needed.
	for done, count := 0, 1; done < r.seeds; done, count = done+count, min(s.jobs, r.seeds-done-count) {
		plans := make([]*plan.Plan, count)
		results := s.runAll(count, func(i int) sim.Result {
			plans[i] = s.draw(sim.Options{Seed: r.first + uint64(done+i), Virtual: t.virtual, Profile: t.profile})
			if r.scenarios != nil {
				plans[i] = withScenarios(plans[i], r.scenarios...)
				if len(plans[i].Scenarios) == 0 {
					return sim.Result{}
				}
			}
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
	return withScenarios(p, scenarioOf(v))
}

// withScenarios returns only the named scenarios of a plan, or its own cluster if it has none of them.
func withScenarios(p *plan.Plan, names ...string) *plan.Plan {
	part := p.Clone()
	part.Scenarios = slices.DeleteFunc(part.Scenarios, func(one plan.Scenario) bool { return !slices.Contains(names, one.Name) })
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
