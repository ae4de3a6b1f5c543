package main

import (
	"errors"
	"fmt"
	"slices"

	"barnabas/core/mutant"
	"barnabas/sim"
)

// checkPlans checks the plans with these names or mutants, or all.
func (s *suite) checkPlans(names []string) error {
	files, err := loadPlans(s.dir)
	if err != nil {
		return err
	}
	for _, name := range names {
		if !slices.ContainsFunc(files, func(f *planFile) bool { return f.hasName(name) }) {
			return fmt.Errorf("%q is neither a plan nor the mutant of one", name)
		}
	}
	if len(names) > 0 {
		files = slices.DeleteFunc(files, func(f *planFile) bool { return !slices.ContainsFunc(names, f.hasName) })
	}
	for _, f := range files {
		s.checkPlan(f)
	}
	fmt.Fprintf(s.out, "%d plans with %d mutants and invariant pairs: %d failures\n",
		len(files), len(plannedTargets(files)), len(s.failures))
	return errors.Join(s.failures...)
}

// checkPlan checks a plan's expectations. Every seed that it uses must pass without mutants.
func (s *suite) checkPlan(f *planFile) {
	unreached := make(map[uint64][]string) // by seed, for those that have run without mutants
	runUnmutated := func(seed uint64) {
		if _, hasRun := unreached[seed]; hasRun {
			return
		}
		p := f.withSeed(seed)
		r := s.runPlan(p, sim.Options{})
		unreached[seed] = r.Unreached
		if !isClean(&r) {
			s.failf("%s fails without a mutant (-first-seed %d): %s", f.path, seed, describe(&r))
		}
	}
	runUnmutated(s.firstSeed)
	for _, probe := range f.plan.Reach {
		s.requireHits(f, "reach "+probe, func(seed uint64) bool {
			runUnmutated(seed)
			return !slices.Contains(unreached[seed], probe)
		})
	}
	for _, t := range f.targets {
		s.requireHits(f, "detect "+t.String(), func(seed uint64) bool {
			runUnmutated(seed)
			_, isDetected := s.detect(f, t, seed)
			return isDetected
		})
	}
}

// detect runs a plan with the target's mutant, and returns the violation that detects it.
func (s *suite) detect(f *planFile, t *target, seed uint64) (sim.Violation, bool) {
	s.enable(t.mutant.ID)
	defer s.enable(mutant.None)
	r := s.runPlan(f.withSeed(seed), sim.Options{OnlyInvariant: t.invariant})
	return t.detection(&r)
}

// requireHits records a failure unless enough of the plan's seeds meet an expectation.
func (s *suite) requireHits(f *planFile, expectation string, isMet func(seed uint64) bool) {
	hits := 0
	for n := 0; n < s.seeds && hits < s.minHits; n++ {
		if isMet(s.firstSeed + uint64(n)) {
			hits++
		}
	}
	if hits < s.minHits {
		s.failf("%s: seeds that %s: got %d of %d, want %d", f.path, expectation, hits, s.seeds, s.minHits)
	}
}
