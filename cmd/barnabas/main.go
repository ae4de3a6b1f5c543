// Command barnabas is the one binary: the broker, and the front end of its simulator.
//
//	barnabas start            runs a broker
//	barnabas topic ...        makes, lists, describes, alters and deletes the topics of a cluster
//	barnabas produce          sends lines as records
//	barnabas consume          prints records
//	barnabas acl ...          says who may do what
//	barnabas cluster          shows brokers and partitions in trouble, and moves partitions
//	barnabas config ...       shows and changes settings
//	barnabas bench            puts a load on a broker, and measures it
//	barnabas explain          says what an error code means, and what to do
//	barnabas dump-log         shows what a file of a data folder holds, and checks it
//	barnabas doctor           says what state a data folder is in, and what a start would do
//	barnabas check            judges a history of what clients did and saw
//	barnabas sim ...          runs simulated clusters, and checks what they promise
//	barnabas completion       prints a script that completes commands in a shell
//	barnabas version          says what was built, from what
//	barnabas help             explains a command, or the settings
//
// stdout is data, stderr is talk. Exit codes: 0 done, 1 failed, 2 wrong usage, 6 a check found a violation.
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
