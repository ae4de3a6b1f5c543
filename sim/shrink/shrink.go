// Package shrink minimizes a failing plan by removing whatever the failure does not need.
//
// It applies delta debugging (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing
// Input", 2002) to the parts of a plan, in order of expected benefit: time, clients, faults,
// batches, network, disks, configs, brokers, and finally the remaining values. A candidate is
// accepted if it still fails with the same signature. Rounds repeat until one changes nothing or
// time runs out. The result is a failing plan in either case.
//
// A candidate that removes a lot is tried with several seeds, not only the original one.
//
// With several jobs, candidates run concurrently and the first failing one in order is accepted.
// The result therefore does not depend on scheduling, as long as time does not run out.
//
// The caller runs the plans and decides whether they fail.
package shrink

import (
	"sync"
	"time"

	"barnabas/sim/plan"
)

// Options configure Minimize.
type Options struct {
	// Fails runs a plan and reports whether it fails in the same way as the original.
	Fails func(p *plan.Plan) bool
	// Confirm, if set, must also accept a failing plan. No other call runs at the same time, so it may
	// change global state, such as the active mutant.
	Confirm func(p *plan.Plan) bool
	// Jobs is the number of candidates that run concurrently.
	Jobs int
	// Expired reports whether time has run out.
	Expired func() bool
	// Progress, if set, is called after each pass that reduced the plan.
	Progress func(what string, p *plan.Plan, runs int)
}

// shrinker is the state of one Minimize call.
type shrinker struct {
	Options
	best              *plan.Plan
	runs              int
	seedsPerCandidate int             // seeds to try before a candidate is discarded
	passingPlans      map[string]bool // keyed by plan text
}

// Minimize returns the smallest failing plan that it found, and the number of runs that took. p
// must fail at the virtual time at.
func Minimize(p *plan.Plan, at time.Duration, o Options) (smallest *plan.Plan, runs int) {
	s := &shrinker{Options: o, best: p.Clone(), passingPlans: make(map[string]bool)}
	s.runPass("scenarios", s.reduceScenarios)
	s.runPass("disasters", func() { s.reduceList(disasters) })
	s.truncateAfterFailure(at)
	s.runPass("batches", s.thinSends) // first, because it shortens all later runs
	s.runPass("time", func() { s.reduceDuration(s.best.Virtual / 16) })
	for round := 0; !s.Expired(); round++ {
		before := s.best.String()
		s.runPass("clients", func() { s.reduceList(clients) })
		s.runPass("rounds", func() { s.reduceList(rounds) })
		s.runPass("workloads", func() { s.reduceList(workloads) })
		s.runPass("faults", func() { s.reduceList(faults) })
		s.runPass("scripts", func() { s.reduceList(scripts) })
		s.runPass("batches", func() {
			s.seedsPerCandidate = maxSeedsPerCandidate
			s.thinSends()
			s.reduceList(sends)
		})
		s.runPass("actions", func() { s.reduceList(actions) })
		s.runPass("buggify points", func() { s.reduceList(buggifyPoints) })
		s.runPass("limits", func() { s.reduceList(limits) })
		s.runPass("network and disks", s.simplifyNetworkAndDisks)
		s.runPass("configs", func() { s.reduceList(configs) })
		s.runPass("brokers", s.reduceBrokers)
		s.runPass("voters", s.simplifyVoters)
		s.runPass("topics", func() { s.reduceList(unusedTopicList) })
		s.runPass("time", s.reduceTime)
		s.runPass("values", s.simplifyValues)
		if s.best.String() == before {
			break
		}
	}
	if s.best.FaultSlots > 0 { // last, because it keeps the order of events while faults are removed
		s.runPass("faults", func() { s.try(func(p *plan.Plan) { p.FaultSlots = 0 }) })
	}
	return s.best, s.runs
}

func (s *shrinker) runPass(what string, do func()) {
	if s.Expired() {
		return
	}
	before := s.best
	do()
	if s.Progress != nil && s.best != before {
		s.Progress(what, s.best, s.runs)
	}
}

// reduceScenarios keeps either the one failing scenario, without the plan's clients and faults, or
// no scenario.
func (s *shrinker) reduceScenarios() {
	if len(s.best.Scenarios) == 0 {
		return
	}
	if s.try(func(p *plan.Plan) { p.Clients, p.Faults, p.Workloads = nil, nil, nil }) {
		s.removeChunks(scenarios, 1)
	} else {
		s.try(func(p *plan.Plan) { p.Scenarios = nil })
	}
}

// firstFailing runs candidates concurrently and accepts the first one in order that fails. It
// returns its index, or -1.
func (s *shrinker) firstFailing(count int, candidate func(i int) *plan.Plan) int {
	for begin := 0; begin < count && !s.Expired(); begin += s.Jobs {
		end := min(begin+s.Jobs, count)
		tried, texts := make([]*plan.Plan, end-begin), make([]string, end-begin)
		var group sync.WaitGroup
		fails, runs := make([]bool, end-begin), make([]int, end-begin)
		for i := range tried {
			tried[i] = candidate(begin + i)
			if texts[i] = tried[i].String(); s.passingPlans[texts[i]] {
				continue
			}
			group.Go(func() { fails[i] = s.reproduces(tried[i], &runs[i]) })
		}
		group.Wait()
		for _, n := range runs {
			s.runs += n
		}
		for i, text := range texts {
			s.passingPlans[text] = s.passingPlans[text] || !fails[i]
		}
		for i, p := range tried {
			if fails[i] && (s.Confirm == nil || s.Confirm(p)) {
				s.best = p
				return begin + i
			}
		}
	}
	return -1
}

// reproduces reports whether a candidate fails, trying several seeds if allowed. A removal shifts
// the timing of everything after it, so a fault may miss the window that it hit by chance. A
// failing candidate keeps the seed that failed.
func (s *shrinker) reproduces(p *plan.Plan, runs *int) bool {
	seed := p.Seed
	for try := range max(1, min(s.seedsPerCandidate, maxOperationsPerCandidate/(1+p.Operations()))) {
		p.Seed = seed + uint64(try)
		*runs++
		if s.Fails(p) {
			return true
		}
		if s.Expired() {
			break
		}
	}
	p.Seed = seed
	return false
}

// try accepts the changed plan if it still fails, and reports whether it does.
func (s *shrinker) try(change func(p *plan.Plan)) bool {
	return s.firstFailing(1, func(int) *plan.Plan {
		p := s.best.Clone()
		change(p)
		return p
	}) == 0
}

// elementList gives indexed access to one kind of plan element.
type elementList struct {
	count  func(p *plan.Plan) int
	remove func(p *plan.Plan, out func(i int) bool) // removes the elements for which out is true
}

// reduceList removes as many elements as possible, in chunks of halving size.
func (s *shrinker) reduceList(of elementList) {
	whole := of.count(s.best)
	for size := whole; size > 0 && !s.Expired(); size /= 2 {
		// larger chunks are worth more seeds
		s.seedsPerCandidate = min(maxSeedsPerCandidate, max(1, maxSeedsPerCandidate*4*size/whole))
		s.removeChunks(of, size)
	}
	s.seedsPerCandidate = 1
}

// maxSeedsPerCandidate is the number of seeds for a promising candidate. maxOperationsPerCandidate
// bounds the total operations of those runs, because large plans are slow.
const (
	maxSeedsPerCandidate      = 8
	maxOperationsPerCandidate = 4000
)

// removeChunks makes one pass over the list, and removes each chunk of the given size that the
// failure does not need.
func (s *shrinker) removeChunks(of elementList, size int) {
	for begin := 0; ; {
		count := of.count(s.best)
		left := (count - begin + size - 1) / size
		if left <= 0 || s.Expired() {
			return
		}
		base := s.best
		taken := s.firstFailing(left, func(i int) *plan.Plan {
			p := base.Clone()
			from, to := begin+i*size, begin+(i+1)*size
			of.remove(p, func(k int) bool { return k >= from && k < to })
			return p
		})
		if taken < 0 {
			return
		}
		begin += taken * size // earlier chunks are needed; later ones have shifted here
	}
}
