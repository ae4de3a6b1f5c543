package sim

import (
	"os"
	"testing"

	"barnabas/sim/plan"
)

// parseCase returns a plan of testdata/cases with additional lines.
func parseCase(t *testing.T, name, more string) *plan.Plan {
	t.Helper()
	text, err := os.ReadFile("testdata/cases/" + name + ".plan")
	if err != nil {
		t.Fatal(err)
	}
	p, err := plan.Parse(string(text) + more)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestRunWithoutItsFinalReadIsIncomplete(t *testing.T) {
	for _, name := range []string{"unreadable-journal", "loss-awaits-consent"} {
		p := parseCase(t, name, "")
		r := RunPlan(p, Options{})
		for last := p.Seed + 4; len(r.Unreached) > 0 && p.Seed < last; { // as many seeds as the gate gives a plan
			p.Seed++
			r = RunPlan(p, Options{})
		}
		if got := r.Verdict(); got != VerdictIncomplete {
			t.Errorf("%s: got %s, want incomplete", name, got)
		}
		p.Disasters, p.Reach = []uint64{1}, []string{"disaster-took-over"}
		if r = RunPlan(p, Options{Twice: true}); r.Verdict() != VerdictOK {
			t.Errorf("%s with a disaster: got %s %v, want ok", name, r.Verdict(), r.Violations)
		}
	}
}
