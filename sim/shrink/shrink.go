// Package shrink makes a failing plan small: it takes out whatever the failure does not need.
//
// It is delta debugging (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", 2002) over the parts of
// a plan, in the order of what pays most: time, clients, faults, batches, the network, disks, settings, brokers, and then
// the values of what is left. A candidate stands when a run of it still violates the same invariant. Rounds go on until one
// changes nothing, or until the time is up; whatever was reached by then is a failing plan.
//
// A candidate that gets rid of much is run with several small draws, not only with those the plan failed with.
//
// With several jobs candidates are tried at once and the first in order that fails is taken, so the outcome does not depend
// on which run ends first, as long as the time suffices.
//
// What it does not do: it knows nothing of how a run is judged. The caller does, and tells.
package shrink

import (
	"slices"
	"sync"
	"time"

	"barnabas/sim/plan"
)

// Options say how far to go.
type Options struct {
	// Fails runs a plan and says whether it fails as the first one did.
	Fails func(p *plan.Plan) bool
	// Jobs is how many candidates are tried at once.
	Jobs int
	// Expired says whether the time is up.
	Expired func() bool
	// Progress, if set, is called when a round of one kind of part has changed something.
	Progress func(what string, p *plan.Plan, runs int)
}

// shrinker is one shrinking.
type shrinker struct {
	Options
	best              *plan.Plan
	runs              int
	seedsPerCandidate int             // how many draws a candidate is run with before it is given up
	passingPlans      map[string]bool // candidates that did not fail, by their text
}

// Minimize returns the smallest plan that was found, and how many runs that took. Requires: the plan fails at that time.
func Minimize(p *plan.Plan, at time.Duration, o Options) (smallest *plan.Plan, runs int) {
	s := &shrinker{Options: o, best: p.Clone(), passingPlans: make(map[string]bool)}
	s.runPass("scenarios", s.reduceScenarios)
	s.truncateAfterFailure(at)
	s.runPass("batches", s.thinSends) // first what makes runs short
	s.runPass("time", func() { s.reduceDuration(s.best.Virtual / 16) })
	for round := 0; !s.Expired(); round++ {
		before := s.best.String()
		s.runPass("clients", func() { s.reduceList(clients) })
		s.runPass("faults", func() { s.reduceList(faults) })
		s.runPass("scripts", func() { s.reduceList(scripts) })
		s.runPass("batches", func() {
			s.seedsPerCandidate = maxSeedsPerCandidate
			s.thinSends()
			s.reduceList(sends)
		})
		s.runPass("deletions", func() { s.reduceList(actions) })
		s.runPass("rare paths", func() { s.reduceList(buggifyPoints) })
		s.runPass("limits", func() { s.reduceList(limits) })
		s.runPass("world", s.simplifyNetworkAndDisks)
		s.runPass("settings", func() { s.reduceList(configs) })
		s.runPass("brokers", s.reduceBrokers)
		s.runPass("replicas", s.simplifyVoters)
		s.runPass("topics", func() { s.reduceList(unusedTopicList) })
		s.runPass("time", s.reduceTime)
		s.runPass("values", s.simplifyValues)
		if s.best.String() == before {
			break
		}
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

// reduceScenarios keeps the one scenario that fails, without the clients and faults of the plan, or keeps none.
func (s *shrinker) reduceScenarios() {
	if len(s.best.Scenarios) == 0 {
		return
	}
	if s.try(func(p *plan.Plan) { p.Clients, p.Faults = nil, nil }) {
		s.removeChunks(scenarios, 1)
	} else {
		s.try(func(p *plan.Plan) { p.Scenarios = nil })
	}
}

// firstFailing tries candidates, some at once, and takes the first in their order that fails. It returns its place, or -1.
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
		if i := slices.Index(fails, true); i >= 0 {
			s.best = tried[i]
			return begin + i
		}
	}
	return -1
}

// reproduces runs a candidate, with other small draws too if there are tries left: what is taken out moves everything after it in
// time, so that a fault may miss the spot that it met by chance. A candidate that fails keeps the draws it failed with.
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

// try takes one candidate if it fails.
func (s *shrinker) try(change func(p *plan.Plan)) bool {
	return s.firstFailing(1, func(int) *plan.Plan {
		p := s.best.Clone()
		change(p)
		return p
	}) == 0
}

// elementList is a kind of thing that a plan has a list of.
type elementList struct {
	count  func(p *plan.Plan) int
	remove func(p *plan.Plan, out func(i int) bool) // those that out says yes to
}

// reduceList takes out of the plan as many parts of a kind as it can: half of them, then smaller and smaller pieces.
func (s *shrinker) reduceList(of elementList) {
	whole := of.count(s.best)
	for size := whole; size > 0 && !s.Expired(); size /= 2 {
		s.seedsPerCandidate = min(maxSeedsPerCandidate, max(1, maxSeedsPerCandidate*4*size/whole)) // what is large is worth more
		s.removeChunks(of, size)
	}
	s.seedsPerCandidate = 1
}

// maxSeedsPerCandidate is how many draws a candidate that is worth it is run with, and maxOperationsPerCandidate how many operations all these
// runs may have together: the runs of a large plan take long.
const (
	maxSeedsPerCandidate      = 8
	maxOperationsPerCandidate = 4000
)

// removeChunks goes through the list once, and takes out each piece of the size that is not needed.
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
		begin += taken * size // the pieces before are needed; what follows has moved here
	}
}
