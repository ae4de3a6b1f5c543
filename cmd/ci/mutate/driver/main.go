// Command driver runs one simulation for mutate, and prints its digest or its first violation.
package main

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"time"

	"barnabas/sim"
)

func main() {
	o := sim.Options{Virtual: 15 * time.Second, UntilViolation: true}
	flag.Uint64Var(&o.Seed, "seed", 1, "the seed")
	flag.StringVar(&o.Scenario, "scenario", "", "run this scenario instead of random faults")
	flag.StringVar(&o.Profile, "profile", "", "the profile of the random faults")
	lists := flag.Bool("list", false, "print a flag for each profile and scenario")
	flag.Parse()
	if *lists {
		for _, p := range sim.Profiles() {
			// The first can fail without a mutant, and the others add nothing.
			if !slices.Contains([]string{"experimental", "scenarios", "speed", "reference"}, p.Name) {
				fmt.Println("-profile=" + p.Name)
			}
		}
		for _, s := range sim.Scenarios() {
			fmt.Println("-scenario=" + s.Name)
		}
		return
	}
	p := sim.Generate(o)
	if o.Scenario == "" {
		p.Scenarios = nil
	}
	r := sim.RunPlan(p, o)
	if len(r.Violations) > 0 {
		fmt.Printf("%s: %s\n", r.Violations[0].Invariant, r.Violations[0].Detail)
		os.Exit(1)
	}
	fmt.Printf("%016x\n", r.Digest)
}
