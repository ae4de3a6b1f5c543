package sim

import (
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"barnabas/fuzz/sample"
	"barnabas/sim/plan"
)

// A run depends only on its plan: the plan, parsed back from text, yields the same digest as the
// seed.
func TestARunByItsPlanIsTheRunByItsSeed(t *testing.T) {
	for i, profile := range Profiles() {
		for seed := range sample.Size(t, 2, uint64(20)) {
			o := Options{Seed: 60 + seed, Virtual: 5 * time.Second, Profile: profile.Name}
			chosen := Generate(o)
			read, err := plan.Parse(chosen.String())
			if err != nil {
				t.Fatalf("%s, seed %d: %v", profile.Name, o.Seed, err)
			}
			if !reflect.DeepEqual(chosen, read) {
				t.Fatalf("%s, seed %d: the plan does not round-trip", profile.Name, o.Seed)
			}
			if seed > 0 && (seed > 3 || profile.Name != "swarm") || !isSampled(i+int(seed), 25) {
				continue
			}
			if want, got := Run(o).Digest, RunPlan(read, Options{}).Digest; got != want {
				t.Errorf("%s, seed %d: digest %016x from the seed, %016x from the plan", profile.Name, o.Seed, want, got)
			}
		}
	}
}

// Removing a fault from a plan does not change any other random choice, so the run is identical up
// to the time of that fault.
func TestARunWithoutItsLastFaultIsTheSameUntilThen(t *testing.T) {
	sample.Skip(t)
	const reorderedSeed = 5 // has simultaneous events whose order matters
	tried := 0
	for seed := range uint64(6) {
		o := Options{Seed: seed, Virtual: 10 * time.Second, Profile: "swarm"}
		p := Generate(o)
		if len(p.Faults) == 0 || tried >= 3 && seed != reorderedSeed && !*full {
			continue
		}
		last := p.Faults[len(p.Faults)-1]
		p.Virtual = last.At - 1 // both runs end before the fault
		with := RunPlan(p, Options{}).Digest
		p.Faults = p.Faults[:len(p.Faults)-1]
		if without := RunPlan(p, Options{}).Digest; without != with && last.Kind != plan.Rollback && last.Kind != plan.Restore && last.Kind != plan.Grow &&
			last.Kind != plan.Mistake {
			t.Errorf("seed %d: a future fault changed the run", seed)
		}
		tried++
	}
	if tried < 3 {
		t.Fatalf("only %d seeds had a fault", tried)
	}
}

// regressionPlans returns the short plans that once found a bug or a mutant, by file name.
func regressionPlans(t *testing.T) map[string]*plan.Plan {
	files, err := filepath.Glob("testdata/regressions/*.plan")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	all := make(map[string]*plan.Plan)
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		p, err := plan.Parse(string(text))
		if err == nil {
			err = Check(p)
		}
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		if p.Expect == "" || CheckerPackage(p.Expect) == "" {
			t.Errorf("%s expects no invariant, or an unknown one: %q", file, p.Expect)
		}
		all[file] = p
	}
	return all
}

// Each regression plan found a bug that is now fixed, or a mutant. Without mutants, all of them
// pass. Only the smallest run by default; .ci/run plans runs them all.
func TestRegressionsStayFixed(t *testing.T) {
	sample.Skip(t)
	for file, p := range regressionPlans(t) {
		if !*full && len(p.String()) > 400 {
			continue
		}
		for _, v := range RunPlan(p, Options{}).Violations {
			t.Errorf("%s at %v: %s: %s\ngo run ./cmd/barnabas sim replay --without-mutant sim/%s", file, time.Duration(v.At), v.Invariant, v.Detail, file)
		}
	}
}
