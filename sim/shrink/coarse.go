package shrink

import (
	"time"

	"barnabas/sim/plan"
)

// grace is how much later than the best plan a candidate of Coarse may fail.
const grace = 2 * time.Second

// Coarse makes a failing plan small and quick to run, in far fewer runs than Minimize. It removes
// only time, clients, faults and operations, the largest chunks first. p must fail at the virtual
// time at, and have no scenarios.
//
// run reports whether and when a plan fails. It may abandon the plan at stopAt, unless that is 0.
func Coarse(p *plan.Plan, at time.Duration, run func(p *plan.Plan, stopAt time.Duration) (at time.Duration, fails bool),
	expired func() bool,
) *plan.Plan {
	s := &shrinker{best: p.Clone(), passingPlans: make(map[string]bool)}
	s.Jobs, s.Expired = 1, expired
	s.Fails = func(p *plan.Plan) bool {
		// The end stays, because faults and workloads change their behavior as it approaches.
		var stopAt time.Duration
		if end := p.Virtual; at+grace < end {
			stopAt = at + grace
			truncatePlan(p, stopAt)
			p.Virtual = end
		}
		when, fails := run(p, stopAt)
		if fails {
			at = when
		}
		return fails
	}
	// A failure in the final checks does not say how much of the plan it needs.
	shorten := func(by time.Duration) {
		for at+grace >= s.best.Virtual && s.best.Virtual >= by*time.Second/2 {
			if !s.try(func(p *plan.Plan) { truncatePlan(p, (p.Virtual / by).Truncate(time.Millisecond)) }) {
				return
			}
		}
	}
	remove := func(of elementList, parts int) {
		for count := of.count(s.best); count >= parts; {
			s.removeChunks(of, (count+parts-1)/parts)
			before := count
			if count = of.count(s.best); count == before || parts > 2 {
				return
			}
		}
	}
	thin := func(in int) {
		for sends.count(s.best) >= 8*in && s.try(func(p *plan.Plan) { keepEveryNthSend(p, in, false) }) {
		}
	}
	shorten(8)
	remove(clients, 2)
	thin(8)
	remove(faults, 1)
	remove(clients, 4)
	shorten(2)
	thin(2)
	remove(faults, 2)
	remove(actions, 2)
	s.removeChunks(clients, 1)
	remove(faults, 4)
	remove(faults, 8)

	s.Expired = func() bool { return false } // an earlier end is worth its runs in any case
	for _, margin := range []time.Duration{100 * time.Millisecond, 2 * grace} {
		end := (at + margin).Truncate(time.Millisecond)
		if end < s.best.Virtual && s.try(func(p *plan.Plan) { truncatePlan(p, end) }) {
			break
		}
	}
	return s.best
}
