// Package research gives a program with its own simulator extensions the commands of "barnabas
// sim", through [Main]. docs/RESEARCH.md is the guide, and the directory majority is a complete program.
//
// # Plan format
//
// The first line is "barnabas plan 1", # starts a comment, and indentation is ignored. A plan that
// names an extension which the program lacks is rejected.
//
//   - "seed 7", "virtual 30s": the source of unlisted choices; the length of the fault phase
//   - "variant NAME", "invariant NAME", "workload NAME SEED": extensions; the program's invariants
//     apply even if unlisted, and a variant may have parameters, as in "adaptive:factor=4"
//   - "scenario NAME SEED": a scenario, run afterwards in its own cluster
//   - "expect INVARIANT", "mutant NAME": the known violation; a planted bug
//   - "set NAME VALUE": a broker config
//   - "disk ordered call 4us …": one node and its disk; IDs count from 1
//   - "voters 3 apart": the first three nodes vote; apart makes them controllers only
//   - "network …", "chance NAME", "limit NAME VALUE": delay and loss; a buggify point; a knob
//   - "topic NAME": a topic; exactly one in a cluster
//   - "fault 1 at 5s crash broker 2 down 1s": a fault (see plan.Kind), after the disk lines
//   - "fault-slots 12": up to this many faults, their number does not affect the order of
//     simultaneous events
//   - "client 1 fetch-version 12": a client, followed by its actors, after the topic lines
//   - "producer 1 topic t acks -1 version 9": an actor; others include consumer, member and
//     transactor
//   - "send 1 2s 3x100": at 2 s, it sends three records of up to 100 bytes
//
// IDs key random choices, so deleting a line leaves the others' choices unchanged.
package research

import (
	"os"

	"barnabas/cmd/internal/simulate"
	"barnabas/sim"
)

// Main runs the command in os.Args, which is run, replay, view, shrink, campaign, report, compare or
// help, and exits the process. Campaigns start the program again as a worker, so it must call Main with
// the same extensions every time, and print nothing to stdout before.
func Main(extensions sim.Extensions) {
	os.Exit(simulate.NewResearchProgram(extensions).Run(os.Args[1:]))
}
