// Command mutants runs the written plans of sim/testdata, or searches for mutants in generated seeds.
// Build it with -tags mutants, and run it in the repository's root.
//
// A plan must pass without mutants, hit the probes of its reach lines, and detect the targets that
// its comments name. A target is a mutant, which any checker outside its package may detect, or a
// mutant and the only invariant that may report:
//
//	# Detects ack-before-sync
//	# Detects ack-before-sync by AckedOnDisk
//
// A change to the broker shifts the timing of every run, so a plan has a few fixed seeds, of which
// -at-least must meet each expectation. A miss starts no search. Each target is named by a plan or
// listed in unplanned-mutants.txt.
//
// Plans bypass the generator, so -search requires generated seeds to detect the targets too.
//
// -tickets measures how many seeds the mutants of public tickets need.
// -rules measures in what share of the runs that execute it each safety rule's mutant is found.
// Both write docs/internals/CHECKS.md, and with either flag, the name "none" only writes the page.
package main

import (
	"flag"
	"fmt"
	"os"
	"runtime/debug"
	"time"

	"barnabas/core/mutant"
	"barnabas/sim"
)

func main() {
	s := suite{out: os.Stdout, draw: sim.Generate, runPlan: sim.RunPlan, enable: mutant.Switch}
	flag.StringVar(&s.dir, "dir", defaultDir, "`directory` of the lists of mutants, beside those of the plans")
	flag.IntVar(&s.jobs, "jobs", 2, "runs in parallel")
	flag.IntVar(&s.seeds, "seeds", 5, "seeds per plan")
	flag.IntVar(&s.minHits, "at-least", 1, "seeds in which a plan must meet each expectation")
	flag.Uint64Var(&s.firstSeed, "first-seed", 0, "added to the seeds of plans; where a search continues after its recorded seed")
	flag.BoolVar(&s.record, "record", false, "record the seeds that searches find")
	search := flag.String("search", "", "search for the targets that are `planned or unplanned`, instead of running plans")
	measuresTickets := flag.Bool("tickets", false, "measure the mutants of public tickets, and write "+pagePath)
	measuresRules := flag.Bool("rules", false, "measure the mutants of safety rules, and write "+pagePath)
	flag.IntVar(&s.limits.seeds, "max-seeds", 40, "with -rules: seeds per mutant, including those already recorded")
	flag.IntVar(&s.limits.executions, "executions", 10, "with -rules: executions after which a mutant needs no more seeds")
	flag.DurationVar(&s.limits.duration, "for", time.Hour, "with -rules: start no run after this `duration`")
	flag.BoolVar(&s.limits.isFresh, "fresh", false, "with -rules: discard the recorded results of the selected mutants")
	shown := flag.String("show", "", "print the violations by which plans detect this `mutant`")
	flag.Usage = func() {
		fmt.Fprintln(os.Stderr, "usage: mutants [flags] [PLAN, RULE or MUTANT...]")
		flag.PrintDefaults()
	}
	flag.Parse()
	if !mutant.Available || s.jobs < 1 || s.minHits < 1 || s.minHits > s.seeds {
		fmt.Fprintln(os.Stderr, "mutants: needs -tags mutants, -jobs of at least 1, and -at-least from 1 to -seeds")
		os.Exit(2)
	}
	debug.SetGCPercent(400) // a simulation has a small live heap
	var err error
	switch {
	case *shown != "":
		err = s.showMutant(*shown)
	case *measuresRules:
		err = s.updateRules(flag.Args())
	case *measuresTickets:
		err = s.updateTickets(flag.Args())
	case *search == "planned" || *search == "unplanned":
		err = s.searchAll(flag.Args(), *search == "planned")
	case *search == "":
		err = s.checkPlans(flag.Args())
	default:
		err = fmt.Errorf("-search: got %q, want planned or unplanned", *search)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
