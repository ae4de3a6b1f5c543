//go:build mutants

package strict_test

import (
	"flag"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"barnabas/core/internal/strict"
	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/plan"
)

var survey = flag.Bool("survey", false, "also run the mutants that are not listed, and log what detects each first")

// Each listed mutant fails its assertion before any checker reports a violation.
func TestAssertionsFindMutants(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	strict.Switch(true)
	defer strict.Switch(false)
	plans, wanted := plansByMutant(t), make(map[string]string)
	if *survey {
		for name := range plans {
			wanted[name] = ""
		}
	}
	for line := range strings.Lines(readFile(t, "testdata/stopped.txt")) {
		if name, text, _ := strings.Cut(strings.TrimSpace(line), " "); name != "#" {
			wanted[name] = text
		}
	}
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		t.Run(name, func(t *testing.T) {
			v, want := firstViolation(t, name, plans[name]), wanted[name]
			t.Logf("%s: %s: %.250s", name, v.Invariant, v.Detail)
			_, failure, _ := strings.Cut(v.Detail, "assertion failed: ")
			if !strings.Contains(failure, want) {
				t.Errorf("want the assertion %q", want)
			}
		})
	}
}

// firstViolation runs the plan with the gate's five seeds, until the mutant violates something.
func firstViolation(t *testing.T, name, planText string) sim.Violation {
	m, exists := mutant.Find(name)
	p, err := plan.Parse(planText)
	if !exists || err != nil {
		t.Fatalf("no such mutant, or no valid plan for it: %v", err)
	}
	mutant.Switch(m.ID)
	defer mutant.Switch(mutant.None)
	for range 5 {
		r := sim.RunPlan(p.Clone(), sim.Options{UntilViolation: true})
		if len(r.Violations) > 0 {
			return r.Violations[0]
		}
		p.Seed++
		for i := range p.Scenarios {
			p.Scenarios[i].Seed += 1000
		}
	}
	t.Fatal("no violation")
	return sim.Violation{}
}

// plansByMutant returns the text of one plan for each mutant that the gate detects.
func plansByMutant(t *testing.T) map[string]string {
	plans, target := make(map[string]string), regexp.MustCompile(`(?m)^# Detects (\S+)`)
	for _, dir := range []string{"regressions", "cases"} {
		paths, err := filepath.Glob("../../../sim/testdata/" + dir + "/*.plan")
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range paths {
			text := readFile(t, path)
			for _, match := range target.FindAllStringSubmatch(text, -1) {
				plans[match[1]] = text
			}
		}
	}
	return plans
}

func readFile(t *testing.T, path string) string {
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
