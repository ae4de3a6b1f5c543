package swarm

import (
	"time"

	"barnabas/sim/internal/nemesis"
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
	repeatFault(g, rnd.between(2*time.Second, 12*time.Second), 0, func(rnd *sequence, f *nemesis.Crash) {
		f.When = states[rnd.below(uint64(len(states)))]
		switch rnd.below(4) {
		case 0:
			g.addFault(&nemesis.Crash{Header: f.Header, Down: rnd.upTo(planinfo.MaxDowntime)})
		case 1:
			g.addFault(&nemesis.PowerLoss{Header: f.Header, Down: rnd.upTo(planinfo.MaxDowntime)})
		case 2:
			g.addFault(&nemesis.Pause{Header: f.Header, For: rnd.between(200*time.Millisecond, 4*time.Second)})
		default:
			g.addFault(&nemesis.Partition{Header: f.Header, Peers: plan.FromBrokers, For: rnd.between(200*time.Millisecond, 6*time.Second)})
		}
	})
}

// genVoterChangeTruncation isolates the controller as soon as it has appended a voter change that
// is requested at the given time. The others usually elect a leader without that record.
func (g *generator) genVoterChangeTruncation(rnd *sequence, at time.Duration) {
	g.addFault(&nemesis.Partition{
		Header: nemesis.Header{At: at, When: plan.VoterChangeUncommitted}, Peers: plan.FromBrokers,
		For: rnd.between(3*time.Second, 6*time.Second),
	})
}
