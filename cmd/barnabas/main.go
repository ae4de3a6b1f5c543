// Command barnabas is a Kafka-compatible broker, its admin and client tools, and the front end of
// its simulator. Run "barnabas help" for the list of commands.
//
// Data goes to stdout and diagnostics go to stderr. The exit code is 0 for success, 1 for failure,
// 2 for a usage error, and 6 if a check found a violation.
//
// Each command family is a package under internal; commands.go assembles the tree.
package main

//go:generate go test . -run ^TestReferencesAreFresh$ -count=1 -references.update

import (
	"os"

	"barnabas/cmd/barnabas/internal/cli"
	"barnabas/cmd/barnabas/internal/simulate"
	"barnabas/cmd/barnabas/internal/start"
	"barnabas/core/mutant"
)

func main() {
	root := commands(start.NewRuntime(), simulate.NewSimulator())
	os.Exit(cli.NewProgram(root, mutant.Available).Run(os.Args[1:]))
}
