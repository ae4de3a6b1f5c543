package simulate

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"barnabas/linearizability"
	"barnabas/sim"
)

func TestTheHistoryOfARunIsChecked(t *testing.T) {
	dir := t.TempDir()
	path, plan := filepath.Join(dir, "run.history"), filepath.Join(dir, "run.plan")
	if p, code := runRealSim("run --seed 3 --minutes 0.05 --profile replicas --history " + path + " --save " + plan); code != 0 {
		t.Fatalf("exit %d: %s", code, p.Err.String())
	}
	p := newTestProgram()
	if code := p.Run([]string{"check", path, "--porcupine", "all"}); code != 0 || !strings.HasSuffix(p.Out.String(), ": clean\n") {
		t.Errorf("exit %d: %s%s", code, p.Err.String(), p.Out.String())
	}
	again := filepath.Join(dir, "again.history")
	if p, code := runRealSim("replay --history " + again + " " + plan); code != 0 {
		t.Fatalf("exit %d: %s", code, p.Err.String())
	}
	first, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	second, err := os.ReadFile(again)
	if err != nil {
		t.Fatal(err)
	}
	if len(first) < 1000 || string(first) != string(second) {
		t.Errorf("%d bytes of history, and %d other ones from the plan", len(first), len(second))
	}
}

func TestFindingsAreSavedBesideThePlan(t *testing.T) {
	const lost = `barnabas-history 1
partition 0 orders-0
client 0 consumer
client 1 plain
send 1 0 10 20 ok 1.0@0
poll 0 0 30 40 ok from=0 final
`
	h, err := linearizability.Read(strings.NewReader(lost))
	if err != nil {
		t.Fatal(err)
	}
	report, err := linearizability.Check(h)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	p := newTestProgram()
	p.RunSeed = func(o sim.Options) sim.Result {
		return sim.Result{
			Seed: o.Seed, Virtual: o.Virtual, Violations: []sim.Violation{{Invariant: "unseen"}}, History: h, Findings: report.Findings,
		}
	}
	if code := p.Run([]string{"sim", "run", "--seed", "4", "--save", dir}); code != 6 {
		t.Fatalf("exit %d: %s", code, p.Err.String())
	}
	for name, want := range map[string]string{
		"seed-4.plan": "expect unseen\n", "seed-4.history": lost, "seed-4.html": "unseen",
	} {
		if text, err := os.ReadFile(filepath.Join(dir, name)); err != nil || !strings.Contains(string(text), want) {
			t.Errorf("%s: %v: %.200s", name, err, text)
		}
	}
}

func TestCheckEscapesTheTextOfAHistory(t *testing.T) {
	dir := t.TempDir()
	const text = "barnabas-history 1\npartition 0 t\x1b[31m\nclient 0 idempotent\nsend 0 0 1 2 ok 0.0@0\nsend 0 0 3 4 ok 0.1@0\n"
	if err := os.WriteFile(dir+"/history", []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	p := newTestProgram()
	code := p.Run([]string{"check", dir + "/history", "--report", dir + "/page.html"})
	if output := p.Out.String() + p.Err.String(); code != 6 || strings.Contains(output, "\x1b") {
		t.Errorf("exit %d: %q", code, output)
	}
}
