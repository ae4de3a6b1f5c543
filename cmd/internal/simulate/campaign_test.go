package simulate

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/cmd/internal/cli/clitest"
	"barnabas/sim"
	engine "barnabas/sim/campaign"
	"barnabas/sim/plan"
)

// TestMain makes the test binary a campaign's worker, in which seed 2 has a violation.
func TestMain(m *testing.M) {
	if slices.Contains(os.Args, "--worker") {
		engine.Serve(engine.Simulator{Draw: sim.Generate, RunPlan: func(p *plan.Plan, _ sim.Options) (r sim.Result) {
			if p.Seed == 2 {
				r.Violations = []sim.Violation{{Invariant: "LostWrite", Class: sim.Safety, Signature: "LostWrite: lost"}}
			}
			return r
		}})
	}
	os.Exit(m.Run())
}

func TestCampaignExitCodes(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "campaign")
	expand := strings.NewReplacer("RUN", "campaign "+dir+" --seeds 2 --minutes 0.01 --brokers 1 --no-shrink", "DIR", dir,
		"KNOWN", clitest.WriteUTF16File(t, "# known\nLostWrite: lost\n"))
	for _, step := range []struct {
		line string
		code int
		want string
	}{
		{"campaign", 2, "exactly one DIR"},
		{"RUN --shard 2/2", 2, "the shards are 0/2 to 1/2"},
		{"RUN --shard=", 2, "--shard is empty"},
		{"RUN --seeds 0", 2, "--seeds 0 is out of range"},
		{"RUN --for 0s", 2, "--for 0s is out of range"},
		{"RUN --seed-memory 0", 2, "--seed-memory 0 is out of range"},
		{"RUN --known DIR/absent", 1, "could not read --known"},
		{"RUN --toward main", 2, "cannot be used with --seeds"},
		{"campaign DIR --toward main", 1, "--toward needs a binary with coverage"},
		{"campaign DIR-fresh --for 1ms --minutes 0.01 --jobs 1 --first-seed 3 --shard 0/1", 0, "running fresh seeds only"},
		{"report", 2, "at least one DIR"},
		{"report DIR", 1, "is not a campaign directory"},
		{"RUN --shard 0/2", 0, "nothing new"},
		{"report DIR", 1, "missing blocks: 1 (seed 2)"},
		{"RUN --shard 1/2", 0, "seed 2: new finding: LostWrite: An acknowledged record is never lost."},
		{"RUN", 6, "1 new, 0 known"},
		{"RUN --brokers 3", 2, "has --brokers 1, but this command has --brokers 3"},
		{"RUN --set log.retention.ms=50000", 2, "has no --set, but this command has --set log.retention.ms=50000"},
		{"report DIR --output json", 6, `"outcome":"new finding"`},
		{"report DIR --known KNOWN", 0, "0 new, 1 known"},
		{"report DIR --known KNOWN --html DIR/campaign.json/x", 1, "could not write the report"},
	} {
		p := newTestProgram()
		code := p.Run(strings.Fields("sim " + expand.Replace(step.line)))
		if output := p.Out.String() + p.Err.String(); code != step.code || !strings.Contains(output, step.want) {
			t.Errorf("%s: got exit code %d, want %d and %q:\n%s", step.line, code, step.code, step.want, output)
		}
	}
}

func TestProgressLine(t *testing.T) {
	got := formatProgress(engine.Progress{Seeds: 90, TotalSeeds: 200, SeedsPerSecond: 1.5, Virtual: 90 * time.Minute, New: 1, Left: 73 * time.Second})
	if want := "90/200 seeds, 1.5/s, 1.5h virtual, findings: 1 new, 0 known, 1m13s left"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
