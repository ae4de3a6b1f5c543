package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/plan"
)

const testMutant = "lost-long-poll-wakeup"

// fakeSimulator reports an invariant in the runs for which violated returns one.
type fakeSimulator struct {
	dir       string
	violated  func(seed uint64, hasMutant bool) string
	unreached []string
	searched  int // generated seeds
}

const testPlan = "# Detects " + testMutant + "\n# Detects " + testMutant + ` by AckedOnDisk
barnabas plan 1
seed 10
virtual 1s
reach clone-started
disk ordered
topic orders
`

func newFakeSimulator(t *testing.T) *fakeSimulator {
	f := &fakeSimulator{dir: filepath.Join(t.TempDir(), "campaign"), violated: onlySeed(12, "AckedOnDisk")}
	var unplanned strings.Builder
	for _, e := range mutant.All() {
		if e.Test == "" && e.Name != testMutant {
			unplanned.WriteString(e.Name + "\n")
		}
	}
	f.write(t, unplannedFile, unplanned.String())
	f.write(t, seedsFile, testMutant+" 10\n")
	f.write(t, pairsFile, "AckedOnDisk "+testMutant+" single 1 10\n")
	f.write(t, ticketsFile, "")
	f.write(t, "../cases/test.plan", testPlan)
	return f
}

func (f *fakeSimulator) write(t *testing.T, name, text string) {
	path := filepath.Join(f.dir, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
		t.Fatal(err)
	}
}

func onlySeed(detecting uint64, invariant string) func(uint64, bool) string {
	return func(seed uint64, hasMutant bool) string {
		if seed == detecting && hasMutant {
			return invariant
		}
		return ""
	}
}

func (f *fakeSimulator) suite() *suite {
	var enabled mutant.ID
	s := suite{dir: f.dir, jobs: 1, seeds: 5, minHits: 1, out: io.Discard}
	s.enable = func(id mutant.ID) { enabled = id }
	s.draw = func(o sim.Options) *plan.Plan {
		f.searched++
		return &plan.Plan{Seed: o.Seed}
	}
	s.runPlan = func(p *plan.Plan, o sim.Options) sim.Result {
		name := f.violated(p.Seed, enabled != mutant.None)
		if name != "" && (o.OnlyInvariant == "" || o.OnlyInvariant == name) {
			return sim.Result{Violations: []sim.Violation{{Invariant: name}}}
		}
		return sim.Result{Unreached: f.unreached, Unknown: uint64(len(f.unreached))}
	}
	f.searched = 0
	return &s
}

// requireError requires an error that contains want, or none if want is empty.
func requireError(t *testing.T, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func alwaysViolated(uint64, bool) string { return "AckedOnDisk" }

func TestPlan(t *testing.T) {
	for _, c := range []struct {
		name      string
		violated  func(uint64, bool) string
		unreached []string
		minHits   int
		text      string
		want      string
	}{
		{name: "may detect in its last seed", violated: onlySeed(14, "AckedOnDisk")},
		{name: "has no further seeds", violated: onlySeed(15, "AckedOnDisk"), want: "got 0 of 5"},
		{name: "needs enough hits", minHits: 2, want: "got 1 of 5, want 2"},
		{name: "needs an independent checker", violated: onlySeed(12, "Panic"), want: testMutant + ": got 0"},
		{name: "needs the paired invariant", violated: onlySeed(12, "LostWrite"), want: "by AckedOnDisk: got 0"},
		{name: "must pass without the mutant", violated: alwaysViolated, want: "fails without a mutant"},
		{name: "must reach its probes", unreached: []string{"clone-started"}, want: "reach clone-started: got 0"},
		{name: "must be short", text: testPlan + strings.Repeat("\n", maxPlanLines), want: "want at most 80"},
		{name: "names existing mutants", text: testPlan + "# Detects nothing\n", want: "unknown mutant"},
		{name: "cannot drop a target", text: strings.Replace(testPlan, "Detects", "", 1), want: "no plan detects"},
		{name: "replaces a listed target", text: testPlan + "# Detects ack-before-sync\n", want: "remove the line"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFakeSimulator(t)
			f.unreached = c.unreached
			if c.violated != nil {
				f.violated = c.violated
			}
			if c.text != "" {
				f.write(t, "../cases/test.plan", c.text)
			}
			s := f.suite()
			s.minHits = max(c.minHits, 1)
			requireError(t, s.checkPlans(nil), c.want)
			if f.searched != 0 {
				t.Errorf("generated seeds: got %d, want none", f.searched)
			}
		})
	}
}

func TestSearch(t *testing.T) {
	for _, c := range []struct {
		name     string
		violated func(uint64, bool) string
		searched int // per target
		want     string
	}{
		{"starts at the recorded seed", onlySeed(10, "AckedOnDisk"), 1, ""},
		{"continues with fresh seeds", onlySeed(5002, "AckedOnDisk"), 1 + 3, ""},
		{"ends after the recorded seed", onlySeed(12, "AckedOnDisk"), 1 + searchSeeds + 2, ""},
		{"needs an independent checker", onlySeed(12, "Panic"), 1 + 2*searchSeeds, "not detected"},
		{"rejects seeds that fail without the mutant", alwaysViolated, 3, "not detected"},
		{"reports seeds that fail without the mutant", alwaysViolated, 3, "also fails without the mutant"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFakeSimulator(t)
			f.violated = c.violated
			s := f.suite()
			s.firstSeed, s.record = 5000, true
			requireError(t, s.searchAll(nil, true), c.want)
			if f.searched != 2*c.searched {
				t.Errorf("generated seeds: got %d, want %d", f.searched, 2*c.searched)
			}
			if c.want == "" {
				requireError(t, f.suite().searchAll(nil, true), "")
				if f.searched != 2 {
					t.Errorf("generated seeds after recording: got %d, want 2", f.searched)
				}
			}
		})
	}
}

func TestSearchBeginsWithLikelyScenarios(t *testing.T) {
	const likely, other = "records-compaction", "groups-classic"
	for _, c := range []struct {
		name, generated string
		wantsWholeSeeds bool
	}{
		{"runs only that scenario", likely, false},
		{"adds no scenario that the generator omits", "groups-offsets", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFakeSimulator(t)
			f.write(t, "../cases/test.plan", testPlan+"scenario "+likely+" 1\n")
			s, ranOther := f.suite(), false
			s.draw = func(o sim.Options) *plan.Plan {
				return &plan.Plan{Seed: o.Seed, Scenarios: []plan.Scenario{{Name: other}, {Name: c.generated}}}
			}
			run := s.runPlan
			s.runPlan = func(p *plan.Plan, o sim.Options) sim.Result {
				ranOther = ranOther || len(p.Scenarios) > 0 && p.Scenarios[0].Name == other
				return run(p, o)
			}
			requireError(t, s.searchAll(nil, true), "")
			if ranOther != c.wantsWholeSeeds {
				t.Errorf("ran whole seeds: got %v, want %v", ranOther, c.wantsWholeSeeds)
			}
		})
	}
}

func TestPlansOfTheRepositoryLoad(t *testing.T) {
	if files, err := loadPlans("../../../" + defaultDir); err != nil || len(files) == 0 {
		t.Errorf("got %d plans and %v", len(files), err)
	}
}

func TestShowMutant(t *testing.T) {
	f := newFakeSimulator(t)
	var out strings.Builder
	s := f.suite()
	s.out = &out
	requireError(t, s.showMutant(testMutant), "")
	if want := "test.plan\n  AckedOnDisk"; !strings.Contains(out.String(), want) {
		t.Errorf("got %q, want %q", out.String(), want)
	}
	requireError(t, s.showMutant("ack-before-sync"), "no plan detects")
	f.violated = onlySeed(15, "AckedOnDisk")
	requireError(t, s.showMutant(testMutant), "got 0 of 5")
}
