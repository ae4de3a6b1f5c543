// Package cli is the framework that all commands share: the command tree, help, exit codes, the
// parsers of values, and output formatting. Cobra dispatches the commands and completes them in
// shells.
//
// A command reaches the terminal, the network and signals only through a [Program], so tests can
// run it in-process (see package clitest). Every command family imports this package, so it must
// not import the broker (package core) or the simulator.
package cli
