package simulate

import (
	"os"
	"sync"
	"sync/atomic"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/gctune"
	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/plan"
)

// Simulator is the part of package sim that the commands call. Tests replace its functions.
type Simulator struct {
	RunSeed         func(sim.Options) sim.Result
	runPlan         func(*plan.Plan, sim.Options) sim.Result
	runChild        func(args []string) error // runs this program in a child process
	Profiles        func() []sim.Profile
	EnableMutant    func(mutant.ID)
	defaultPagePath string // default path of the failure report; "" for none

	// program is the name of a research program, which has the commands at its top level, or "".
	program    string
	extensions sim.Extensions
}

// NewSimulator returns the real simulator.
func NewSimulator() *Simulator {
	return &Simulator{
		RunSeed: runSimulation, runPlan: sim.RunPlan, runChild: runChildProcess, Profiles: sim.Profiles,
		EnableMutant: mutant.Switch, defaultPagePath: defaultPageFile,
	}
}

// runner is a program that can run simulations.
type runner struct {
	*cli.Program
	*Simulator
}

func (s *Simulator) bind(prepare func(*runner, *pflag.FlagSet) func() int) cli.PrepareFunc {
	return func(p *cli.Program, flags *pflag.FlagSet) func() int {
		run := prepare(&runner{p, s}, flags)
		return func() int {
			if err := s.extensions.Validate(); err != nil {
				return p.Fail(s.program, err)
			}
			return run()
		}
	}
}

func runSimulation(o sim.Options) sim.Result {
	tuneGC()
	runningSimulations.Add(1)
	defer runningSimulations.Add(-1)
	return sim.Run(o)
}

// tuneGC trades memory for less garbage collection, unless GOGC is set. Most simulations have a
// small live heap and last about a second. A long one gets a fixed headroom instead.
var tuneGC = sync.OnceFunc(func() {
	if os.Getenv("GOGC") == "" {
		gctune.Follow(func(liveBytes, _ uint64) int {
			headroom := uint64(max(runningSimulations.Load(), 1)) * heapHeadroomBytes
			return int(min(max(headroom*5/max(liveBytes, 1)*20, 40), 400))
		})
	}
})

const heapHeadroomBytes = 256 << 20 // for each simulation

var runningSimulations atomic.Int32
