package chaos

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/sim/clustertest"
	"barnabas/sim/delivery"
)

const (
	fewFaults     = 3 // are not worth further reruns
	confirmations = 3 // the reruns of the remaining faults
)

// reproduction is a list of faults, and how its reruns have ended.
type reproduction struct {
	faults           []fault
	failures, reruns int
}

// shrinker looks for few faults that repeat a violation. A rerun takes many seconds and may pass by
// chance, so the search begins with the faults that the cause names.
type shrinker struct {
	fails  func([]fault) bool
	budget int // the reruns that are left
	best   reproduction

	isGuessing bool // the suspects are only the last faults, so some of them may be innocent
}

func (s *shrinker) shrink(all, suspects []fault) reproduction {
	s.best = reproduction{faults: all}
	for at := len(suspects) - 1; s.isGuessing && len(suspects) > 1 && at >= 0; at-- {
		if s.try(suspects[at : at+1]) {
			s.confirm()
			return s.best
		}
	}
	isReliable := s.try(suspects) && s.confirm()
	if !isReliable && len(suspects) == 1 && hasWindow(suspects[0]) {
		s.try(slices.Repeat(suspects, fewFaults))
	}
	for hasShrunk := true; hasShrunk && len(s.best.faults) > fewFaults && s.budget > 1; {
		// Faults of one kind stay together, because most bugs need only one kind.
		faults := slices.SortedStableFunc(slices.Values(s.best.faults), func(a, b fault) int {
			return cmp.Compare(faultKind(a), faultKind(b))
		})
		hasShrunk = s.try(faults[:len(faults)/2]) || s.try(faults[len(faults)/2:])
	}
	s.confirm()
	return s.best
}

// confirm reruns the best faults, and reports whether all their reruns have failed.
func (s *shrinker) confirm() bool {
	for ; s.budget > 0 && s.best.reruns < confirmations; s.budget-- {
		s.best.reruns++
		if s.fails(s.best.faults) {
			s.best.failures++
		}
	}
	return s.best.failures == s.best.reruns
}

// try reruns with the faults, and keeps them if that fails.
func (s *shrinker) try(faults []fault) bool {
	if len(faults) == 0 || s.budget == 0 {
		return false
	}
	s.budget--
	hasFailed := s.fails(faults)
	if hasFailed {
		s.best = reproduction{faults, 1, 1}
	}
	return hasFailed
}

// suspects returns the faults of the first incident that has any, moved to the start of the run and
// freed from their instance, whose partitions differ from run to run.
func suspects(incidents []clustertest.Incident) (faults []fault) {
	at := slices.IndexFunc(incidents, func(i clustertest.Incident) bool { return len(i.Faults) > 0 })
	if at < 0 {
		return nil
	}
	const gap = 500 * time.Millisecond // lets the first fault take effect
	for n, f := range incidents[at].Faults {
		f.At = min(f.At, time.Duration(min(n, 1))*gap)
		if isRule(f) || hasWindow(f) {
			f.Instance = clustertest.AnyInstance
		}
		faults = append(faults, f)
	}
	return faults
}

// shrink sets the reproduction of a violation, unless it is interrupted.
func (r *seedRun) shrink(ctx context.Context) {
	first := slices.IndexFunc(kinds, func(k delivery.Kind) bool { return r.result.count(k) > 0 }) // -1 for a stall
	r.p.Logf("Looking for the faults that matter, in up to %s; Ctrl-C skips that.", cli.Pluralize(r.maxReruns, "rerun"))
	s := shrinker{budget: r.maxReruns, fails: func(faults []fault) bool {
		if ctx.Err() != nil {
			return false
		}
		label := "rerun with " + cli.Pluralize(len(faults), "fault")
		again := r.runSeed(ctx, runPlan{seed: r.seed, fixedFaults: faults, label: label, isRerun: true})
		return again.isViolated() && again.result.Verdict == r.result.Verdict && (first < 0 || again.result.count(kinds[first]) > 0)
	}}
	all := r.fixedFaults
	if all == nil || r.failsSend {
		all = r.struck
	}
	s.isGuessing = r.result.Verdict == stalled
	found := s.shrink(all, suspects(r.incidents))
	if ctx.Err() == nil {
		r.reproduction = found
	}
}

// describeReproduction introduces the command of repeatCommand.
func (r *seedRun) describeReproduction() string {
	found := r.reproduction
	switch {
	case found.failures > 0:
		return fmt.Sprintf("With %s, %d of %s failed. This command tries up to %d times",
			cli.Pluralize(len(found.faults), "fault"), found.failures, cli.Pluralize(found.reruns, "rerun"), defaultSeeds)
	case found.faults != nil:
		return "No rerun failed. This command repeats the seed, but the timing and some faults can differ"
	}
	return "This command repeats the seed, but the timing and some faults can differ"
}
