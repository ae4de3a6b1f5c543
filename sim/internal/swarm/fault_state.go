package swarm

import (
	"time"

	"barnabas/sim/internal/planinfo"
	"barnabas/sim/internal/rng"
	"barnabas/sim/plan"
)

// genFaultsAtStates, in a third of the multi-broker runs, generates faults that hit whichever
// broker reaches a state first.
func (g *generator) genFaultsAtStates() {
	rnd := g.sequence(rng.StreamFaultsAtStates)
	if !rnd.oneIn(3) {
		return
	}
	states := plan.States()
	g.repeatFault(rnd.between(2*time.Second, 12*time.Second), plan.Crash, 0, func(rnd *sequence, f plan.Fault) {
		f.When = states[rnd.below(uint64(len(states)))]
		switch f.Kind = []plan.Kind{plan.Crash, plan.Power, plan.Pause, plan.Split}[rnd.below(4)]; f.Kind {
		case plan.Split:
			f.How, f.For = plan.FromBrokers, rnd.between(200*time.Millisecond, 6*time.Second)
		case plan.Pause:
			f.For = rnd.between(200*time.Millisecond, 4*time.Second)
		default:
			f.Down = rnd.upTo(planinfo.MaxDowntime)
		}
		g.addFault(f)
	})
}

// genVoterChangeTruncation isolates the controller as soon as it has appended a voter change that
// is requested at the given time. The others usually elect a leader without that record.
func (g *generator) genVoterChangeTruncation(rnd *sequence, at time.Duration) {
	g.addFault(plan.Fault{
		At: at, When: plan.VoterChangeUncommitted, Kind: plan.Split, How: plan.FromBrokers, For: rnd.between(3*time.Second, 6*time.Second),
	})
}
