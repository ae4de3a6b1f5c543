package start

import (
	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/faults"
	"barnabas/core/mutant"
)

// Command returns the "start" command.
func Command(rt *Runtime) *cli.Command {
	return &cli.Command{
		Name:    "start",
		Short:   "start a broker",
		Usage:   "[flags]",
		Long:    startHelp,
		Prepare: rt.bind(prepareStart),
	}
}

// ShowConfigCommand returns the "config show" command.
func ShowConfigCommand() *cli.Command {
	return &cli.Command{
		Name:    "show",
		Short:   "show the config that start would use, and where each value comes from",
		Usage:   "[flags]",
		Long:    configShowHelp,
		Prepare: prepareConfigShow,
	}
}

// Runtime is how the command runs a broker. Tests replace its functions.
type Runtime struct {
	Serve        func(s BrokerSpec, stop <-chan struct{}) error
	EnableMutant func(mutant.ID)
}

// NewRuntime returns the Runtime that runs real brokers.
func NewRuntime() *Runtime {
	return &Runtime{Serve: serveWithThreads, EnableMutant: mutant.Switch}
}

// launcher is a program that can start brokers.
type launcher struct {
	*cli.Program
	*Runtime
	faultServer *faults.Server // nil until the process runs, and without --faults
	logQueue    *logQueue      // nil until the process runs
}

func (rt *Runtime) bind(prepare func(*launcher, *pflag.FlagSet) func() int) cli.PrepareFunc {
	return func(p *cli.Program, flags *pflag.FlagSet) func() int {
		return prepare(&launcher{Program: p, Runtime: rt}, flags)
	}
}
