// Command mutants verifies that the simulator detects every mutant, and that every safety invariant
// detects the mutant it is paired with. Build it with -tags mutants, and run it in the repository's
// root.
//
// It replays small recorded plans, which must fail with their mutant and pass without it. If no plan
// detects a mutant, it searches generated seeds, which is much slower. Since plans bypass the
// generator, -search also searches for mutants that a plan has detected.
//
// With -tickets it instead measures how many seeds the mutants of public tickets need, and writes
// docs/TICKETS.md. The name "none" only writes the page.
package main

import (
	"flag"
	"fmt"
	"os"
	"runtime/debug"

	"barnabas/core/mutant"
	"barnabas/sim"
)

func main() {
	s := suite{out: os.Stdout, draw: sim.Draw, runPlan: sim.RunPlan, enable: mutant.Switch}
	flag.StringVar(&s.dir, "dir", defaultDir, "`directory` of the recorded seeds and plans")
	flag.IntVar(&s.jobs, "jobs", 2, "runs in parallel")
	flag.BoolVar(&s.record, "record", false, "record the seeds that searches find, and a plan for each miss")
	flag.Uint64Var(&s.shrinkEvents, "shrink-events", 300_000, "simulator events to spend on shrinking a plan")
	flag.DurationVar(&s.searchBudget, "search", 0, "time to spend on searches that test the generator")
	flag.IntVar(&s.rotation, "rotation", 0, "selects the first mutant of these searches")
	measuresTickets := flag.Bool("tickets", false, "measure the mutants of "+ticketsPagePath+", and write that page")
	flag.Usage = func() {
		fmt.Fprintln(os.Stderr, "usage: mutants [flags] [MUTANT...]")
		flag.PrintDefaults()
	}
	flag.Parse()
	if !mutant.Available || s.jobs < 1 || s.rotation < 0 {
		fmt.Fprintln(os.Stderr, "mutants: needs -tags mutants, -jobs of at least 1 and -rotation of at least 0")
		os.Exit(2)
	}
	debug.SetGCPercent(400) // a simulation has a small live heap
	run := s.run
	if *measuresTickets {
		run = s.updateTickets
	}
	if err := run(flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
