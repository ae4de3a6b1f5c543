package main

import (
	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/plan"
)

// simTrial runs "sim" and "check" with a fake simulator.
type simTrial struct {
	*harness
	simulator
	given mutant.ID
}

func newSimTrial() *simTrial {
	p := &simTrial{}
	p.simulator = simulator{
		simulate: func(o sim.Options) sim.Result { return sim.Result{Seed: o.Seed, Virtual: o.Virtual} },
		rerun:    func(p *plan.Plan, _ sim.Options) sim.Result { return sim.Result{Seed: p.Seed, Virtual: p.Virtual} },
		profiles: func() []sim.Profile { return []sim.Profile{{Name: "swarm", Doc: "all"}, {Name: "calm", Doc: "none"}} },
		give:     func(id mutant.ID) { p.given = id },
	}
	p.harness = newHarness(simCommand(&p.simulator), checkCommand(&p.simulator))
	return p
}
