package main

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/plan"
)

// replaySeeds bounds the seeds that a plan is run with. A change to the broker shifts its timing, so
// the plan's own seed may miss.
const replaySeeds = 12

// suite checks the targets one mutant at a time, because the enabled mutant is global.
type suite struct {
	dir          string
	jobs         int
	record       bool
	shrinkEvents uint64
	searchBudget time.Duration
	rotation     int
	out          io.Writer

	// The simulator, which tests replace.
	draw    func(sim.Options) *plan.Plan
	runPlan func(*plan.Plan, sim.Options) sim.Result
	enable  func(mutant.ID)

	failures []error
	hits     []hit
	replayed []*target // the targets that a recorded plan detected
}

// hit is a recorded plan, with the seed that detected its mutant.
type hit struct {
	path string
	plan *plan.Plan
}

// run checks the named mutants, or all.
func (s *suite) run(names []string) error {
	all, err := loadTargets(s.dir, names)
	if err != nil {
		return err
	}
	files, err := loadPlans(s.dir)
	if err != nil {
		return err
	}
	for _, targets := range all {
		if err := s.checkMutant(targets, files[targets[0].mutant.Name]); err != nil {
			return err
		}
	}
	s.checkHitsWithoutMutants()
	fmt.Fprintf(s.out, "%d plans detected %d of %d mutants and invariant pairs\n",
		len(s.hits), len(s.replayed), len(slices.Concat(all...)))
	if err := s.testGenerator(); err != nil {
		return err
	}
	return errors.Join(s.failures...)
}

// checkMutant detects each target of one mutant, by a plan or else by a search.
func (s *suite) checkMutant(targets []*target, files []*planFile) error {
	for _, t := range targets {
		if s.replay(t, files) {
			s.replayed = append(s.replayed, t)
			continue
		}
		small, err := s.search(t, s.record)
		if err != nil {
			return err
		}
		if small != nil {
			path := unusedPath(s.dir, t.mutant.Name, files)
			files = append(files, &planFile{path: path, plan: small, detected: []string{t.String()}})
		}
	}
	if s.record {
		return savePlans(files)
	}
	return nil
}

// replay reports whether one of the mutant's plans detects the target.
func (s *suite) replay(t *target, files []*planFile) bool {
	if i := slices.IndexFunc(files, func(f *planFile) bool { return slices.Contains(f.targets, t.String()) }); i >= 0 {
		if s.detects(t, files[i], replaySeeds) {
			return true
		}
		fmt.Fprintf(s.out, "%v: %s no longer detects it (just mutant-plans)\n", t, files[i].path)
	}
	return s.record && slices.ContainsFunc(files, func(f *planFile) bool { return s.detects(t, f, 1) })
}

// detects runs a plan with up to the given number of seeds, and notes the run that detects t.
func (s *suite) detects(t *target, f *planFile, seeds int) bool {
	s.enable(t.mutant.ID)
	defer s.enable(mutant.None)
	p := f.plan.Clone()
	for range seeds {
		r := s.runPlan(p, sim.Options{OnlyInvariant: t.invariant})
		if _, ok := t.detection(&r); !ok {
			p.Seed++
			for i := range p.Scenarios {
				p.Scenarios[i].Seed++
			}
			continue
		}
		if len(f.detected) == 0 || p.Seed != f.plan.Seed {
			s.hits = append(s.hits, hit{f.path, p})
		}
		if len(f.detected) == 0 {
			f.plan = p // the other targets of the plan try this seed first
		}
		f.detected = append(f.detected, t.String())
		return true
	}
	return false
}

// checkHitsWithoutMutants requires each plan that detected its mutant to pass without it.
func (s *suite) checkHitsWithoutMutants() {
	results := s.runAll(len(s.hits), func(i int) sim.Result { return s.runPlan(s.hits[i].plan, sim.Options{}) })
	for i, h := range s.hits {
		if r := &results[i]; !isClean(r) {
			s.failf("%s with seed %d also fails without its mutant: %s", h.path, h.plan.Seed, describe(r))
		}
	}
}

// testGenerator searches for targets that plans have detected, until the budget is spent.
func (s *suite) testGenerator() error {
	count := 0
	for deadline := time.Now().Add(s.searchBudget); count < len(s.replayed) && time.Now().Before(deadline); count++ {
		if _, err := s.search(s.replayed[(s.rotation+count)%len(s.replayed)], false); err != nil {
			return err
		}
	}
	fmt.Fprintf(s.out, "%d of them were also searched for in generated seeds\n", count)
	return nil
}

// runAll returns the results of count runs, of which up to s.jobs are concurrent.
func (s *suite) runAll(count int, run func(i int) sim.Result) []sim.Result {
	results, slots := make([]sim.Result, count), make(chan struct{}, s.jobs)
	var group sync.WaitGroup
	for i := range count {
		slots <- struct{}{}
		group.Go(func() {
			results[i] = run(i)
			<-slots
		})
	}
	group.Wait()
	return results
}

func (s *suite) failf(format string, arguments ...any) {
	s.failures = append(s.failures, fmt.Errorf(format, arguments...))
}

func isClean(r *sim.Result) bool { return len(r.Violations) == 0 && r.Unknown == 0 }

// describe says why a result is not clean.
func describe(r *sim.Result) string {
	if len(r.Violations) == 0 {
		return "a check was inconclusive"
	}
	return r.Violations[0].Invariant + ": " + r.Violations[0].Detail
}
