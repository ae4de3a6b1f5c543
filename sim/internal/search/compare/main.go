//go:build compare

// Compare measures the CPU time that fresh seeds and the feedback search need to find mutants.
// From the root of the module:
//
//	go build -tags mutants,compare -overlay sim/internal/search/compare/testdata/overlay.json ./sim/internal/search/compare
//	GOMAXPROCS=1 ./compare > pool.txt
//	GOMAXPROCS=1 ./compare -pool pool.txt -trial 1
//
// These rules were fixed before the first run, and the search was tuned on no mutant:
//
//   - A mutant is a candidate if its seed in mutant-seeds.txt is the tenth or later, or if at most
//     2 of 20 pilot seeds reach its site. The pool has the candidates that change no pilot run.
//   - All mutants of the pool that an arm has not found are enabled together. A find is a plan that
//     fails with one mutant alone and passes without it. Reruns to establish that are not charged.
//   - Every other run of the feedback arm is the next seed of the fresh arm, at the same cost.
//   - The result is each arm's median time over the pairs of mutant and trial that either arm finds.
//     A miss counts as longer than any find. The search is kept if it halves that median.
package main

import (
	"cmp"
	"flag"
	"fmt"
	"log"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"

	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/internal/search"
	"barnabas/sim/internal/search/state"
	"barnabas/sim/plan"
)

func main() {
	poolFile := flag.String("pool", "", "file with the names of the mutants; without it, print them")
	trial := flag.Uint64("trial", 1, "selects the seeds")
	budget := flag.Duration("cpu", 2*time.Minute, "CPU time per arm")
	flag.Parse()
	debug.SetGCPercent(400)
	if *poolFile == "" {
		for _, m := range selectPool() {
			fmt.Println(m.Name)
		}
		return
	}
	names := readWords(*poolFile)
	pool := slices.DeleteFunc(mutant.All(), func(m mutant.Entry) bool { return !slices.Contains(names, m.Name) })
	runTrial(pool, *trial, *budget)
}

func readWords(path string) []string {
	text, err := os.ReadFile(path)
	if err != nil {
		log.Fatal(err)
	}
	return strings.Fields(string(text))
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		log.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

type outcome struct {
	plan           *plan.Plan
	digest, events uint64
	violations     []sim.Violation
	visits         []state.Visit
	cost           time.Duration
	reached, found []mutant.Entry // of the enabled mutants
}

func (o outcome) failed() bool { return len(o.violations) > 0 }

func run(p *plan.Plan, enabled []mutant.Entry) outcome {
	var ids []mutant.ID
	for _, m := range enabled {
		ids = append(ids, m.ID)
	}
	mutant.Switch(ids...)
	began, states := cpuTime(), state.NewRecorder()
	r := sim.RunPlan(p, sim.Options{UntilViolation: true, States: states})
	return outcome{
		plan: p, digest: r.Digest, events: r.Events, violations: r.Violations, visits: states.Visits, cost: cpuTime() - began,
		reached: slices.DeleteFunc(slices.Clone(enabled), func(m mutant.Entry) bool { return !mutant.Reached(m.ID) }),
	}
}

func without(all, removed []mutant.Entry) []mutant.Entry {
	return slices.DeleteFunc(slices.Clone(all), func(m mutant.Entry) bool { return slices.Contains(removed, m) })
}

func selectPool() []mutant.Entry {
	var pilots []outcome
	reaches := make(map[mutant.ID]int)
	for seed := range uint64(20) {
		pilots = append(pilots, run(search.Fresh(880_000_000+seed), nil))
		if pilots[seed].failed() {
			log.Fatalf("pilot %d: %v", seed, pilots[seed].violations[0])
		}
		for _, m := range mutant.All() {
			if mutant.Reached(m.ID) {
				reaches[m.ID]++
			}
		}
	}
	recorded := readWords("sim/testdata/campaign/mutant-seeds.txt")
	pool := slices.DeleteFunc(mutant.All(), func(m mutant.Entry) bool {
		at := slices.Index(recorded, m.Name)
		isLate := at >= 0 && recorded[at+1] >= "7000010"
		return !isLate && reaches[m.ID] > 2
	})
	slices.SortFunc(pilots, func(a, b outcome) int { return cmp.Compare(a.events, b.events) })
	for _, pilot := range pilots {
		log.Printf("%d of %d mutants left after %v", len(pool), len(mutant.All()), cpuTime())
		pool = without(pool, changing(pilot, pool))
	}
	return pool
}

// changing returns the mutants that change the pilot's run.
func changing(pilot outcome, enabled []mutant.Entry) []mutant.Entry {
	o := run(pilot.plan, enabled)
	if o.digest == pilot.digest && !o.failed() {
		return nil
	}
	if len(o.reached) <= 1 && len(enabled) == 1 {
		return enabled
	}
	changed := o.reached
	if half := len(o.reached) / 2; half > 0 {
		changed = slices.Concat(changing(pilot, o.reached[:half]), changing(pilot, o.reached[half:]))
	}
	if rest := without(enabled, o.reached); len(rest) > 0 && len(changed) > 0 {
		changed = append(changed, changing(pilot, rest)...)
	}
	return changed
}

// arm is one strategy in one trial.
type arm struct {
	name    string
	left    []mutant.Entry
	corpus  *search.Corpus
	reaches map[mutant.ID]int // runs that reached each site; shared by both arms
	runs    int
	spent   time.Duration
}

func runTrial(pool []mutant.Entry, trial uint64, budget time.Duration) {
	reaches := make(map[mutant.ID]int)
	fresh := &arm{name: "fresh", left: pool, corpus: search.NewCorpus(trial), reaches: reaches}
	var seeds []outcome
	for seed := 880_000_000 + trial*100_000; fresh.spent < budget; seed++ {
		o := fresh.test(search.Fresh(seed))
		fresh.charge(o, "seed")
		seeds = append(seeds, o)
	}
	feedback := &arm{name: "feedback", left: pool, corpus: search.NewCorpus(trial), reaches: reaches}
	for i := 0; feedback.spent < budget; i++ {
		feedback.charge(seeds[i], "seed")
		began := cpuTime()
		child := feedback.corpus.Child()
		feedback.spent += cpuTime() - began
		if child != nil && feedback.spent < budget {
			feedback.charge(feedback.test(child), "child")
		}
	}
	for _, a := range []*arm{fresh, feedback} {
		fmt.Printf("total %s %.1f s, %d runs, %d states\n", a.name, a.spent.Seconds(), a.runs, a.corpus.States())
	}
}

func (a *arm) charge(o outcome, origin string) {
	a.runs++
	a.spent += o.cost
	if !o.failed() {
		a.corpus.Add(o.plan, o.events, o.visits)
	}
	for _, m := range o.found {
		if slices.Contains(a.left, m) {
			fmt.Printf("find %s %s %.1f s, run %d, %s %d\n", a.name, m.Name, a.spent.Seconds(), a.runs, origin, o.plan.Seed)
		}
	}
	a.left = without(a.left, o.found)
}

// test runs the plan with the remaining mutants. If that fails, it returns the run without mutants,
// and those that the plan finds.
func (a *arm) test(p *plan.Plan) outcome {
	o := run(p, a.left)
	for _, m := range o.reached {
		a.reaches[m.ID]++
	}
	if !o.failed() {
		return o
	}
	clean := run(p, nil)
	if clean.failed() {
		a.save("unmutated", clean)
		return clean
	}
	for o.failed() {
		culprit := a.isolate(o)
		if culprit == nil {
			a.save("unattributed", o)
			break
		}
		clean.found = append(clean.found, culprit...)
		o = run(p, without(a.left, clean.found))
	}
	return clean
}

// isolate returns one mutant with which alone the plan of a failed run fails, or nil. It tries the
// most rarely reached sites first.
func (a *arm) isolate(o outcome) []mutant.Entry {
	suspects := o.reached
	if len(suspects) == 1 {
		return suspects
	}
	slices.SortStableFunc(suspects, func(x, y mutant.Entry) int { return a.reaches[x.ID] - a.reaches[y.ID] })
	split := max(1, len(suspects)/4)
	for _, part := range [][]mutant.Entry{suspects[:split], suspects[split:]} {
		if again := run(o.plan, part); again.failed() {
			return a.isolate(again)
		}
	}
	return nil
}

func (a *arm) save(kind string, o outcome) {
	name := fmt.Sprintf("%s-%d-%d.plan", kind, o.plan.Seed, a.runs+1)
	fmt.Printf("%s %s %s %s\n", kind, a.name, name, o.violations[0].Signature)
	if err := os.WriteFile(name, []byte(o.plan.String()), 0o644); err != nil {
		log.Fatal(err)
	}
}
