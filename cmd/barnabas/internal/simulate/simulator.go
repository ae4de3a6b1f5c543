package main

import (
	"os"
	"runtime/debug"
	"sync"

	"github.com/spf13/pflag"

	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/plan"
)

// simulator is the part of package sim that the commands call. Tests replace its functions.
type simulator struct {
	simulate func(sim.Options) sim.Result
	rerun    func(*plan.Plan, sim.Options) sim.Result
	another  func(arguments []string) error // runs this program in a child process
	profiles func() []sim.Profile
	give     func(mutant.ID)
	pageFile string // default path of the failure report; "" for none
}

// newSimulator returns the real simulator.
func newSimulator() *simulator {
	return &simulator{
		simulate: simulate, rerun: sim.RunPlan, another: another, profiles: sim.Profiles,
		give: mutant.Switch, pageFile: pageFile,
	}
}

// runner is a program that can run simulations.
type runner struct {
	*program
	*simulator
}

func (s *simulator) bind(prepare func(*runner, *pflag.FlagSet) func() int) prepareFunc {
	return func(p *program, flags *pflag.FlagSet) func() int { return prepare(&runner{p, s}, flags) }
}

func simulate(o sim.Options) sim.Result {
	spend()
	return sim.Run(o)
}

// spend has the garbage collector take memory rather than time, unless GOGC says otherwise: a simulated world keeps little of
// what it makes, and is over in a second.
var spend = sync.OnceFunc(func() {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(400)
	}
})
