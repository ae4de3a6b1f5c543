//go:build mutants

package sim

import (
	"path/filepath"
	"slices"
	"testing"

	"barnabas/core/mutant"
	"barnabas/sim/plan"
)

// maxAttempts bounds the seeds that a plan is run with. A change to the broker shifts its timing and
// its random choices, so the plan's own seed may miss. Plans should hit with one seed in five.
const maxAttempts = 100

// firstViolatingSeed runs the plan with its mutant and with consecutive seeds, starting at its own,
// until a violation matches.
func firstViolatingSeed(t *testing.T, p plan.Plan, o Options, matches func(Violation) bool) (seed uint64, ok bool) {
	m, exists := mutant.Find(p.Mutant)
	if !exists {
		t.Fatalf("mutant %s does not exist", p.Mutant)
	}
	mutant.Switch(m.ID)
	defer mutant.Switch(mutant.None)
	for range maxAttempts {
		if slices.ContainsFunc(RunPlan(&p, o).Violations, matches) {
			return p.Seed, true
		}
		p.Seed++
	}
	return 0, false
}

// The client history alone reveals lost records, which the ledger merely finds earlier.
func TestClientsNoticeLostRecords(t *testing.T) {
	p := regressionPlans(t)["testdata/regressions/ack-before-sync.plan"]
	_, ok := firstViolatingSeed(t, *p, Options{BlackBox: true}, func(v Violation) bool {
		if slices.Contains([]string{"AckedOnDisk", "RecoveredCoversPromised", "LostWrite"}, v.Invariant) {
			t.Fatalf("%s with the ledger off", v.Invariant)
		}
		return v.Invariant == "lost-write" || v.Invariant == "unseen"
	})
	if !ok {
		t.Errorf("not found in %d seeds", maxAttempts)
	}
}

// A plan that was recorded with a mutant still detects it, possibly with a later seed. The plans of
// the pages in docs/failures must violate their expected invariant with their own seed.
func TestPlansFindTheirMutants(t *testing.T) {
	for file, p := range regressionPlans(t) {
		if p.Mutant == "" {
			continue
		}
		t.Run(filepath.Base(file), func(t *testing.T) {
			m, _ := mutant.Find(p.Mutant)
			pages, _ := filepath.Glob("../docs/failures/" + p.Mutant + ".html")
			hasPage := len(pages) > 0
			seed, ok := firstViolatingSeed(t, *p, Options{UntilViolation: true}, func(v Violation) bool {
				return v.Invariant == p.Expect || !hasPage && IsCheckedOutside(v.Invariant, m.Package)
			})
			switch {
			case !ok:
				t.Errorf("%s no longer finds its mutant; regenerate it with: just regression %s", file, p.Mutant)
			case hasPage && seed != p.Seed:
				t.Errorf("%s no longer fails with seed %d; change it to %d, and run: just failures", file, p.Seed, seed)
			default:
				t.Logf("found on attempt %d", seed-p.Seed+1)
			}
		})
	}
}

// With OnlyInvariant, an earlier violation neither stops the run nor is reported.
func TestOnlyInvariantOutlastsEarlierViolations(t *testing.T) {
	defer mutant.Switch(mutant.None)
	mutant.Switch(mutant.EndOffsetAcknowledged)
	p := regressionPlans(t)["testdata/regressions/unsynced-trusted.plan"]
	all := RunPlan(p, Options{}).Violations
	r := RunPlan(p, Options{OnlyInvariant: "unseen"})
	isUnseen := func(v Violation) bool { return v.Invariant == "unseen" }
	isExpected := func(v Violation) bool { return v.Invariant == p.Expect }
	if !slices.ContainsFunc(all, isExpected) || slices.ContainsFunc(all, isUnseen) {
		t.Fatalf("violations: got %v, want %s to preempt unseen", all, p.Expect)
	}
	if len(r.Violations) == 0 || len(slices.DeleteFunc(slices.Clone(r.Violations), isUnseen)) > 0 || !slices.Contains(r.Ignored, p.Expect) {
		t.Errorf("got violations %v and ignored %v, want only unseen, and %s ignored", r.Violations, r.Ignored, p.Expect)
	}
}
