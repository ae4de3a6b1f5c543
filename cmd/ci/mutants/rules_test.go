package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"barnabas/core/mutant"
	"barnabas/sim"
	"barnabas/sim/plan"
)

const repoRoot = "../../.."

func readRepoFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(repoRoot, path))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func loadRepoRules(t *testing.T) []ruleRow {
	t.Helper()
	rows, err := loadRules(filepath.Join(repoRoot, defaultDir))
	if err != nil {
		t.Fatal(err)
	}
	return rows
}

func TestEveryRuleHasARow(t *testing.T) {
	var stated []string
	for _, m := range regexp.MustCompile(`(?m)^\*\*([A-Z]\d+)\.\*\*`).FindAllStringSubmatch(readRepoFile(t, "docs/internals/RULES.md"), -1) {
		stated = append(stated, m[1])
	}
	for _, row := range loadRepoRules(t) {
		if i := slices.Index(stated, row.rule); i >= 0 {
			stated = slices.Delete(stated, i, i+1)
		} else {
			t.Errorf("%s has a row for %s, which docs/internals/RULES.md lacks", rulesFile, row.rule)
		}
	}
	if len(stated) > 0 {
		t.Errorf("%s/%s has no row for the rules %v", defaultDir, rulesFile, stated)
	}
}

func TestRuleRowsNameExistingTests(t *testing.T) {
	exists, declaration := make(map[string]bool), regexp.MustCompile(`\nfunc (Test\w+)\(`)
	err := fs.WalkDir(os.DirFS(repoRoot), ".", func(path string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(path, "_test.go") {
			for _, m := range declaration.FindAllStringSubmatch(readRepoFile(t, path), -1) {
				exists[m[1]] = true
			}
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	testName := regexp.MustCompile(`\bTest[A-Z]\w+`)
	for _, row := range loadRepoRules(t) {
		names := testName.FindAllString(row.note, -1)
		if row.level == "test" && len(names) == 0 {
			t.Errorf("%s: the note names no test", row.rule)
		}
		for _, name := range names {
			if !exists[name] {
				t.Errorf("%s: test %s does not exist", row.rule, name)
			}
		}
	}
}

func TestPageIsCurrent(t *testing.T) {
	want, err := page(filepath.Join(repoRoot, defaultDir))
	if err != nil || readRepoFile(t, pagePath) != want {
		t.Errorf("%s differs from its tables and measurements (just rule-checks none): %v", pagePath, err)
	}
}

func TestInvalidRuleRows(t *testing.T) {
	const valid = "S1 | step | AckedOnDisk | ack-before-sync |\n"
	for text, want := range map[string]string{
		valid:         "",
		valid + valid: "two rows",

		"S1 | step | AckedOnDisk | ack-before-sync":     "got 4 columns",
		"S1 | soon | AckedOnDisk | ack-before-sync |":   `unknown level "soon"`,
		"S1 | step | Acked | ack-before-sync |":         `unknown invariant "Acked"`,
		"S1 | step | AckedOnDisk | ack |":               `unknown mutant "ack"`,
		"S1 | step | | ack-before-sync | A reason.":     "needs an invariant",
		"S1 | step | AckedOnDisk | |":                   "needs a note",
		"S1 | partly | AckedOnDisk | ack-before-sync |": "needs a note",
	} {
		f := &fakeSimulator{dir: t.TempDir()}
		f.write(t, rulesFile, text)
		_, err := loadRules(f.dir)
		requireError(t, err, want)
	}
}

func TestMeasureDetection(t *testing.T) {
	f := &fakeSimulator{dir: t.TempDir()}
	f.write(t, rulesFile, "S1 | step | AckedOnDisk | "+testMutant+" |\n")
	f.write(t, detectionFile, "")
	s, hasMutant, mutatedRuns := f.suite(), false, 0
	s.enable = func(id mutant.ID) { hasMutant = id != mutant.None }
	// Of each five seeds, one ignores the mutant, one misses it, one finds it, one has only the
	// broker's own panic, and one fails anyway.
	s.runPlan = func(p *plan.Plan, _ sim.Options) sim.Result {
		if hasMutant {
			mutatedRuns++
		}
		switch kind := (p.Seed - detectionFirstSeed) % 5; {
		case kind == 1 && hasMutant:
			return sim.Result{Digest: 1}
		case kind == 2 && hasMutant, kind == 4:
			return sim.Result{Violations: []sim.Violation{{Invariant: "AckedOnDisk"}}}
		case kind == 3 && hasMutant:
			return sim.Result{Violations: []sim.Violation{{Invariant: "Panic"}}}
		}
		return sim.Result{}
	}
	for _, step := range []struct {
		name   string
		limits detectionLimits
		want   detectionCount
		runs   int
	}{
		{"stops at the seeds", detectionLimits{5, 100, time.Hour, false}, detectionCount{5, 3, 1}, 5},
		{"continues", detectionLimits{10, 100, time.Hour, false}, detectionCount{10, 6, 2}, 5},
		{"stops at the duration", detectionLimits{20, 100, 0, false}, detectionCount{10, 6, 2}, 0},
		{"starts again, and stops at the executions", detectionLimits{20, 2, time.Hour, true}, detectionCount{3, 2, 1}, 3},
	} {
		s.limits, mutatedRuns = step.limits, 0
		requireError(t, s.measureDetection([]string{"S1"}), "")
		counts, err := loadDetection(f.dir)
		if got := counts[testMutant]; err != nil || got != step.want || mutatedRuns != step.runs {
			t.Errorf("%s: got %v in %d runs (error: %v), want %v in %d", step.name, got, mutatedRuns, err, step.want, step.runs)
		}
	}
	requireError(t, s.measureDetection([]string{"S2"}), `"S2" is neither`)
}
