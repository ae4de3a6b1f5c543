package simulate

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"sync"
	"testing"

	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/page"
)

// runMutation runs mutation testing on a fake simulator. find returns the invariant that a seed
// violates with the enabled mutant.
func runMutation(words string, find func(id mutant.ID, o sim.Options) string) (p *testProgram, code int) {
	p = newTestProgram()
	p.RunSeed = func(o sim.Options) sim.Result {
		r := sim.Result{Seed: o.Seed}
		if name := find(p.enabledMutant, o); name != "" {
			r.Violations = []sim.Violation{{Invariant: name}}
		}
		return r
	}
	return p, p.Run(strings.Fields("sim mutation " + words))
}

// everySixthSeed detects the mutant in every sixth seed, or every fourth in black-box mode.
func everySixthSeed(id mutant.ID, o sim.Options) string {
	switch {
	case id == mutant.None:
		return ""
	case o.BlackBox && o.Seed%4 == 0:
		return "lost-write"
	case o.BlackBox:
		return ""
	case o.Seed%6 == 0:
		return "AckedOnDisk"
	case o.Seed%3 == 0:
		return "Panic" // the broker's own assertion, which does not qualify
	}
	return ""
}

func TestMutationTestingMeasures(t *testing.T) {
	// Trials start at seeds 10, 30 and 50 and detect at 12, 30 and 54. The black-box trial starts
	// at 70 and detects at 72.
	p, code := runMutation("--mutant ack-before-sync --trials 3 --black-box-trials 1 --seeds 20 --first-seed 10 --jobs 2", everySixthSeed)
	want := mutantHeader +
		"ack-before-sync               3, 1–5 (3)           3, 3–3 (1)           yes    AckedOnDisk 3; lost-write 1; 1 more seeds failed only checks that do not qualify\n"
	if got := p.Out.String(); got != want || code != 0 {
		t.Errorf("exit %d, %s\n%s", code, p.Err.String(), got)
	}
	if p.enabledMutant != mutant.None {
		t.Error("a mutant stays switched on:", p.enabledMutant)
	}
}

func TestMutationWithOneInvariant(t *testing.T) {
	const words = "--mutant ack-before-sync --trials 1 --seeds 20 --first-seed 10 --invariant "
	find := func(id mutant.ID, o sim.Options) string {
		if id != mutant.None && o.OnlyInvariant == "StateFits" && o.Seed == 12 {
			return "StateFits"
		}
		return ""
	}
	if p, code := runMutation(words+"DerivedStateConsistent", find); code != 0 || !strings.Contains(p.Out.String(), "3, 3–3 (1)") {
		t.Errorf("exit %d, want 0 and a detection by the third seed: %s%s", code, p.Err.String(), p.Out.String())
	}
	if p, code := runMutation(words+"Order", find); code != 6 {
		t.Errorf("exit %d, want 6: %s%s", code, p.Err.String(), p.Out.String())
	}
}

func TestMutationTestingFailure(t *testing.T) {
	for _, c := range []struct {
		name, want string
		find       func(id mutant.ID, o sim.Options) string
	}{
		{"one trial does not find it", "1, 1–over 20 (2)", func(id mutant.ID, o sim.Options) string {
			if id != mutant.None && o.Seed < 30 {
				return "AckedOnDisk"
			}
			return ""
		}},
		{"its own package finds it", "over 20, over 20–over 20 (2)", func(id mutant.ID, _ sim.Options) string {
			if id != mutant.None {
				return "Panic"
			}
			return ""
		}},
		{"the seed fails without it too", "NO: [10 30]", func(mutant.ID, sim.Options) string { return "AckedOnDisk" }},
	} {
		p, code := runMutation("--mutant lost-long-poll-wakeup --trials 2 --seeds 20 --first-seed 10", c.find)
		if code != 6 || !strings.Contains(p.Out.String(), c.want) {
			t.Errorf("%s: exit %d, %s\n%s", c.name, code, p.Err.String(), p.Out.String())
		}
	}
}

func TestASeedThatFailsWithoutTheMutantGetsAPage(t *testing.T) {
	p := newTestProgram()
	p.HasMutants, p.defaultPagePath = true, filepath.Join(t.TempDir(), "failure.html")
	p.RunSeed = func(sim.Options) sim.Result {
		return sim.Result{Violations: []sim.Violation{{Invariant: "AckedOnDisk"}}, Page: &page.Page{Invariant: "AckedOnDisk"}}
	}
	code := p.Run(strings.Fields("sim mutation --mutant lost-long-poll-wakeup --trials 1 --first-seed 10"))
	written, err := os.ReadFile(p.defaultPagePath)
	if text := string(written); code != 6 || !strings.Contains(text, "sim run --seed 10 ") || strings.Contains(text, "--mutant") {
		t.Errorf("exit %d, %v; want 6 and a page with the command of seed 10 without the mutant: %s", code, err, p.Err.String())
	}
}

// No seed runs twice with the same mutant.
func TestMutationTestingIsolatesTrials(t *testing.T) {
	var mu sync.Mutex
	ran := make(map[string]int)
	p, code := runMutation("--trials 2 --black-box-trials 1 --seeds 3 --first-seed 100 --jobs 3", func(id mutant.ID, o sim.Options) string {
		mu.Lock()
		defer mu.Unlock()
		if id != mutant.None {
			ran[fmt.Sprint(id, o.Seed)]++
		}
		return ""
	})
	want := 0
	for _, e := range mutant.All() {
		want += 6
		if e.Loss {
			want += 3
		}
	}
	if code != 6 || len(ran) != want {
		t.Errorf("exit %d, %d seeds, want %d: %s", code, len(ran), want, p.Err.String())
	}
	for seed, times := range ran {
		if times != 1 {
			t.Errorf("%s ran %d times", seed, times)
		}
	}
}

func TestMutationTestingUsage(t *testing.T) {
	for words, want := range map[string]string{
		"--mutant nobody":   `barnabas sim mutation: unknown mutant "nobody"`,
		"--trials 0":        "barnabas sim mutation: --trials must be at least 1, --black-box-trials at least 0, and both at most",
		"--seeds 0":         "barnabas sim mutation: --seeds 0 or --first-seed 1000001 is out of range",
		"--profile x":       `barnabas sim mutation: unknown profile "x"`,
		"--invariant x":     `barnabas sim mutation: unknown invariant "x"`,
		"--invariant Order": "barnabas sim mutation: --invariant needs --mutant",
	} {
		if p, code := runMutation(words, everySixthSeed); code != 2 || !strings.HasPrefix(p.Err.String(), want) {
			t.Errorf("%s: exit %d, %s", words, code, p.Err.String())
		}
	}
	p := newTestProgram()
	p.HasMutants = false
	if code := p.Run([]string{"sim", "mutation"}); code != 2 || !strings.Contains(p.Err.String(), "go build -tags mutants ./cmd/barnabas") {
		t.Errorf("exit %d, %s", code, p.Err.String())
	}
}

func TestMutationTestingWritesItsRegion(t *testing.T) {
	path := filepath.Join(t.TempDir(), "CLAIMS.md")
	const before = "before\n" + mutantTableBegin + "\nold head\n|---|\n| torn-commit-accepted | kept |\n| ack-before-sync | replaced |\n| gone | dropped |\n" + mutantTableEnd + "\nafter\n"
	if err := os.WriteFile(path, []byte(before), 0o600); err != nil {
		t.Fatal(err)
	}
	p, code := runMutation("--mutant ack-before-sync --trials 1 --black-box-trials 1 --seeds 20 --first-seed 10 --write "+path, everySixthSeed)
	got, err := os.ReadFile(path)
	e, _ := mutant.Find("ack-before-sync")
	want := "before\n" + mutantTableBegin + "\n" + mutantTableHeader +
		"| ack-before-sync | " + e.Claim + " | " + e.Origin + " | AckedOnDisk 1 | 3, 3–3 (1) | lost-write 1 | 3, 3–3 (1) | yes | COMMIT |\n" +
		"| torn-commit-accepted | kept |\n" + mutantTableEnd + "\nafter\n"
	want = strings.Replace(want, "COMMIT", buildCommit(debug.ReadBuildInfo), 1)
	if err != nil || code != 0 || string(got) != want {
		t.Errorf("exit %d, %s%v\n%s\nwant\n%s", code, p.Err.String(), err, got, want)
	}
	for text, want := range map[string]string{"no region": "for the table are missing", mutantTableBegin + "\nopen": "for the table are missing"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		p, code := runMutation("--mutant ack-before-sync --trials 1 --seeds 20 --first-seed 10 --write "+path, everySixthSeed)
		if code != 1 || !strings.Contains(p.Err.String(), want) {
			t.Errorf("%q: exit %d, %s", text, code, p.Err.String())
		}
	}
}

func TestCommitOf(t *testing.T) {
	info := &debug.BuildInfo{Settings: []debug.BuildSetting{
		{Key: "vcs.revision", Value: "0123456789abcdef"}, {Key: "vcs.modified", Value: "true"},
	}}
	if got := buildCommit(func() (*debug.BuildInfo, bool) { return info, true }); got != "0123456 and changes" {
		t.Error(got)
	}
	if got := buildCommit(func() (*debug.BuildInfo, bool) { return nil, false }); got != "unknown" {
		t.Error(got)
	}
}
