package simulate

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/fuzz/sample"
	"barnabas/sim"
	"barnabas/sim/plan"
)

// fakeLoadRun has one batch, which the variant "fast" acknowledges 1 ms earlier, and loses in seed 3.
func fakeLoadRun(p *plan.Plan) (r sim.Result) {
	b := sim.Batch{Records: 10, Due: p.Load.From, Wait: time.Duration(p.Seed+1) * time.Millisecond}
	if p.Variant == "fast" {
		b.Wait -= time.Millisecond
	}
	if p.Variant == "fast" && p.Seed == 3 {
		b.Fate, r.Violations = sim.BatchLost, []sim.Violation{{Invariant: "LostWrite"}}
	}
	b.Acked = b.Due + b.Wait
	r.Batches, r.Virtual = []sim.Batch{b}, p.Virtual
	return r
}

func TestCompareShardsAndResumes(t *testing.T) {
	sample.Skip(t)
	dir := t.TempDir()
	study := []string{"compare", dir, "--arm", "name=a", "--arm", "name=<script> disk-iops=9", "--arm", "variant=fast"}
	for _, step := range []struct {
		flags       string
		seeds, code int
		want        string
	}{
		{"--shard 0/2", 3, cli.ExitOK, "3 of 6 seeds have not run"},
		{"--shard 1/2", 3, cli.ExitOK, `no difference between "a" and "<script>"`},
		{"", 0, cli.ExitViolation, "-1 ms to -1 ms  lower"},
		{"--seeds 7 --output json", 1, cli.ExitViolation, `"seeds_with_loss":1,"seeds_with_violation":1`},
		{"--zones 2", 0, cli.ExitUsage, "another load or other arms"},
	} {
		p, runs := newResearchTestProgram(), 0
		p.runPlan = func(loaded *plan.Plan, _ sim.Options) sim.Result { runs++; return fakeLoadRun(loaded) }
		code := p.Run(slices.Concat(study, strings.Fields("--rate 1 --jobs 1 --seeds 6 "+step.flags)))
		if code != step.code || runs != 3*step.seeds || !strings.Contains(p.Out.String()+p.Err.String(), step.want) {
			t.Fatalf("%+v: got exit code %d after %d runs:\n%s%s", step, code, runs, &p.Out, &p.Err)
		}
	}
	for name, want := range map[string]string{
		"seeds.csv": "\n3,variant=fast,LostWrite,100,3,", "worst-3.plan": "\nseed 3\n", "worst-1.plan": "\nseed 7\n",
		"report.html": "&lt;script&gt;</text>", "plots.svg": "<polyline", "report.json": `"seeds":7`,
	} {
		if content, err := os.ReadFile(filepath.Join(dir, name)); !strings.Contains(string(content), want) {
			t.Errorf("%s: got %v and\n%s\nwant %q", name, err, content, want)
		}
	}
}
