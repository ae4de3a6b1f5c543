package main

import (
	"github.com/spf13/pflag"

	"barnabas/core/mutant"
)

// startCommand returns the "start" command.
func startCommand(rt *startRuntime) *command {
	return &command{
		name:    "start",
		short:   "run a broker",
		usage:   "[flags]",
		long:    startHelp,
		prepare: rt.bind(prepareStart),
	}
}

// configShowCommand returns the "config show" command.
func configShowCommand() *command {
	return &command{
		name:    "show",
		short:   "show what a start would run with, and where it comes from",
		usage:   "[flags]",
		long:    configShowHelp,
		prepare: prepareConfigShow,
	}
}

// startRuntime is how the command runs a broker. Tests replace its functions.
type startRuntime struct {
	serve func(s site, stop <-chan struct{}) error
	give  func(mutant.ID)
}

// newStartRuntime returns the Runtime that runs real brokers.
func newStartRuntime() *startRuntime {
	return &startRuntime{serve: serveWithThreads, give: mutant.Switch}
}

// launcher is a program that can start brokers.
type launcher struct {
	*program
	*startRuntime
}

func (rt *startRuntime) bind(prepare func(*launcher, *pflag.FlagSet) func() int) prepareFunc {
	return func(p *program, flags *pflag.FlagSet) func() int { return prepare(&launcher{p, rt}, flags) }
}
