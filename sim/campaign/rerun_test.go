package campaign

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/sim"
	"barnabas/sim/plan"
	"barnabas/sim/reach"
)

// fakeCounters reads the counter files of fakeCoveredRun.
type fakeCounters struct{}

const fakeBranches = 50

func (fakeCounters) Branches() []reach.Branch {
	return slices.Repeat([]reach.Branch{{File: "core/a.go"}}, fakeBranches)
}

func (fakeCounters) Executed(path string) (executed []int32, err error) {
	content, err := os.ReadFile(path)
	for branch := range len(content) {
		executed = append(executed, int32(branch))
	}
	return executed, err
}

// fakeCoveredRun executes the first branch, but all branches in the plan of seed 13. That plan fails
// in its reruns only.
func fakeCoveredRun(p *plan.Plan, _ sim.Options) (r sim.Result) {
	branches := 1
	if p.Value("num.partitions") == "13" {
		if branches = fakeBranches; p.Seed != 13 {
			r.Violations = []sim.Violation{{Invariant: "LostWrite", Class: sim.Safety, Signature: lostSignature}}
		}
	}
	if dir := os.Getenv("GOCOVERDIR"); dir != "" {
		name := fmt.Sprintf("covcounters.0.%d.0", os.Getpid())
		if err := os.WriteFile(filepath.Join(dir, name), make([]byte, branches), 0o644); err != nil {
			panic(err)
		}
	}
	return r
}

func TestRerunsFindWhatSeedsMiss(t *testing.T) {
	c := newConfig(t, "covered", 0)
	c.Counters, c.Reruns, c.Jobs = fakeCounters{}, true, 1
	r := runUntilFinding(t, *c)
	if r.Seeds != minSeeds || r.Reruns.Runs != 1 || r.Outcome != OutcomeNewFinding || r.Findings[0].FirstSeed != 13 {
		t.Fatalf("%d reruns; %s", r.Reruns.Runs, results(r))
	}
	counts, err := ReadReach(c.Dir)
	if err != nil || counts.Runs != minSeeds+1 || counts.Executed[0] != minSeeds+1 || counts.Executed[1] != 2 {
		t.Errorf("got %+v, %v", counts, err)
	}

	// A resumed campaign keeps the finding, and writes the plan of the rerun as its example.
	c.For = time.Nanosecond
	r = mustRun(t, c)
	f := r.Findings[0]
	saved, err := plan.Parse(mustRead(t, f.Example.Dir, planFile))
	if err != nil || saved.Seed != f.Rerun.Seed || !f.Example.Reproduces {
		t.Errorf("example %+v, plan %v, %v", f.Example, saved, err)
	}
	var text strings.Builder
	if err := mustLoad(t, nil, c.Dir, c.Dir).WriteText(&text); err != nil {
		t.Fatal(err)
	}
	wantText(t, &text, "in 1 of 21 runs", "runs        1 of 21", "barnabas sim replay ", "reruns      1")

	// It also keeps the corpus, and repeats no rerun.
	c.For = 0
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c.OnProgress = func(p Progress) {
		if p.Reruns > 1 {
			cancel()
		}
	}
	if r, err = Run(ctx, c); err != nil || r.Findings[0].Count < 2 {
		t.Errorf("got %v, %v", r, err)
	}

	mustWrite(t, filepath.Join(c.Dir, rerunsDir, "0-of-1.json"), strings.Replace(
		mustRead(t, c.Dir, rerunsDir, "0-of-1.json"), `"plans":[`, `"plans":[{"hits":{"50":1}},`, 1))
	_, err = Run(t.Context(), c)
	wantText(t, err, "a kept plan is invalid")
}

func TestReachCountsCopiesOfAShardOnce(t *testing.T) {
	c := newConfig(t, "covered", 4)
	c.Counters, c.Jobs, c.Shard = fakeCounters{}, 1, Shard{Index: 0, Count: 2}
	mustRun(t, c)
	backup := t.TempDir()
	if err := os.CopyFS(backup, os.DirFS(c.Dir)); err != nil {
		t.Fatal(err)
	}
	c.Shard.Index = 1
	mustRun(t, c)
	counts, err := ReadReach(backup, c.Dir, c.Dir)
	if err != nil {
		t.Fatal(err)
	}
	if counts.Runs != 4 || counts.Executed[0] != 4 {
		t.Errorf("got %d runs, of which %d executed the first branch, want 4 and 4", counts.Runs, counts.Executed[0])
	}
}

func TestCorpusPrefersWhatPays(t *testing.T) {
	for name, c := range map[string]struct {
		better, worse keptPlan
	}{
		"rarer":     {keptPlan{Runs: 1, Hits: map[int32]uint64{0: 1}}, keptPlan{Runs: 1, Hits: map[int32]uint64{1: 1}}},
		"changed":   {keptPlan{Runs: 1, Hits: map[int32]uint64{2: 1}}, keptPlan{Runs: 1, Hits: map[int32]uint64{0: 1}}},
		"recurring": {keptPlan{Runs: 3, Hits: map[int32]uint64{0: 3}}, keptPlan{Runs: 3, Hits: map[int32]uint64{0: 1}}},
		"cheaper":   {keptPlan{Runs: 1, CPU: time.Second}, keptPlan{Runs: 1, CPU: time.Minute}},
		"idle":      {keptPlan{Runs: 1}, keptPlan{Runs: 1, running: 1}},
		"untried":   {keptPlan{}, keptPlan{Runs: 1, Hits: map[int32]uint64{0: 1}}},
		"own":       {keptPlan{Runs: 1, Hits: map[int32]uint64{1: 1}}, keptPlan{Runs: 1, Hits: map[int32]uint64{3: 1}}},
	} {
		kept := corpus{Plans: []*keptPlan{&c.worse, &c.better}, InScenarios: map[int32]bool{3: true}}
		if kept.take(rarity{[]uint64{3, 10, 40, 3}, []bool{false, false, true, false}}) != &c.better {
			t.Errorf("the %s plan was not taken", name)
		}
	}
}

func TestRerunsAddFaultsToValidPlans(t *testing.T) {
	const seeds = 12
	s, added := Simulator{Draw: sim.Generate}, 0
	for seed := range uint64(seeds) {
		o := sim.Options{Seed: seed, Virtual: 10 * time.Second}
		p, redraws := s.drawRerun(o, &Rerun{Seed: 99 + seed, AddsFaults: true})
		if err := sim.Check(p); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
		if again, _ := s.drawRerun(o, &Rerun{Seed: 99 + seed, Redraws: redraws}); again.String() != p.String() {
			t.Errorf("seed %d: the redraws %v give another plan", seed, redraws)
		}
		if len(faultKinds(p)) > len(faultKinds(sim.Generate(o))) {
			added++
		}
	}
	if added < seeds/2 {
		t.Errorf("%d of %d plans got further faults, want half", added, seeds)
	}
}
