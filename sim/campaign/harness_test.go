package campaign

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"barnabas/sim"
	"barnabas/sim/page"
	"barnabas/sim/plan"
)

const workerFlag = "-fake-worker"

// TestMain makes the test binary a worker whose simulator has the behavior in its arguments.
func TestMain(m *testing.M) {
	if len(os.Args) > 2 && os.Args[1] == workerFlag {
		if os.Args[2] == "covered" {
			Serve(Simulator{Draw: fakeDraw, RunPlan: fakeCoveredRun})
		}
		Serve(Simulator{Draw: fakeDraw, RunPlan: func(p *plan.Plan, o sim.Options) sim.Result { return fakeRun(os.Args[2], p, o) }})
	}
	os.Exit(m.Run())
}

// fakeDraw returns a plan with the seed in num.partitions. With the behavior "bug", seeds that end
// in 7 fail, and a plan from which the shrinker removes that config fails with another signature.
func fakeDraw(o sim.Options) *plan.Plan {
	p, err := plan.Parse(fmt.Sprintf("%s\nseed %d\nvirtual 1s\ntopic t\nset num.partitions %d\nset log.retention.hours 5\n%s\n",
		plan.Header, o.Seed, o.Seed, "disk ordered call 4us read 60us sync 150us bytes-per-us 800 jitter 60 slow-in 200 slow-factor 12 capacity 0"))
	if err != nil {
		panic(err)
	}
	return p
}

const (
	lostSignature  = "LostWrite: offset * is lost"
	otherSignature = "LostWrite: another bug"
	markup         = "</pre><script>alert(1)</script>\x1b[2J"
)

var hoard [][]byte

func fakeRun(behavior string, p *plan.Plan, o sim.Options) sim.Result {
	r := sim.Result{Seed: p.Seed, Digest: p.Seed, Virtual: p.Virtual, Acked: 1, Checks: []sim.CheckCount{
		{
			Check: "Causes", Applicable: true, Evaluated: 2, Enforced: 1 - p.Seed%2,
			Excused: 1 + p.Seed%2, ByCause: []sim.CauseCount{{Cause: "kill", Count: 1 + p.Seed%2}},
		},
	}}
	r.ProbesHit, r.Measurements = []string{sim.Probes()[p.Seed%5]}, fakeMeasurements(o)
	if o.Variant == "fast" && p.Seed == 7 {
		r.Digest++
	}
	violate := func(signature string) {
		r.Violations = append(r.Violations, sim.Violation{
			Invariant: "LostWrite", Class: sim.Safety, Signature: signature, Detail: fmt.Sprint("seed ", p.Seed, markup), At: 1e6,
		})
	}
	switch {
	case behavior == "bug" && p.Value("num.partitions") == "":
		violate(otherSignature)
	case behavior == "bug" && strings.HasSuffix(p.Value("num.partitions"), "7"):
		violate(lostSignature)
		violate("Liveness: a consequence")
	case behavior == "hang":
		select {} // not a deadlock to the runtime, because Serve keeps reading stdin
	case behavior == "nondeterminism":
		r.Digest = uint64(os.Getpid())
	case p.Seed != 2:
	case behavior == "panic":
		panic("planted")
	case behavior == "memory":
		for range time.Tick(time.Millisecond) {
			hoard = append(hoard, make([]byte, 1<<20))
		}
	case behavior == "killed", strings.HasPrefix(behavior, "/") && os.Remove(behavior) == nil: // once for a file
		_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
		select {}
	}
	if o.Page && len(r.Violations) > 0 {
		r.Page = &page.Page{Invariant: "LostWrite", Happened: r.Violations[0].Detail}
	}
	return r
}

func newConfig(t *testing.T, behavior string, seeds uint64) *Config {
	return &Config{
		Dir: filepath.Join(t.TempDir(), "campaign"), Shard: Shard{0, 1}, Jobs: 2, SeedTimeout: time.Minute, SeedMemory: 1 << 30,
		Spec:       Spec{Build: Build{"barnabas (commit 0123456)", "aa"}, FirstSeed: 1, Seeds: seeds, Virtual: time.Second, Profile: "swarm"},
		WorkerArgs: []string{workerFlag, behavior},
	}
}

func mustRun(t *testing.T, c *Config) *Report {
	t.Helper()
	r, err := Run(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// runUntilFinding cancels the campaign at its first finding.
func runUntilFinding(t *testing.T, c Config) *Report {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c.OnFinding = func(uint64, bool, *Violation) { cancel() }
	r, err := Run(ctx, &c)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func mustLoad(t *testing.T, known Known, dirs ...string) *Report {
	t.Helper()
	c, err := Compare(dirs, known)
	if err != nil {
		t.Fatal(err)
	}
	return c.Variants[0].Report
}

func mustRead(t *testing.T, path ...string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func mustWrite(t *testing.T, path, content string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}

func wantText(t *testing.T, got any, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if text := fmt.Sprint(got); !strings.Contains(text, want) {
			t.Errorf("got %s\nwant it to contain %q", text, want)
		}
	}
}

// results returns what must not depend on how a campaign was divided or interrupted.
func results(r *Report) string {
	text := fmt.Sprint(r.Seeds, r.Rechecked, r.Verdicts, r.Virtual, r.Probes.Missed, r.Checks, r.Outcome, r.Incomplete)
	for _, f := range r.Findings {
		text += fmt.Sprint(f.Occurrences)
	}
	return text
}
