package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/plan"
)

const testMutant = "lost-long-poll-wakeup"

// fakeSimulator reports an invariant in the runs for which violated returns one.
type fakeSimulator struct {
	dir      string
	violated func(seed uint64, hasMutant bool) string
	searched int // generated seeds
}

func newFakeSimulator(t *testing.T) *fakeSimulator {
	f := &fakeSimulator{dir: t.TempDir(), violated: onlySeed(12, "AckedOnDisk")}
	if err := os.Mkdir(filepath.Join(f.dir, plansDir), 0o755); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		seedsFile: testMutant + " 10\n", pairsFile: "AckedOnDisk " + testMutant + " single 1 10\n", ticketsFile: "",
	} {
		if err := os.WriteFile(filepath.Join(f.dir, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return f
}

func onlySeed(detecting uint64, invariant string) func(uint64, bool) string {
	return func(seed uint64, hasMutant bool) string {
		if seed == detecting && hasMutant {
			return invariant
		}
		return ""
	}
}

func (f *fakeSimulator) run(record bool, search time.Duration) error {
	return f.suite(record, search).run([]string{testMutant})
}

func (f *fakeSimulator) suite(record bool, search time.Duration) *suite {
	var enabled mutant.ID
	s := suite{dir: f.dir, jobs: 1, record: record, searchBudget: search, out: io.Discard}
	s.enable = func(id mutant.ID) { enabled = id }
	s.draw = func(o sim.Options) *plan.Plan {
		f.searched++
		p := sim.Draw(sim.Options{Seed: 1, Virtual: time.Millisecond, Profile: "calm"})
		p.Seed = o.Seed
		return p
	}
	s.runPlan = func(p *plan.Plan, o sim.Options) (r sim.Result) {
		if name := f.violated(p.Seed, enabled != mutant.None); name != "" && (o.OnlyInvariant == "" || o.OnlyInvariant == name) {
			r.Violations = []sim.Violation{{Invariant: name}}
		}
		return r
	}
	f.searched = 0
	return &s
}

func TestRecordedPlan(t *testing.T) {
	for _, c := range []struct {
		name     string
		violated func(uint64, bool) string
		search   time.Duration
		searched int
		want     string
	}{
		{name: "is replayed without a search", violated: onlySeed(12, "AckedOnDisk")},
		{name: "is retried with later seeds", violated: onlySeed(15, "AckedOnDisk")},
		{name: "that misses falls back to a search", violated: onlySeed(50, "AckedOnDisk"), searched: 39 + 41},
		{name: "does not replace the test of the generator", violated: onlySeed(12, "AckedOnDisk"), search: time.Hour, searched: 1 + 3},
		{name: "needs an independent checker", violated: onlySeed(12, "Panic"), searched: 400, want: testMutant + ": not detected"},
		{name: "needs the paired invariant", violated: onlySeed(12, "LostWrite"), searched: 200, want: "by AckedOnDisk: not detected"},
		{name: "must pass without the mutant", violated: func(uint64, bool) string { return "AckedOnDisk" }, want: "also fails without"},
	} {
		t.Run(c.name, func(t *testing.T) {
			f := newFakeSimulator(t)
			if err := f.run(true, 0); err != nil {
				t.Fatal(err)
			}
			if files, _ := os.ReadDir(filepath.Join(f.dir, plansDir)); len(files) != 1 {
				t.Fatalf("recorded plans: got %v, want one for both targets", files)
			}
			f.violated = c.violated
			err := f.run(false, c.search)
			if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
			if f.searched != c.searched {
				t.Errorf("generated seeds: got %d, want %d", f.searched, c.searched)
			}
		})
	}
}

func TestRecordingReplacesAPlanThatMisses(t *testing.T) {
	f := newFakeSimulator(t)
	for _, seed := range []uint64{12, 50} {
		f.violated = onlySeed(seed, "AckedOnDisk")
		if err := f.run(true, 0); err != nil {
			t.Fatal(err)
		}
	}
	files, _ := os.ReadDir(filepath.Join(f.dir, plansDir))
	if err := f.run(false, 0); err != nil || f.searched != 0 || len(files) != 1 {
		t.Errorf("got %v, %d generated seeds and the plans %v; want one plan that detects both targets", err, f.searched, files)
	}
}

func TestSearchRejectsSeedsThatFailWithoutTheMutant(t *testing.T) {
	f := newFakeSimulator(t)
	f.violated = func(uint64, bool) string { return "AckedOnDisk" }
	if err := f.run(true, 0); err == nil || !strings.Contains(err.Error(), "each detecting seed also fails") {
		t.Errorf("got %v, want a failure without the mutant", err)
	}
}

func TestRecordedFilesLoad(t *testing.T) {
	const dir = "../../../../sim/testdata/campaign"
	if targets, err := loadTargets(dir, nil); err != nil || len(targets) == 0 {
		t.Errorf("got %d mutants and %v", len(targets), err)
	}
	if files, err := loadPlans(dir); err != nil || len(files) == 0 {
		t.Errorf("got plans of %d mutants and %v", len(files), err)
	}
}
