package simulate

import (
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/plan"
)

// testProgram runs "sim" and "check" with a fake simulator.
type testProgram struct {
	*clitest.Harness
	Simulator
	enabledMutant mutant.ID
}

func newTestProgram() *testProgram {
	p := &testProgram{}
	p.Simulator = Simulator{
		RunSeed: func(o sim.Options) sim.Result { return sim.Result{Seed: o.Seed, Virtual: o.Virtual} },
		runPlan: func(p *plan.Plan, _ sim.Options) sim.Result { return sim.Result{Seed: p.Seed, Virtual: p.Virtual} },
		Profiles: func() []sim.Profile {
			return []sim.Profile{{Name: "swarm", Doc: "all"}, {Name: "no-faults", Doc: "none"}}
		},
		EnableMutant: func(id mutant.ID) { p.enabledMutant = id },
	}
	p.Harness = clitest.New(Command(&p.Simulator), CheckCommand(&p.Simulator))
	return p
}
