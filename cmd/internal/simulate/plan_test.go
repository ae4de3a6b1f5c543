package simulate

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"barnabas/sim"
	"barnabas/sim/plan"
)

// runRealSim runs a command with the real simulator.
func runRealSim(words string) (p *testProgram, code int) {
	p = newTestProgram()
	p.RunSeed, p.runPlan, p.Profiles, p.HasMutants = sim.Run, sim.RunPlan, sim.Profiles, false
	return p, p.Run(strings.Fields("sim " + words))
}

// outputWithoutWallTime returns stdout without the wall_ms fields.
func outputWithoutWallTime(p *testProgram) string {
	return regexp.MustCompile(`"wall_ms":[^,]*,`).ReplaceAllString(p.Out.String(), "")
}

func TestASavedRunReplays(t *testing.T) {
	path := filepath.Join(t.TempDir(), "run.plan")
	run, code := runRealSim("run --seed 3 --minutes 0.05 --profile replicas --output json --save " + path)
	if code != 0 {
		t.Fatalf("exit %d: %s", code, run.Err.String())
	}
	replayed, code := runRealSim("replay --output json " + path)
	if want, _, _ := strings.Cut(outputWithoutWallTime(run), "\n"); code != 0 || outputWithoutWallTime(replayed) != want+"\n" {
		t.Errorf("exit %d: %s%s\nwant %s", code, replayed.Err.String(), outputWithoutWallTime(replayed), want)
	}
	logged, code := runRealSim("replay --log table " + path)
	lines := strings.Split(logged.Out.String(), "\n")
	if code != 0 || lines[0] != sim.LogHeader || len(lines) < 100 || !strings.Contains(logged.Out.String(), "topic-0-0   lead") {
		t.Errorf("exit %d, %d lines:\n%.2000s", code, len(lines), logged.Out.String())
	}
	// Logging must not change the digest.
	if !strings.Contains(replayed.Out.String(), strings.Fields(lines[len(lines)-2])[1]) {
		t.Errorf("with the log the digest is another one: %s", lines[len(lines)-2])
	}
}

func TestReplaysAndShrinksThatAreRejected(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return path
	}
	p, _ := runRealSim("run --seed 3 --minutes 0.01 --profile single --save " + filepath.Join(dir, "good.plan"))
	good, err := os.ReadFile(filepath.Join(dir, "good.plan"))
	if err != nil {
		t.Fatal(err, p.Err.String())
	}
	broken := write("broken.plan", "barnabas plan 1\nseed x\n")
	mutated := write("mutated.plan", strings.Replace(string(good), "virtual", "mutant ack-before-sync\nvirtual", 1))
	unknown := write("unknown.plan", strings.Replace(string(good), "virtual", "mutant ack-before-sink\nvirtual", 1))
	rejected := write("refused.plan", regexp.MustCompile(`set durability \w+`).ReplaceAllString(string(good), "set durability perhaps"))
	for _, c := range []struct {
		words string
		code  int
		want  string
	}{
		{"replay", 2, "barnabas sim replay: specify exactly one plan FILE"},
		{"replay " + filepath.Join(dir, "none.plan"), 1, "barnabas sim replay: could not read the plan: open "},
		{"replay " + broken, 1, "barnabas sim replay: " + broken + `: line 2: "x" is not a number`},
		{"replay " + mutated, 2, "barnabas sim replay: mutant ack-before-sync is not in this binary"},
		{"replay --without-mutant " + mutated, 0, ""},
		{"replay " + unknown, 2, `barnabas sim replay: unknown mutant "ack-before-sink"; did you mean ack-before-sync`},
		{"replay " + rejected, 1, "barnabas sim replay: " + rejected + ": invalid configs in plan: "},
		{"replay --log picture " + mutated, 2, "barnabas sim replay: --log"},
		{"shrink " + filepath.Join(dir, "good.plan"), 1, "barnabas sim shrink: " + filepath.Join(dir, "good.plan") + ": the plan has no violation, so there is nothing to shrink"},
		{"shrink --jobs 0 " + mutated, 2, "barnabas sim shrink: --jobs 0 is out of range"},
		{"shrink --budget 0s " + mutated, 2, "barnabas sim shrink: --budget 0s is out of range"},
	} {
		if p, code := runRealSim(c.words); code != c.code || !strings.HasPrefix(p.Err.String(), c.want) {
			t.Errorf("%s: exit %d, %s\nwant %d, %s", c.words, code, p.Err.String(), c.code, c.want)
		}
	}
}

// TestShrink uses a fake simulator that fails as long as the plan has a pause fault.
func TestShrink(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "seed.plan")
	var name string
	for seed := uint64(1); ; seed++ {
		if drawn := sim.Generate(sim.Options{Seed: seed, Virtual: 60e9, Profile: "single"}); drawn.Has(plan.Pause, 0) && len(drawn.Faults) > 20 {
			if err := writePlan(path, drawn, nil); err != nil {
				t.Fatal(err)
			}
			name = drawn.Topics[0]
			break
		}
	}
	p := newTestProgram()
	p.runPlan = func(q *plan.Plan, _ sim.Options) (r sim.Result) {
		if q.Has(plan.Pause, 0) {
			r.Violations = []sim.Violation{{Invariant: "LostWrite", Detail: "gone", At: 20e9}}
		}
		return r
	}
	code := p.Run(strings.Fields("sim shrink --jobs 2 " + path))
	small, err := new(Simulator).readPlan(filepath.Join(dir, "seed.small.plan"))
	if code != 0 || err != nil || p.Err.LastLine() != "barnabas sim replay "+filepath.Join(dir, "seed.small.plan") {
		t.Fatalf("exit %d, %v: %s", code, err, p.Err.String())
	}
	if len(small.Faults) != 1 || small.Operations() != 0 || small.Expect != "LostWrite" || len(small.Topics) != 1 || name == "" {
		t.Errorf("%s", small)
	}
}
