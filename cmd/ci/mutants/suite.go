package main

import (
	"crypto/sha256"
	"fmt"
	"io"
	"sync"

	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/plan"
)

// suite checks the targets one mutant at a time, because the enabled mutant is global.
type suite struct {
	dir       string
	jobs      int
	seeds     int // per plan
	minHits   int // the seeds in which a plan must meet each expectation
	firstSeed uint64
	record    bool
	limits    detectionLimits
	out       io.Writer

	// The simulator, which tests replace.
	draw    func(sim.Options) *plan.Plan
	runPlan func(*plan.Plan, sim.Options) sim.Result
	enable  func(mutant.ID)

	failures  []error
	unmutated map[[sha256.Size]byte]string // see failureWithoutMutant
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

// isClean reports whether all checks held. It disregards the probes that the plan must reach.
func isClean(r *sim.Result) bool {
	return len(r.Violations) == 0 && r.Unknown == uint64(len(r.Unreached))
}

// describe says why a result is not clean.
func describe(r *sim.Result) string {
	if len(r.Violations) == 0 {
		return "a check was inconclusive"
	}
	return r.Violations[0].Invariant + ": " + r.Violations[0].Detail
}
