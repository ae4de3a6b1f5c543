package simulate

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"barnabas/core/task"
	"barnabas/sim"
	"barnabas/sim/kernel"
	"barnabas/sim/plan"
)

// Two runs match unless nondeterminism is injected. Then both sides of the first difference are
// printed.
func TestDiverge(t *testing.T) {
	diverge := func(words string) (p *testProgram, code int) {
		p = newTestProgram()
		p.RunSeed, p.runPlan, p.Profiles = sim.Run, sim.RunPlan, sim.Profiles
		p.runChild = func(args []string) error {
			child := newTestProgram()
			child.runPlan, child.Profiles = sim.RunPlan, sim.Profiles
			if code := child.Run(args); code != 0 {
				t.Fatalf("%v: exit %d, %s", args, code, child.Err.String())
			}
			return nil
		}
		return p, p.Run(strings.Fields("sim diverge " + words))
	}
	p, code := diverge("--seed 3 --minutes 0.02 --profile single")
	if code != 0 || !regexp.MustCompile(`^seed 3: \d{3,} identical events, digest [0-9a-f]{16} in both processes\n$`).MatchString(p.Out.String()) {
		t.Errorf("exit %d: %s%s", code, p.Out.String(), p.Err.String())
	}
	for _, plant := range sim.NondeterminismSources() {
		p, code := diverge("--seed 3 --minutes 0.02 --profile single --nondeterminism " + plant)
		if code != 6 || !regexp.MustCompile(`(?s)^(\d+ events are identical; .*|the first event differs)\nthis process:  at .*\nchild process: at .*\n$`).MatchString(p.Out.String()) {
			t.Errorf("%s: exit %d: %s%s", plant, code, p.Out.String(), p.Err.String())
		}
		if want := "barnabas sim diverge --seed 3 --minutes 0.02 --profile single --nondeterminism " + plant; p.Err.LastLine() != want {
			t.Errorf("the last line is %s", p.Err.LastLine())
		}
	}
	path := filepath.Join(t.TempDir(), "kept.plan")
	if err := writePlan(path, sim.Generate(sim.Options{Seed: 4, Virtual: 1e9, Profile: "single"}), nil); err != nil {
		t.Fatal(err)
	}
	if p, code := diverge(path); code != 0 || !strings.HasPrefix(p.Out.String(), "seed 4: ") {
		t.Errorf("exit %d: %s%s", code, p.Out.String(), p.Err.String())
	}
	if p, code := diverge("--profile none"); code != 2 {
		t.Errorf("exit %d: %s", code, p.Err.String())
	}
}

// Runs can also differ in length, or only in the final digest.
func TestWhatDiverges(t *testing.T) {
	for _, c := range []struct {
		here, there uint64 // number of events in this process and in the child
		digest      uint64 // the digest of this process
		want        string
	}{
		{5, 5, 7, "seed 1: 5 identical events"},
		{5, 5, 8, "all 5 events are identical, but the final state of brokers or disks differs"},
		{4, 5, 7, "4 events are identical; then the run ends in this process\nchild process: at 0.000004 s, node 1, disk"},
		{6, 5, 7, "5 events are identical; the last one is at 0.000004 s, node 1, disk, payload 0000000000000004\nthis process:  at 0.000005 s, node 1, disk, payload 0000000000000005: a thing\nchild process: the end of the run"},
	} {
		run := func(count, digest uint64) func(*plan.Plan, sim.Options) sim.Result {
			return func(p *plan.Plan, o sim.Options) sim.Result {
				for i := range count {
					e := kernel.Event{At: task.Instant(i) * 1000, Payload: i, Node: 1, Kind: kernel.KindDisk}
					o.Event(e, func() string { return "a thing" })
				}
				return sim.Result{Seed: p.Seed, Digest: digest}
			}
		}
		p := newTestProgram()
		p.runPlan = run(c.here, c.digest)
		p.runChild = func(args []string) error {
			child := newTestProgram()
			child.runPlan = run(c.there, 7)
			child.Run(args)
			return nil
		}
		if p.Run([]string{"sim", "diverge"}); !strings.HasPrefix(p.Out.String(), c.want) {
			t.Errorf("%d and %d deliveries: %s", c.here, c.there, p.Out.String())
		}
	}
}
